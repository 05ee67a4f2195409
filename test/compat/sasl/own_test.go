package sasl

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkclient"
	tickets "github.com/hquorum/hquorum/kerberos"
	"github.com/hquorum/hquorum/sasl"
	"github.com/hquorum/hquorum/shim/znode"
)

// own logs in with hquorum's own client, and says as whom of the scheme sasl.
func own(t *testing.T, address string, login func(context.Context, string) (access.Exchange, error)) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	_, port, _ := strings.Cut(address, ":")
	s, err := zkclient.Connect(ctx, zkclient.Options{
		Servers: []string{"localhost:" + port}, Access: access.Access{SASL: login},
		Timeout: 10 * time.Second, CallTimeout: 20 * time.Second,
	})
	if err != nil {
		return "", err
	}
	defer s.Close()
	ids, err := s.WhoAmI(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if at := slices.IndexFunc(ids, func(id znode.ID) bool { return id.Scheme == "sasl" }); at >= 0 {
		return ids[at].ID, nil
	}
	return "", nil
}

// TestOwnPasswords: hquorum's own clients log in by DIGEST-MD5, at both.
func TestOwnPasswords(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	p := both(t, write(t, t.TempDir(), "server.jaas", serverJAAS), "", settings{})
	for name, address := range map[string]string{"hquorum": p.ours.Addr(), "ZooKeeper": p.theirs.Addr()} {
		for user, password := range map[string]string{"ann": `ann's "secret"`, "müller": "größe"} {
			if who, err := own(t, address, sasl.Password{User: user, Password: password}.Begin); err != nil || who != user {
				t.Errorf("%s, %s: %q, %v", name, user, who, err)
			}
		}
		if _, err := own(t, address, sasl.Password{User: "ann", Password: "guess"}.Begin); !errors.Is(err, access.ErrRefused) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestOwnTickets: they log in by Kerberos, at both.
func TestOwnTickets(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	k := kdc(t)
	p := both(t, write(t, t.TempDir(), "server.jaas", kerberos("Server", keytab(t, k, "server", "zookeeper/localhost"), service)), k.Conf(), settings{})
	c, err := tickets.Open(tickets.Options{Keytab: keytab(t, k, "clients", "ann"), Principal: "ann@" + realm, Config: k.Conf()})
	if err != nil {
		t.Fatal(err)
	}
	login := c.For("zookeeper")
	for name, address := range map[string]string{"hquorum": p.ours.Addr(), "ZooKeeper": p.theirs.Addr()} {
		if who, err := own(t, address, login); err != nil || who != "ann@"+realm {
			t.Errorf("%s: %q, %v", name, who, err)
		}
		if _, err := own(t, address, sasl.Password{User: "ann", Password: "x"}.Begin); !errors.Is(err, access.ErrRefused) {
			t.Errorf("%s, a password: %v", name, err)
		}
	}
}
