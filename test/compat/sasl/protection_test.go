package sasl

import (
	"context"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/server/local"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// checkAllCalls runs commands that call the master and the region server of an HBase with the table "t".
func checkAllCalls(t *testing.T, binary, quorum string, login ...string) {
	t.Helper()
	login = append(login, "--zk", quorum)
	peer.Prints(t, 0, binary, append([]string{"locate", "t", "row"}, login...), "t,,", "status up")
	peer.Prints(t, 0, binary, append([]string{"schema", "t"}, login...), "ENABLED")
	peer.Prints(t, 0, binary, append([]string{"masters"}, login...), "ago ready")
	out, err := exec.CommandContext(t.Context(), binary, append([]string{"doctor"}, login...)...).Output()
	if err != nil || strings.Contains(string(out), "not called") {
		t.Errorf("doctor: got %v and\n%s\nwant no problem, and all servers called", err, out)
	}
}

// TestProtectedHBase calls an HBase that requires integrity, privacy or TLS: from commands, from a
// server with credentials, and from a dashboard without them.
func TestProtectedHBase(t *testing.T) {
	suite.In(t, suite.Doctor)
	for _, protection := range []string{"integrity", "privacy"} {
		t.Run(protection, func(t *testing.T) {
			k := kdc(t)
			keys, ops := keytab(t, k, "hbase", "hbase/localhost"), keytab(t, k, "ops", "ops")
			t.Setenv("JAVA_TOOL_OPTIONS", "-Djava.security.krb5.conf="+k.Conf())
			properties := secure(keys)
			properties["hbase.rpc.protection"] = protection
			checkProtectedHBase(t, properties, []string{"HQUORUM_KEYTAB=" + ops, "KRB5_CONFIG=" + k.Conf()},
				[]string{"--keytab", ops, "--krb5-conf", k.Conf()}, "Authentication is required")
		})
	}
	t.Run("TLS", func(t *testing.T) {
		dir, authority := t.TempDir(), certstest.NewAuthority(t, "ca")
		issue := func(name string) string {
			return authority.Issue(t, certstest.Spec{Name: name}).Write(t, dir, name+".pem")
		}
		ca, own := authority.Write(t, dir, "ca.pem"), issue("ops")
		checkProtectedHBase(t, map[string]string{
			"hbase.server.netty.tls.enabled": "true", "hbase.server.netty.tls.supportplaintext": "false",
			"hbase.client.netty.tls.enabled": "true", "hbase.rpc.tls.truststore.location": ca,
			"hbase.rpc.tls.keystore.location": issue("hbase"),
		}, []string{"HQUORUM_HBASE_CACERT=" + ca, "HQUORUM_HBASE_CERT=" + own},
			[]string{"--hbase-cacert", ca, "--hbase-cert", own}, "may require TLS")
	})
}

// checkProtectedHBase starts an HBase with properties and calls it. env and flags supply the credentials, and
// refusal is part of hquorum's message when they are missing.
func checkProtectedHBase(t *testing.T, properties map[string]string, env, flags []string, refusal string) {
	t.Helper()
	t.Setenv("KRB5CCNAME", filepath.Join(t.TempDir(), "none"))
	server, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{
		Admin: true, Env: env, Args: []string{"--4lw-whitelist", "*"},
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, server)
	h := startSecure(t, server.Addr(), properties)
	checkAllCalls(t, server.Binary(), server.Addr(), flags...)
	switches := []string{"switches", "--admin", server.AdminAddr()}
	peer.Prints(t, time.Minute, server.Binary(), switches, "hidden from visitors")
	peer.Prints(t, 0, server.Binary(), []string{"schema", "t", "--admin", server.AdminAddr()}, "without a login")
	switches[2] = socketProxy(t, server)
	peer.Prints(t, 0, server.Binary(), switches, "reported by the master")

	complaint := regexp.MustCompile(`.* (WARN|ERROR) .*`)
	logged := func() (lines []string) {
		for _, s := range h.Servers {
			text, err := os.ReadFile(s.LogFile)
			if err != nil {
				t.Fatal(err)
			}
			lines = append(lines, complaint.FindAllString(string(text), -1)...)
		}
		return lines
	}
	before, address := logged(), peer.FreeAddress(t)
	watching, stop := context.WithTimeout(t.Context(), 70*time.Second)
	defer stop()
	out, _ := exec.CommandContext(watching, server.Binary(), "dashboard", "--zk", server.Addr(), "--listen", address).
		CombinedOutput() // it is killed
	skips := strings.Count(string(out), "skipping the checks")
	complaints := slices.DeleteFunc(logged(), func(line string) bool {
		// HBase restarts its metrics, with a warning, some seconds after it has opened a region.
		return slices.Contains(before, line) || strings.Contains(line, "impl.MetricsConfig")
	})
	if skips != 1 || len(complaints) > 1 {
		t.Errorf("without credentials got %d lines in hquorum's log and %q in HBase's, want 1 and at most 1:\n%s",
			skips, complaints, out)
	}
	// This comes last, because HBase may log its complaint after the command has ended.
	peer.Prints(t, 0, server.Binary(), []string{"doctor", "--zk", server.Addr()}, "Skipped A1", refusal)
}

// socketProxy returns the URL of a proxy for a server's local socket.
func socketProxy(t *testing.T, server *peer.Hquorum) string {
	t.Helper()
	all := local.All()
	i := slices.IndexFunc(all, func(s local.Server) bool { return s.Address() == server.Addr() })
	target, err := url.Parse(local.URL)
	if i < 0 || err != nil {
		t.Fatalf("found no socket for %s: %v", server.Addr(), err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = all[i].Transport()
	front := httptest.NewServer(proxy)
	t.Cleanup(front.Close)
	return front.URL
}
