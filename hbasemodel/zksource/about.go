package zksource

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
)

// About implements hbasemodel.Quorum from the four-letter words srvr and conf, as
// far as the first server that answers allows them. It takes three seconds at
// most; the error matches ErrUnreachable. KeepsDepartures is known only during a Follow.
func (s *Source) About(ctx context.Context) (hbasemodel.About, error) {
	about := hbasemodel.About{Kind: "zookeeper", Servers: slices.Clone(s.o.Servers)}
	about.KeepsDepartures = s.keepsDepartures()
	srvr, err := s.ask(ctx, "srvr")
	if errors.Is(err, errZetcd) {
		about.Servers = []string{} // so that nobody else sends them a word
	}
	if errors.Is(err, hbasemodel.ErrNotTold) {
		return about, nil
	}
	if err != nil {
		return hbasemodel.About{}, err
	}
	about.Version = version(srvr[0].text)
	if _, own, is := strings.Cut(about.Version, "-hquorum-"); is { // behind the version of ZooKeeper that it is like
		about.Kind, about.Version = "hquorum", own
	}
	conf, err := s.ask(ctx, "conf")
	if err != nil { // it is not allowed; what is known is told
		return about, nil
	}
	for line := range strings.Lines(conf[0].text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		number, err := strconv.Atoi(value)
		if err != nil || number < 0 {
			continue
		}
		switch key {
		case "maxClientCnxns":
			about.MaxClientCnxns = number
		case "jute.maxbuffer", "zookeeper.jute.maxbuffer":
			about.MaxBuffer = number
		}
	}
	return about, nil
}

// version takes it from "Zookeeper version: 3.9.5-abc, built on 2026-01-01 UTC".
func version(srvr string) string {
	for line := range strings.Lines(srvr) {
		name, value, ok := strings.Cut(line, ":")
		if ok && strings.HasSuffix(strings.ToLower(name), "version") {
			value, _, _ = strings.Cut(value, ", built on")
			return strings.TrimSpace(value)
		}
	}
	return ""
}
