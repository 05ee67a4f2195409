package copies

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// quorum is three members, whose helpers end the test when they fail.
type quorum struct {
	*testing.T
	members []*peer.Hquorum
}

func start(t *testing.T) quorum {
	t.Helper()
	q := quorum{t, peer.Serve(t, 3, peer.HquorumOptions{Admin: true})}
	q.awaitAll()
	return q
}

func (q quorum) check(errs ...error) {
	q.Helper()
	if err := errors.Join(errs...); err != nil {
		q.Fatal(err)
	}
}

func (q quorum) awaitLog(m *peer.Hquorum, text string) {
	q.Helper()
	poll.Until(q, time.Minute, m.Option("--name")+" to say: "+text, func() bool { return m.Said(text) })
}

// awaitAll waits until all members serve and vote.
func (q quorum) awaitAll() (leader *peer.Hquorum, followers []*peer.Hquorum) {
	q.Helper()
	q.ready(q.members...)
	leader, followers, err := peer.Leader(q.Context(), q.members)
	q.check(err)
	q.ready(q.members...) // a copy may have served until it met its original, and then replaced itself
	return leader, followers
}

func (q quorum) ready(members ...*peer.Hquorum) {
	q.Helper()
	for _, m := range members {
		q.check(m.Ready(q.Context(), time.Minute))
	}
}

func (q quorum) each(do func(*peer.Hquorum) error, members ...*peer.Hquorum) {
	q.Helper()
	for _, m := range members {
		q.check(do(m))
	}
}

func kill(m *peer.Hquorum) error   { return m.Kill() }
func launch(m *peer.Hquorum) error { return m.Launch() }
func wipe(m *peer.Hquorum) error   { return os.RemoveAll(m.DataDir()) }

// snapshot copies the data directory of a stopped member.
func (q quorum) snapshot(m *peer.Hquorum) string {
	q.Helper()
	dir := filepath.Join(q.TempDir(), "data")
	q.check(exec.Command("cp", "-a", "--sparse=always", m.DataDir(), dir).Run())
	return dir
}

func (q quorum) restore(m *peer.Hquorum, snapshot string) {
	q.Helper()
	q.check(wipe(m), exec.Command("cp", "-a", "--sparse=always", snapshot, m.DataDir()).Run())
}

func setMembers(m *peer.Hquorum, list string) {
	m.Drop("--members")
	m.Replace(m.Binary(), "--members", list)
}

func (q quorum) create(m *peer.Hquorum, path string) {
	q.Helper()
	c := peer.Client(q, m.Addr(), 10*time.Second)
	defer c.Close()
	_, err := c.Create(path, nil, 0, zk.WorldACL(zk.PermAll))
	q.check(err)
}

// wantZnode checks on all members whether a znode exists.
func (q quorum) wantZnode(path string, want bool) {
	q.Helper()
	for _, m := range q.members {
		c := peer.Client(q, m.Addr(), 10*time.Second)
		_, err := c.Sync("/")
		got, _, existsErr := c.Exists(path)
		if c.Close(); errors.Join(err, existsErr) != nil || got != want {
			q.Errorf("%s has %s: %t, %v, %v; want %t", m.Option("--name"), path, got, err, existsErr, want)
		}
	}
}
