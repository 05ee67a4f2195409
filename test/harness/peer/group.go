package peer

import (
	"context"
	"errors"
	"time"
)

// Group is a Quorum of several processes. Kill and Restart apply to all of its servers at once.
type Group struct {
	Servers   []*Hquorum // with embedded etcd, the first one starts out as a follower
	Etcds     []*Etcd    // the external store, if there is one
	stopStore func() error
}

func startMembers(ctx context.Context, options HquorumOptions) (Quorum, error) {
	members, err := StartHquorumCluster(ctx, 3, options)
	if err != nil {
		return nil, err
	}
	leader, followers, err := Leader(ctx, members)
	if err != nil {
		return nil, errors.Join(err, each(members, (*Hquorum).Stop))
	}
	return &Group{Servers: append(followers, leader), stopStore: func() error { return nil }}, nil
}

// serve starts servers on the group's external store.
func (g *Group) serve(ctx context.Context, count int, options HquorumOptions) (Quorum, error) {
	for _, e := range g.Etcds {
		options.EtcdEndpoints = append(options.EtcdEndpoints, e.Endpoint())
	}
	servers, err := StartHquorums(ctx, count, options)
	if err != nil {
		return nil, errors.Join(err, g.stopStore())
	}
	g.Servers = servers
	return g, nil
}

// ConnectString returns the addresses of all servers of a quorum, as hbase.zookeeper.quorum lists them.
func ConnectString(q Quorum) string {
	addresses := q.Addr()
	if g, several := q.(*Group); several {
		for _, s := range g.Servers[1:] {
			addresses += "," + s.Addr()
		}
	}
	return addresses
}

// Addr returns the address of the first server.
func (g *Group) Addr() string { return g.Servers[0].Addr() }

// Binary returns the program that the servers run.
func (g *Group) Binary() string { return g.Servers[0].Binary() }

// Kill implements Quorum.
func (g *Group) Kill() error { return each(g.Servers, (*Hquorum).Kill) }

// Restart implements Quorum.
func (g *Group) Restart() error {
	err := errors.Join(g.Kill(), each(g.Servers, (*Hquorum).Launch))
	if err != nil {
		return err
	}
	return each(g.Servers, func(s *Hquorum) error { return s.Ready(context.Background(), time.Minute) })
}

// Stop implements Quorum.
func (g *Group) Stop() error {
	return errors.Join(each(g.Servers, (*Hquorum).Stop), g.stopStore())
}

// LogTail implements Quorum.
func (g *Group) LogTail(lines int) (tails string) {
	for _, s := range g.Servers {
		tails += s.Name + ":\n" + s.LogTail(lines) + "\n"
	}
	return tails
}

// each calls do for every peer, also after an error.
func each[T any](peers []T, do func(T) error) (err error) {
	for _, p := range peers {
		err = errors.Join(err, do(p))
	}
	return err
}
