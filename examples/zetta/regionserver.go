package main

import (
	"context"
	"errors"
	"fmt"
	"path"
	"sync"
	"time"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/examples/zetta/region"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
)

// handOver bounds how long a server that stops waits for its regions to be moved.
const handOver = 10 * time.Second

var errLost = errors.New("this region server has lost its place in the cluster")

// regionServer runs a region server. It serves as long as it is registered: what it
// has belongs to others as soon as it is not.
func (o *options) regionServer(ctx context.Context, q *hquorum.Quorum) (err error) {
	l, name, err := o.listener()
	if err != nil {
		return err
	}
	log := o.log()
	log.Info().Stringer("server", name).Msg("region server")
	server := region.New(region.Options{Name: name, Dir: o.regions(), Log: log})
	hbaserpc.HandleRegistry(server.RPC(), registry{q, o.parent})
	served := make(chan error, 1)
	var serving sync.WaitGroup
	defer serving.Wait()
	defer func() { err = errors.Join(err, server.Close()) }()
	serving.Go(func() { served <- server.Serve(l) })
	session, err := q.Session(ctx)
	if err != nil {
		return err
	}
	defer session.Close()
	info := payload.RegionServerInfo{InfoPort: -1, Version: &payload.VersionInfo{Version: "zetta"}}
	me, err := q.Register(ctx, session, liveness.Options{Server: name, Info: info, Log: log})
	if err != nil {
		return err
	}
	for {
		select {
		case state := <-me.Changes():
			log.Info().Str("phase", string(state.Phase)).Dur("left", state.Left()).Msg("registration")
			if state.Phase == liveness.Lost {
				// The files of the regions are closed at once, before others may open
				// them. Nothing else keeps two servers from one region but the files'
				// locks.
				return errors.Join(fmt.Errorf("%w: %s", errLost, state.Explanation), server.Stop())
			}
		case err := <-served:
			return err
		case <-ctx.Done():
			leaving, cancel := context.WithTimeout(session.Context(), handOver)
			defer cancel()
			o.leave(leaving, q, session, me, server)
			return nil
		}
	}
}

// leave has the master move the regions to others first: clients of this server
// hardly notice. The last server keeps its regions until it closes, and so does one
// whose ctx ends.
func (o *options) leave(ctx context.Context, q *hquorum.Quorum, session *quorum.Session, me *liveness.Registration, server *region.Server) {
	draining := q.Draining(session)
	if draining.Add(ctx, me.Server()) == nil {
		defer func() {
			ctx, cancel := context.WithTimeout(session.Context(), time.Second) // a session waits for its quorum for ever
			defer cancel()
			_ = draining.Remove(ctx, me.Server()) // an entry of one that is gone does no harm
		}()
		for len(server.Regions()) > 0 && others(ctx, draining, me) && ctx.Err() == nil {
			select {
			case <-time.After(20 * time.Millisecond):
			case <-ctx.Done():
			}
		}
	}
	_ = server.Stop() // before the others know
	_ = me.Close(ctx) // else it goes with the session
}

// others says whether somebody could take the regions.
func others(ctx context.Context, draining liveness.Draining, me *liveness.Registration) bool {
	servers, _, err := draining.Client.Children(ctx, path.Dir(me.Path()))
	drained, problem := draining.List(ctx)
	return err == nil && problem == nil && len(servers) > len(drained)
}
