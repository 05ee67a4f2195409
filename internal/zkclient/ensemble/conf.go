package ensemble

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file asks a running ZooKeeper for its servers and their settings.
//
// ZooKeeper 3.5 and later list their servers in /zookeeper/config (QuorumVerifier.toString). Older servers report their
// own ports through the four-letter word conf.

// ErrStandalone means that the server is standalone, and so accepts no observers.
var ErrStandalone = errors.New("this ZooKeeper is standalone, and does not accept observers")

// AskVoters returns the voting servers of an ensemble. For ZooKeeper 3.4, o.Servers should list all of them.
func AskVoters(ctx context.Context, o zkclient.Options) (Voters, error) {
	o.DialTimeout, o.CallTimeout = confDialTimeout, confTimeout
	var merged serverConfig
	var failed error
	for _, address := range o.Servers { // one at a time, because each query needs a session
		a, err := askConfig(ctx, o, address)
		if errors.Is(err, proto.NoNode) { // ZooKeeper 3.4
			return askEachServer(ctx, o)
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", address, err))
			continue
		}
		if merged.merge(a); merged.complete() {
			break
		}
	}
	switch {
	case len(merged.Servers) > 0:
		return merged.voters(), nil
	case errors.Is(failed, ErrStandalone): // ZooKeeper 3.4 keeps the empty list that hquorum has left there
		return askEachServer(ctx, o)
	}
	return Voters{}, failed
}

// How long a server may take to accept a connection, and to answer, before the next one is asked.
const (
	confDialTimeout = time.Second
	confTimeout     = 5 * time.Second
)

// serverConfig is one server's description of the ensemble.
type serverConfig struct {
	Voters
	host string // the host of the server that answered
}

func askConfig(ctx context.Context, o zkclient.Options, address string) (serverConfig, error) {
	o.Servers = []string{address}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return serverConfig{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, confTimeout)
	defer cancel()
	s, err := zkclient.Connect(ctx, o)
	if err != nil {
		return serverConfig{}, err
	}
	defer s.Close()
	text, _, err := s.Get(ctx, znode.Config, false)
	a := serverConfig{ParseVoters(string(text)), host}
	if err == nil && len(a.Servers) == 0 {
		err = ErrStandalone
	}
	return a, err
}

// complete reports whether there are servers, and none of them has a wildcard address.
func (a *serverConfig) complete() bool {
	return len(a.Servers) > 0 && !slices.ContainsFunc(a.Servers, Server.HasWildcard)
}

// merge fills in the addresses that a lacks from b. If the numbers of servers differ, b replaces a.
func (a *serverConfig) merge(b serverConfig) {
	if len(a.Servers) != len(b.Servers) {
		*a = b
		return
	}
	for i, s := range b.Servers {
		if a.Servers[i].HasWildcard() {
			a.Servers[i] = s
		}
	}
}

// voters returns the servers. A server that still has a wildcard address must be the one that answered.
func (a *serverConfig) voters() Voters {
	for i, s := range a.Servers {
		if s.HasWildcard() {
			a.Servers[i] = s.At(a.host)
		}
	}
	return a.Voters
}

// askEachServer asks each server of a ZooKeeper 3.4 ensemble for its own ports.
func askEachServer(ctx context.Context, o zkclient.Options) (Voters, error) {
	var all Voters
	for _, address := range o.Servers {
		one := o
		one.Servers = []string{address}
		settings, err := AskSettings(ctx, one)
		if err != nil {
			return all, fmt.Errorf("start the ZooKeeper at %s, because with ZooKeeper 3.4 each server has to "+
				"report its own ports: %w", address, err)
		}
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return all, err
		}
		if settings["quorumPort"] == "" {
			return all, fmt.Errorf("%s: %w", address, ErrStandalone)
		}
		list := &all.Servers
		if settings["peerType"] == observerPeerType {
			list = &all.Observers
		}
		*list = append(*list, Server{
			ID: settings["serverId"], Quorum: net.JoinHostPort(host, settings["quorumPort"]),
			Election: net.JoinHostPort(host, settings["electionPort"]),
		})
	}
	return all, nil
}

// observerPeerType is the peerType that an observer reports (QuorumPeer.LearnerType).
const observerPeerType = "1"

// AskSettings asks a server for its settings in a temporary session. The keys are those of zoo.cfg. If the server does
// not allow conf (4lw.commands.whitelist), the map has only maxSessionTimeout, which the session itself reveals.
func AskSettings(ctx context.Context, o zkclient.Options) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, confTimeout)
	defer cancel()
	o.Timeout = 24 * time.Hour // the server grants its maximum
	s, err := zkclient.Connect(ctx, o)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	text, err := s.Word(ctx, "conf")
	if err != nil {
		return nil, err
	}
	settings := map[string]string{"maxSessionTimeout": strconv.FormatInt(s.Timeout().Milliseconds(), 10)}
	for line := range strings.Lines(text) {
		if key, value, is := strings.Cut(strings.TrimSpace(line), "="); is {
			settings[key] = value
		}
	}
	return settings, nil
}

// AnsweredWords returns those of the four-letter words that a server answers.
func AnsweredWords(ctx context.Context, o zkclient.Options, words []string) (answered []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, confTimeout)
	defer cancel()
	s, err := zkclient.Connect(ctx, o)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	for _, word := range words {
		text, _ := s.Word(ctx, word) // a server that does not know the word closes the connection
		if text != "" && !strings.Contains(text, "not in the whitelist") {
			answered = append(answered, word)
		}
	}
	return answered, ctx.Err()
}
