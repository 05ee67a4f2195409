package away

import (
	"errors"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestSessionsSurviveAFullStore makes etcd refuse writes for longer than any session timeout. No session may be
// lost, and clients must carry on once there is space again.
func TestSessionsSurviveAFullStore(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	e := startEtcd(t, peer.EtcdOptions{Args: []string{"--quota-backend-bytes=16777216"}})
	shim := startShim(t, []string{e.Endpoint()})
	c := open(t, shim.Addr(), short)
	c.create("/mine", 1)

	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{e.Endpoint()}})
	check(t, err)
	defer etcd.Close()
	for err == nil {
		_, err = etcd.Put(t.Context(), "/other", strings.Repeat("x", 1<<20))
	}
	if !errors.Is(err, rpctypes.ErrNoSpace) {
		t.Fatal(err)
	}
	if f, err := c.ask(wire.Op{Code: wire.SetData, Path: "/mine", Version: -1}); err == nil {
		t.Errorf("a write is answered by %v", f.Err)
	}
	time.Sleep(outage)

	now, err := etcd.Delete(t.Context(), "/other")
	check(t, err)
	_, err = etcd.Compact(t.Context(), now.Header.Revision, clientv3.WithCompactPhysical())
	check(t, err)
	_, err = etcd.Defragment(t.Context(), e.Endpoint())
	check(t, err)
	_, err = etcd.AlarmDisarm(t.Context(), &clientv3.AlarmMember{})
	check(t, err)

	poll.Until(t, recovering, "the client has its session again", func() bool {
		back, err := connect(t, shim.Addr(), c.again())
		return err == nil && back.session.SessionID == c.session.SessionID && back.exists("/mine")
	})
}
