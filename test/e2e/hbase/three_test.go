package hbase

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestHBaseSurvivesEachKillInAQuorumOfThree runs HBase under load on three members, and on three servers with an
// external etcd cluster of three. It kills each process in turn, etcd's leader last. No HBase server may notice more
// than a lost connection.
func TestHBaseSurvivesEachKillInAQuorumOfThree(t *testing.T) {
	suite.In(t, suite.HBase)
	for _, kind := range []peer.QuorumKind{peer.KindCluster, peer.KindEtcd} {
		t.Run(string(kind), func(t *testing.T) { killEach(t, kind) })
	}
}

func killEach(t *testing.T, kind peer.QuorumKind) {
	q := &three{busy: newBusy(t)}
	q.scenario = start(t, kind, peer.HBaseOptions{Version: peer.HBase26, Masters: 2, RegionServers: 2})
	q.Group = q.quorum.(*peer.Group)
	for _, step := range []step{createTable, q.step("begin the load", (*three).begin)} {
		q.run(step)
	}
	for i := range q.Servers {
		q.run(q.step("hquorum kill -9", func(q *three) error { return q.killShim(i) }))
	}
	if kind == peer.KindEtcd {
		q.run(q.step("etcd kill -9", (*three).killEtcds))
	}
	for _, step := range []step{
		q.step("settle", (*three).settle),
		q.step("all know that the master is ready", (*three).shareChecks), q.step("read back", (*three).readBack),
		shutDown, q.step("who left", (*three).whoLeft),
	} {
		q.run(step)
	}
}

// three is a busy HBase on a quorum of three.
type three struct {
	*busy
	*peer.Group
	cut int // connections that were cut by killing hquorum servers
}

func (q *three) step(name string, do func(*three) error) step {
	return step{name, func(*scenario) error { return do(q) }}
}

// shareChecks waits until every hquorum server shows the master as ready, although only one of them calls it.
func (q *three) shareChecks() error {
	for _, h := range q.Servers {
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
