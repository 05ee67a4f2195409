package kerberos

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.WriteFile(path, []byte(text), 0o600))
}

// countDials counts a client's connections to the KDC.
func countDials(c *Client) *int {
	dial, count := c.o.Dial, new(0)
	c.o.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		*count++
		return dial(ctx, network, address)
	}
	return count
}

// TestWrongKeyIsRarelyTried has a new client log in every 30 s for an hour.
func TestWrongKeyIsRarelyTried(t *testing.T) {
	e := messages.NewKRBError(types.NewPrincipalName(2, "krbtgt/R"), "R", errorcode.KDC_ERR_PREAUTH_FAILED, "")
	answer, err := e.Marshal()
	must(t, err)
	first, now := kdc(t, framed(answer)), time.Now()
	dials := countDials(first)
	try := func() {
		c, err := Open(first.o)
		must(t, err)
		c.now = func() time.Time { return now }
		if _, err := c.Begin(t.Context(), "hbase", "h"); !errors.Is(err, ErrRefused) {
			t.Fatalf("got %v; want the KDC's refusal", err)
		}
	}
	for range 120 {
		try()
		now = now.Add(30 * time.Second)
	}
	if *dials != 3 {
		t.Errorf("got %d logins in an hour; want 3", *dials)
	}
	kerberostest.WriteKeytab(t, first.o.Keytab, "ops/h@"+kerberostest.Name, kerberostest.Key{Password: "new"})
	try()
	if *dials != 4 {
		t.Errorf("got %d logins; want a fourth with the new keytab", *dials)
	}
}

// TestOnlyDoubtedTicketsAreReplaced also checks that a ticket stays in use while the KDC is down.
func TestOnlyDoubtedTicketsAreReplaced(t *testing.T) {
	r, holder := ops(t)
	held, server := begun(t, holder).ticket, acceptor(t, r)
	c, err := Open(Options{Keytab: r.Keytab, Config: r.Config})
	must(t, err)
	held.inCache, c.known[held.service.String()] = nil, held
	dials, now := countDials(c), time.Now()
	c.now = func() time.Time { return now }
	for i, step := range []struct {
		after    time.Duration
		accepted bool
		want     int
	}{{0, true, 0}, {time.Minute, false, 0}, {0, false, 1}, {time.Second, false, 1}, {time.Minute, true, 2},
		{time.Minute, true, 2}} {
		now = now.Add(step.after)
		if step.accepted {
			proved(t, c, server)
		} else {
			_, _, err := begun(t, c).Step(nil)
			must(t, err)
		}
		if *dials != step.want {
			t.Errorf("step %d: got %d requests to the KDC; want %d", i, *dials, step.want)
		}
	}
}

func TestDefaultCache(t *testing.T) {
	r, dir := kerberostest.New(t, atService, "ops"), t.TempDir()
	name := "tkt" + strconv.Itoa(os.Getuid())
	writeFile(t, filepath.Join(dir, name), string(readFile(t, r.Cache)))
	writeFile(t, filepath.Join(dir, "primary"), name+"\n")
	t.Setenv("KRB5CCNAME", "")
	for _, form := range []string{"./tkt%{uid}", "FILE:./tkt%{euid}", "DIR:.", "DIR::./" + name} {
		writeFile(t, r.Config, "[libdefaults]\ndefault_ccache_name = "+strings.Replace(form, ".", dir, 1))
		if c, err := Open(Options{Config: r.Config}); err != nil || c.Principal() != "ops@TEST.REALM" {
			t.Errorf("%s: got %v; want the cache of ops", form, err)
		}
	}
	for fallback, want := range map[string]string{r.Cache: r.Cache, r.Cache + "x": "KCM:"} {
		if got := defaultCache("KCM:", fallback); got != want {
			t.Errorf("defaultCache(KCM:, %s) = %s; want %s", fallback, got, want)
		}
	}
}
