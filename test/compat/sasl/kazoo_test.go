package sasl

import (
	"context"
	_ "embed"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed kazoo/sasl.py
var kazooScript string

// TestKazoo: kazoo with pure-sasl, by passwords; and, through MIT Kerberos' own library, by tickets where the client
// wants the server to prove itself, too, which Java's does not.
func TestKazoo(t *testing.T) {
	suite.In(t, suite.Compat)
	dir := t.TempDir()
	script := write(t, dir, "sasl.py", kazooScript)
	run := func(python string, env []string, args ...string) string {
		t.Helper()
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		cmd := exec.CommandContext(ctx, python, append([]string{script}, args...)...)
		cmd.Env = append(os.Environ(), env...)
		out, err := cmd.Output()
		if err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		return string(out)
	}
	t.Run("DIGEST-MD5", func(t *testing.T) {
		h := hquorum(t, write(t, dir, "digest.jaas", serverJAAS), nil)
		python, err := peer.KazooPython(context.Background(), progress(t))
		if err != nil {
			t.Fatal(err)
		}
		if got := run(python, nil, h.Addr(), "DIGEST-MD5", "super", "the super one"); got != "acl Id(scheme='sasl', id='super')\nread 1\n" {
			t.Error(got)
		}
		if got := run(python, nil, h.Addr(), "DIGEST-MD5", "super", "guess"); got != "refused\n" {
			t.Error(got)
		}
	})
	t.Run("GSSAPI", func(t *testing.T) {
		k := kdc(t)
		h := hquorum(t, write(t, dir, "server.jaas", kerberos("Server", keytab(t, k, "server", "zookeeper/localhost"), service)), nil)
		python, env, err := peer.KerberosPython(context.Background(), progress(t))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := k.Run(context.Background(), "kinit", "-k", "-t", keytab(t, k, "clients", "ann"), "ann"); err != nil {
			t.Fatal(err)
		}
		_, port, _ := strings.Cut(h.Addr(), ":")
		if got := run(python, append(env, k.Env()...), "localhost:"+port, "GSSAPI"); got != "acl Id(scheme='sasl', id='ann@HQUORUM.TEST')\nread 1\n" {
			t.Error(got)
		}
	})
}
