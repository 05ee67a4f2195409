package hbase

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestOverThree runs HBase on three hquorums over three etcds, and kills each of them in turn, the leader of the etcds
// last, under load. No server of HBase may notice more than a connection that is lost.
func TestOverThree(t *testing.T) {
	suite.In(t, suite.HBase)
	q := startThree(t)
	q.startCluster(peer.HBaseOptions{Version: peer.HBase26, Quorum: q.addrs(), Masters: 2, RegionServers: 2})
	for _, step := range []step{createTable, q.step("begin the load", (*three).begin)} {
		q.run(step)
	}
	for i := range q.shims {
		q.run(q.step("hquorum kill -9", func(q *three) error { return q.killShim(i) }))
	}
	for _, step := range []step{
		q.step("etcd kill -9", (*three).killEtcds), q.step("settle", (*three).settle),
		q.step("all know that the master is ready", (*three).shareChecks), q.step("read back", (*three).readBack),
		shutDown, q.step("who left", (*three).whoLeft),
	} {
		q.run(step)
	}
}

// three is a busy HBase on a quorum of three, each a process on three etcd processes.
type three struct {
	*busy
	etcds []*peer.Etcd
	shims []*peer.Hquorum
	cut   int // connections that were cut with the shims
}

func startThree(t *testing.T) *three {
	t.Helper()
	q := &three{busy: newBusy(t)}
	progress := func(line string) { q.log("%s", line) }
	t.Cleanup(func() {
		var problems []error
		for _, h := range q.shims {
			if t.Failed() {
				t.Logf("the log of %s ends with:\n%s", h.Name, h.LogTail(20))
			}
			problems = append(problems, h.Stop())
		}
		for _, e := range q.etcds {
			problems = append(problems, e.Stop())
		}
		if err := errors.Join(problems...); err != nil {
			t.Error(err)
		}
	})
	var err error
	if q.etcds, err = peer.StartEtcdCluster(q.ctx, 3, progress); err != nil {
		t.Fatal(err)
	}
	var endpoints []string
	for _, e := range q.etcds {
		endpoints = append(endpoints, e.Endpoint())
	}
	for range 3 {
		h, err := peer.StartHquorum(q.ctx, peer.HquorumOptions{EtcdEndpoints: endpoints, Admin: true, Progress: progress})
		if err != nil {
			t.Fatal(err)
		}
		q.shims = append(q.shims, h)
	}
	q.log("three hquorums at %s on three etcds at %s", q.addrs(), strings.Join(endpoints, ","))
	return q
}

// addrs is what hbase.zookeeper.quorum says.
func (q *three) addrs() string {
	var all []string
	for _, h := range q.shims {
		all = append(all, h.Addr())
	}
	return strings.Join(all, ",")
}

func (q *three) step(name string, do func(*three) error) step {
	return step{name, func(*scenario) error { return do(q) }}
}

// shareChecks waits until each hquorum shows what one of them has heard from the master.
func (q *three) shareChecks() error {
	for _, h := range q.shims {
		err := q.await(spare, "the master's answer", func(ctx context.Context) (bool, error) {
			if got := ask(ctx, h.Binary(), "masters", "--admin", h.AdminAddr()); !strings.Contains(got, "  ready") {
				return false, fmt.Errorf("got\n%s\nwant a ready master", got)
			}
			return true, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
