package peers

import (
	"errors"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
)

func TestPlaceFollowsFromTheOptions(t *testing.T) {
	two := []string{"n1=10.0.0.1", "n2=10.0.0.2"}
	n2 := func(listen string) Options { return Options{Name: "n2", List: two, SecretFile: "s", Listen: listen} }
	for name, c := range map[string]struct {
		member            Options
		listen, advertise string
		wrong             string
	}{
		"listens where it is known": {n2(""), "https://10.0.0.2:2380", "https://10.0.0.2:2380", ""},
		"listens everywhere":        {n2("http://0.0.0.0:2380"), "https://0.0.0.0:2380", "https://10.0.0.2:2380", ""},
		"by name": {Options{Name: "n1", List: []string{"n1=localhost"}, SecretFile: "s"}, "https://localhost:2380",
			"https://localhost:2380", ""},
		"not among them": {Options{Name: "n3", List: two, SecretFile: "s"}, "", "", "none of n1, n2"},
		"no port":        {n2("https://10.0.0.2"), "", "", "is not a peer URL"},
		"no secret":      {Options{Name: "n2", List: two}, "", "", "needs a secret"},
		"no authority":   {Options{Name: "n2", List: two, TLS: TLS{Cert: "c", Key: "k"}}, "", "", "needs a secret"},
		"no certificate": {Options{Name: "n2", List: two, TLS: TLS{CA: "ca"}}, "", "", "needs a secret"},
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

func TestHostNameBindsAllAddressesUnlessAllAreOnLoopback(t *testing.T) {
	names := map[string]string{"deb": "127.0.1.1", "lo": "127.0.0.2", "own": "10.0.0.1", "far": "10.0.0.2"}
	m := Machine{Resolve: func(host string) []net.IP { return []net.IP{net.ParseIP(names[host])} }}
	for cluster, want := range map[string]string{
		"a=https://deb:1,b=https://far:1":      "0.0.0.0:1",
		"a=https://deb:1":                      "0.0.0.0:1",
		"a=https://deb:1,b=https://lo:1":       "127.0.1.1:1",
		"a=https://own:1,b=https://far:1":      "0.0.0.0:1",
		"a=https://10.0.0.1:1,b=https://far:1": "10.0.0.1:1",
	} {
		urls, err := types.NewURLsMap(cluster)
		if err != nil {
			t.Fatal(err)
		}
		if got := (Place{Name: "a", Listen: urls["a"][0], Cluster: urls}).bindAddress(m); got != want {
			t.Errorf("%s: listens at %s; want %s", cluster, got, want)
		}
	}
}

func TestBadOrExpiringCredentialsAreReported(t *testing.T) {
	dir, ca := t.TempDir(), certstest.NewAuthority(t, "ca")
	own := ca.Issue(t, certstest.Spec{Name: "member"}).Write(t, dir, "member.pem")
	files := TLS{CA: ca.Write(t, dir, "ca.pem"), Cert: own, Key: own}
	for want, m := range map[string]Options{
		"is for another address": {Name: "a", List: []string{"a=10.0.0.1"}, TLS: files},
		"hquorum secret":         {List: []string{"127.0.0.1"}, SecretFile: filepath.Join(dir, "none")},
	} {
		err := m.Check(zerolog.Nop())
		if !errors.Is(err, fault.ErrCluster) || !strings.Contains(err.Error(), want) {
			t.Errorf("Check = %v, want %q", err, want)
		}
	}
	m := Options{TLS: files}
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
