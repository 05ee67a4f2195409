package hbase

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	// shimAway is longer than a session lasts in silence: one that had not moved
	// would have ended.
	shimAway = session + 2*time.Second
	etcdAway = 5 * time.Second
)

// killed does away with one process and starts it again.
func (q *three) killed(what string, victim interface {
	Kill() error
	Restart() error
}, away time.Duration, meanwhile func() error) error {
	q.load.cut()
	if err := victim.Kill(); err != nil {
		return err
	}
	back := time.Now().Add(away)
	if err := meanwhile(); err != nil {
		return fmt.Errorf("while %s is away: %w", what, err)
	}
	time.Sleep(time.Until(back))
	if err := victim.Restart(); err != nil {
		return err
	}
	if err := q.resumed(q.load); err != nil {
		return errors.Join(fmt.Errorf("after %s came back: %w", what, err), q.checkUnharmed()) // which says more
	}
	if err := q.report(what); err != nil {
		return err
	}
	return q.checkUnharmed()
}

// killShim kills one hquorum for longer than a session lasts. In the end all sessions have moved: each is at a server
// that is killed while it is there.
func (q *three) killShim(i int) error {
	connections, err := connections(q.Servers[i])
	if err != nil {
		return err
	}
	q.cut += connections
	what := fmt.Sprintf("hquorum %d of 3, %d connections", i+1, connections)
	return q.killed(what, q.Servers[i], shimAway, func() error {
		return q.checkNoDepartures(q.Servers[(i+1)%len(q.Servers)])
	})
}

// killEtcds kills every member, followers first and the leader last: also if it should have been a follower before.
func (q *three) killEtcds() error {
	alive := func() error { return nil }
	left := slices.Clone(q.Etcds)
	for {
		leader, err := q.leader()
		if err != nil {
			return err
		}
		at := slices.IndexFunc(left, func(e *peer.Etcd) bool { return e != leader })
		if at < 0 {
			return q.killed("etcd, the leader", leader, etcdAway, alive)
		}
		if err := q.killed("etcd, a follower", left[at], etcdAway, alive); err != nil {
			return err
		}
		left = slices.Delete(left, at, at+1)
	}
}

// leader waits until a member says that it leads.
func (q *three) leader() (leader *peer.Etcd, err error) {
	return leader, q.await(spare, "a leader of the etcds", func(ctx context.Context) (bool, error) {
		var problems []error
		for _, e := range q.Etcds {
			leads, err := e.Leads(ctx)
			if leads {
				leader = e
				return true, nil
			}
			problems = append(problems, err)
		}
		return false, errors.Join(problems...)
	})
}

// settle gives whoever lost its session the time to find out.
func (q *three) settle() error {
	q.load.cut()
	time.Sleep(session + 3*time.Second)
	if err := q.report("nobody, to compare"); err != nil {
		return err
	}
	if q.cut < len(q.before.RegionServers)+len(q.before.Backups)+1 {
		return fmt.Errorf("the hquorums that were killed had %d connections: fewer than HBase has servers", q.cut)
	}
	for _, h := range q.Servers {
		if err := q.checkNoDepartures(h); err != nil {
			return err
		}
	}
	return q.checkUnharmed()
}

// whoLeft shows that the view of who left, empty until now, does name those who leave.
func (q *three) whoLeft() error {
	servers := append(slices.Clone(q.before.RegionServers), q.before.Backups...)
	servers = append(servers, q.before.Active)
	return q.await(spare, "every server of HBase among those that left", func(context.Context) (bool, error) {
		left, err := q.departedServers(q.Servers[0])
		if err != nil {
			return false, err
		}
		for _, name := range servers {
			if !slices.ContainsFunc(left, func(l *hbasemodel.Leaver) bool { return l.Name == name }) {
				return false, fmt.Errorf("%s is not among the %d that left", name, len(left))
			}
		}
		return true, nil
	})
}

var connectionsLine = regexp.MustCompile(`(?m)^Connections: (\d+)$`)

func connections(h *peer.Hquorum) (int, error) {
	answer, err := peer.FourLetters(h.Addr(), "srvr")
	if err != nil {
		return 0, err
	}
	found := connectionsLine.FindStringSubmatch(answer)
	if found == nil {
		return 0, fmt.Errorf("srvr does not tell its connections: %s", answer)
	}
	return strconv.Atoi(found[1])
}
