package setup

import (
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/etcd/fault"
	"github.com/hquorum/hquorum/internal/member/roster"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
)

// TestSeat: where a member stands, from what it was told.
func TestSeat(t *testing.T) {
	const two = "n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380"
	for name, c := range map[string]struct {
		member            Member
		listen, advertise string
		wrong             string
	}{
		"listens where it is known": {Member{Name: "n2", Cluster: two}, "http://10.0.0.2:2380",
			"http://10.0.0.2:2380", ""},
		"listens everywhere": {Member{Name: "n2", Cluster: two, Listen: "http://0.0.0.0:2380"},
			"http://0.0.0.0:2380", "http://10.0.0.2:2380", ""},
		"alone so far": {Member{Listen: "http://10.0.0.1:2380"}, "http://10.0.0.1:2380",
			"http://10.0.0.1:2380", ""},
		"by name": {Member{Name: "n1", Cluster: "n1=http://localhost:2380"}, "http://localhost:2380",
			"http://localhost:2380", ""},
		"not among them": {Member{Name: "n3", Cluster: two}, "", "", `does not name this member, "n3"`},
		"no list":        {Member{Name: "n1", Cluster: "n1"}, "", "", "is not name=http://host:port"},
		"no address": {Member{Discovery: Discovery{Token: "t", Endpoints: []string{"a:1"}}}, "", "",
			"no address for the other members"},
		"no port":        {Member{Listen: "http://10.0.0.1"}, "", "", "is not a peer URL"},
		"no certificate": {Member{Listen: "https://10.0.0.1:2380"}, "", "", "needs a certificate"},
		"known nowhere":  {Member{Listen: "http://0.0.0.0:2380"}, "", "", "cannot reach this member"},
	} {
		s, err := c.member.Place()
		if c.wrong != "" {
			if !errors.Is(err, fault.ErrCluster) || !strings.Contains(err.Error(), c.wrong) ||
				strings.Contains(err.Error(), "\n") {
				t.Errorf("%s: got %v; want ErrCluster in one line, with %q", name, err, c.wrong)
			}
			continue
		}
		if err != nil || s.Listen.String() != c.listen || s.Advertise.String() != c.advertise {
			t.Errorf("%s: listens at %s, is known at %s, %v", name, s.Listen.String(), s.Advertise, err)
		}
	}
}

// TestExposed: when whoever reaches the port may do anything.
func TestExposed(t *testing.T) {
	for name, c := range map[string]struct {
		member Member
		want   bool
	}{
		"loopback":         {Member{Listen: "http://127.0.0.1:2380"}, false},
		"network":          {Member{Listen: "http://10.0.0.1:2380"}, true},
		"one-sided":        {Member{Listen: "https://10.0.0.1:2380", TLS: TLS{Cert: "c", Key: "k"}}, true},
		"both sides known": {Member{Listen: "https://10.0.0.1:2380", TLS: TLS{Cert: "c", Key: "k", CA: "ca"}}, false},
	} {
		s, err := c.member.Place()
		if err != nil || c.member.Exposed(s) != c.want {
			t.Errorf("%s: got %t, %v; want %t", name, !c.want, err, c.want)
		}
	}
}

func TestBindAddress(t *testing.T) {
	names := map[string]string{"deb": "127.0.1.1", "lo": "127.0.0.2", "own": "10.0.0.1", "far": "10.0.0.2"}
	m := roster.Machine{Resolve: func(host string) []net.IP { return []net.IP{net.ParseIP(names[host])} }}
	for cluster, want := range map[string]string{
		"a=http://deb:1,b=http://far:1": "0.0.0.0:1",
		"a=http://deb:1":                "0.0.0.0:1",
		"a=http://deb:1,b=http://lo:1":  "127.0.1.1:1",
		"a=http://own:1,b=http://far:1": "10.0.0.1:1",
	} {
		s, err := Member{Name: "a", Cluster: cluster, Listen: "http://127.0.0.1:1"}.Place()
		if err != nil {
			t.Fatal(err)
		}
		s.Listen = s.Advertise[0]
		if got, err := s.bindAddress(m); got != want || err != nil {
			t.Errorf("%s: listens at %s, %v; want %s", cluster, got, err, want)
		}
	}
}

func TestVerifyMember(t *testing.T) {
	dir, ca := t.TempDir(), certstest.NewAuthority(t, "ca")
	own := ca.Issue(t, certstest.Spec{Name: "member"}).Write(t, dir, "member.pem")
	files := TLS{CA: ca.Write(t, dir, "ca.pem"), Cert: own, Key: own}
	for want, m := range map[string]Member{
		"is for another address": {Listen: "https://10.0.0.1:2380", TLS: files},
		"more than once":         {Name: "zk", Cluster: "zk=http://10.0.0.1:2380,zk=http://10.0.0.2:2380"},
		"hquorum secret":         {List: []string{"127.0.0.1"}, SecretFile: filepath.Join(dir, "none")},
	} {
		err := m.Check(true, zerolog.Nop())
		if !errors.Is(err, fault.ErrCluster) || !strings.Contains(err.Error(), want) {
			t.Errorf("Check = %v, want %q", err, want)
		}
	}
	m := Member{TLS: files}
	cert, err := m.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	early, late := cert.NotAfter.Add(-certificateNotice-time.Hour), cert.NotAfter.Add(-time.Hour)
	if m.CertificateEnds(early) != nil || m.CertificateEnds(late) == nil {
		t.Errorf("long before its end: %v, just before: %v; want only the second", m.CertificateEnds(early),
			m.CertificateEnds(late))
	}
}
