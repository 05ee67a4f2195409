package etcd_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// The limits of an etcd server are detected without changing it. If they are too low, the error explains what to do.
func TestExternalLimitsAreDetected(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	e := startEtcdProcess(t, "--max-txn-ops=200", "--max-request-bytes=3000000")
	c := backend.ExternalConfig{Endpoints: []string{e.Endpoint()}, MaxBuffer: 2000000, Log: zerolog.Nop()}
	b, err := backend.External(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	if b.MaxTxnOps != 200 || b.MaxRequestBytes != (c.MaxBuffer+8<<10)*4/3 || b.Kind != backend.KindEtcd {
		t.Errorf("%s with %d ops, %d bytes", b.Kind, b.MaxTxnOps, b.MaxRequestBytes)
	}
	before, err := b.Client.Get(t.Context(), "k")
	if err != nil {
		t.Fatal(err)
	}
	c.MaxBuffer = 3000000
	_, err = backend.External(t.Context(), c)
	if !errors.Is(err, backend.ErrUnsupported) || !strings.Contains(err.Error(), "--max-request-bytes=") ||
		!strings.Contains(err.Error(), ": 3000000;") || strings.Contains(err.Error(), "\n") {
		t.Errorf("a larger buffer: %v", err)
	}
	after, err := b.Client.Get(t.Context(), "k")
	if err != nil || after.Header.Revision != before.Header.Revision ||
		after.Header.RaftTerm != before.Header.RaftTerm {
		t.Errorf("looking changed something: revision %d, then %d (%v)", before.Header.Revision,
			after.Header.Revision, err)
	}
	report, err := backend.Check(t.Context(), backend.Options{External: c})
	if err != nil || report.Usable || len(report.Endpoints) != 1 || !report.Endpoints[0].Leader {
		t.Errorf("check: %+v, %v", report, err)
	}
}

// The permissions in docs/etcd.md are sufficient. A user with fewer is refused, with an error that names what is
// missing (CVE-2018-8012).
func TestExternalRoleNeedsOnlyItsPrefix(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	e := startEtcdProcess(t)
	root, err := backend.External(t.Context(),
		backend.ExternalConfig{Endpoints: []string{e.Endpoint()}, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	ctx, etcd := t.Context(), root.Client
	var failed []error
	note := func(_ any, err error) { failed = append(failed, err) }
	note(etcd.RoleAdd(ctx, "hquorum"))
	note(etcd.RoleGrantPermission(ctx, "hquorum", "/hquorum/", "/hquorum0",
		clientv3.PermissionType(clientv3.PermReadWrite)))
	note(etcd.RoleAdd(ctx, "reader"))
	note(etcd.RoleGrantPermission(ctx, "reader", "/hquorum/", "/hquorum0", clientv3.PermissionType(clientv3.PermRead)))
	for user, role := range map[string]string{"root": "root", "hquorum": "hquorum", "reader": "reader"} {
		note(etcd.UserAdd(ctx, user, "secret"))
		note(etcd.UserGrantRole(ctx, user, role))
	}
	note(etcd.AuthEnable(ctx))
	if err := errors.Join(failed...); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		user, prefix string
		want         error
	}{{"hquorum", "/hquorum/", nil}, {"hquorum", "/other/", backend.ErrRefused}, {"reader", "/hquorum/",
		backend.ErrRefused}, {"", "/hquorum/", backend.ErrRefused}} {
		b, err := backend.External(ctx, backend.ExternalConfig{Endpoints: []string{e.Endpoint()}, User: c.user,
			Password: "secret", Prefix: c.prefix, Log: zerolog.Nop()})
		if !errors.Is(err, c.want) || c.want != nil && !strings.Contains(err.Error(), "user") {
			t.Errorf("%q below %s: %v, want %v", c.user, c.prefix, err, c.want)
		}
		if err == nil {
			b.Close()
		}
	}
}

// An etcd that has reached its quota is refused, and the error explains what to do.
func TestExternalRefusesAFullEtcd(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	e := startEtcdProcess(t, "--quota-backend-bytes=16777216")
	c := backend.ExternalConfig{Endpoints: []string{e.Endpoint()}, Log: zerolog.Nop()}
	b, err := backend.External(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	for n := 0; err == nil && n < 64; n++ {
		err = put(t.Context(), b, "k", strings.Repeat("x", 1<<20))
	}
	if _, err := backend.External(t.Context(), c); !errors.Is(err, backend.ErrUnsupported) ||
		!strings.Contains(err.Error(), "NOSPACE") || !strings.Contains(err.Error(), "alarm disarm") {
		t.Errorf("at the quota: got %v; want ErrUnsupported, with advice", err)
	}
}

// PD is recognized, prefixes that overlap its own keys are refused, and the check reports how it differs from etcd.
func TestPDIsRecognizedAndItsPrefixesAreRefused(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	for _, members := range []int{1, 3} {
		pd, err := peer.StartPD(t.Context(), peer.PDOptions{Members: members,
			Progress: func(line string) { t.Log(line) }})
		if err != nil {
			t.Fatal(err)
		}
		peer.EndWith(t, pd.Stop)
		c := backend.ExternalConfig{Endpoints: pd.Endpoints(), Log: zerolog.Nop()}
		b, err := backend.External(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		defer b.Close()
		if b.Kind != backend.KindPD || b.MaxTxnOps != 128 {
			t.Errorf("%d members: %s with %d ops", members, b.Kind, b.MaxTxnOps)
		}
		report, err := backend.Check(t.Context(), backend.Options{External: c})
		if err != nil || !report.Usable || report.Kind != backend.KindPD || len(report.Endpoints) != members {
			t.Errorf("%d members: %+v, %v", members, report, err)
		}
		for _, f := range report.Findings {
			if f.Subject == "shortest lease" && f.Found != "5s" || f.Verdict == backend.Unknown {
				t.Errorf("%d members: %+v", members, f)
			}
		}
		for _, prefix := range []string{"/", "/pd/", "/pd/hquorum/", "/tidb/"} {
			c.Prefix = prefix
			if _, err := backend.External(t.Context(), c); !errors.Is(err, backend.ErrUnsupported) ||
				!strings.Contains(err.Error(), "--prefix") {
				t.Errorf("%d members, below %s: %v", members, prefix, err)
			}
		}
	}
}
