package etcd_test

import (
	"errors"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/shim/store"
)

// If etcd has users, each login costs a log entry and a password hash. Repeated lease renewals must log in
// only once.
func TestRenewLogsInOnce(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	t.Parallel()
	e := etcdProcess(t)
	admin, ctx := external(t, e).Client, t.Context()
	_, err := admin.UserAdd(ctx, "root", "secret")
	_, role := admin.UserGrantRole(ctx, "root", "root")
	_, enable := admin.AuthEnable(ctx)
	if err := errors.Join(err, role, enable); err != nil {
		t.Fatal(err)
	}
	b := ended(t)(backend.External(ctx, backend.ExternalConfig{
		Endpoints: []string{e.Endpoint()},
		User:      "root",
		Password:  "secret",
		Log:       zerolog.Nop(),
	}))
	s := open(t, b.Conn, "/renew/")
	defer s.Close()
	const lease = 4711
	if _, err := s.Grant(limit(t, time.Minute), lease, time.Minute); err != nil {
		t.Fatal(err)
	}
	logged := func() uint64 {
		t.Helper()
		status, err := b.Client.Status(ctx, e.Endpoint())
		if err != nil {
			t.Fatal(err)
		}
		return status.RaftIndex
	}
	before := logged()
	for range 10 {
		if gone, err := s.Renew(limit(t, time.Minute), []store.LeaseID{lease}); err != nil || len(gone) > 0 {
			t.Fatalf("gone %v, %v", gone, err)
		}
	}
	if entries := logged() - before; entries > 2 {
		t.Errorf("10 renewals made %d entries in etcd's log", entries)
	}
}
