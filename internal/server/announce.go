package server

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/migrate"
	"github.com/hquorum/hquorum/internal/server/local"
	"github.com/hquorum/hquorum/internal/web"
)

// This file announces the server to commands on the same machine, through the socket of package local.

// announce lets commands on this machine find the server. Call it only once the server has its client ports: until
// then, commands without flags must reach the ZooKeeper that holds them.
func (p *process) announce(ctx context.Context, listeners []net.Listener) {
	var clients []net.Addr
	for _, l := range listeners {
		clients = append(clients, l.Addr())
	}
	l, err := local.Listen(clients)
	if errors.Is(err, errors.ErrUnsupported) {
		return
	}
	if err != nil {
		p.Log.Warn().Err(err).Msg("commands on this machine will need --admin or --zk to find this server")
		return
	}
	p.admin.serve(local.NewHTTPServer(ctx, p.about, web.Trusted(p.admin)), l)
}

// announceWaiting lets commands find a server that does not have its client ports yet, until endWaiting is called.
func (p *process) announceWaiting(ctx context.Context) {
	p.endWaiting = func() {}
	_, port, _ := net.SplitHostPort(slices.Concat(p.Config.Listen, p.Config.TLS.Listen)[0]) // validated at the start
	l, err := local.ListenWaiting(port)
	if err != nil { // commands need --admin
		return
	}
	server := local.NewHTTPServer(ctx, p.aboutWaiting, web.Trusted(p.admin))
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(l) }) // it ends with Close
	p.endWaiting = func() {
		_ = server.Close() // nothing depends on it
		serving.Wait()
	}
	p.closers.add(p.endWaiting)
}

func (p *process) about() local.About {
	about := local.About{Admin: p.admin.url(), Quorum: quorumName(p.Config)}
	about.DataDir, _ = filepath.Abs(p.Config.DataDir) // without it, commands need --data-dir
	return about
}

func (p *process) aboutWaiting() local.About {
	about, now := p.about(), migrate.StageOf(migrate.StageFacts{})
	about.Displaced = p.ports.missing() != nil
	if p.loaded.Load() {
		now, about.Displaced = p.progress.stage(p.progress.members()), p.server.Source() == nil
	}
	about.Serves, about.Next = now.Serves, now.Next
	return about
}

// quorumName returns a string that is the same on all servers of a quorum, or "" for a single server.
func quorumName(o config.Options) string {
	list := func(items []string) string { return strings.Join(slices.Sorted(slices.Values(items)), ",") }
	switch {
	case !o.Embedded():
		return list(o.External.Endpoints) + o.External.Prefix
	default:
		return list(o.Peers())
	}
}
