package backend

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/member/transport"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
)

// etcd would read only part of such a file, and trust fewer certificates than it lists.
func TestGluedCertificatesAreRefused(t *testing.T) {
	ca := certstest.NewAuthority(t, "ca").PEM()
	glued := bytes.TrimSpace(bytes.Repeat(ca, 2))
	glued = bytes.ReplaceAll(glued, []byte("-----\n-----"), []byte("----------"))
	path := certstest.Write(t, t.TempDir(), "peers.pem", glued)
	c := EmbeddedConfig{Dir: t.TempDir(), Log: zerolog.Nop(), Member: peers.Options{
		List: []string{porttest.Address(t)}, TLS: peers.TLS{CA: path, Cert: path, Key: path},
	}}
	_, err := Embedded(t.Context(), c)
	if !errors.Is(err, ErrCluster) || !strings.Contains(err.Error(), "a BEGIN or END") {
		t.Errorf("Embedded = %v; want ErrCluster, about the glued lines", err)
	}
}

// TestClusterTLS checks that members that trust each other's certificates form a cluster, and refuse all others. In
// CVE-2018-8012, anybody could join ZooKeeper's quorum and write. TestExternalTLS and TestExternalRole cover an
// external etcd.
func TestClusterTLS(t *testing.T) {
	// etcd's own certificates use P-521, whose handshakes take too long under the race detector.
	dir, authority := t.TempDir(), certstest.NewAuthority(t, "ca")
	ca, own := authority.Write(t, dir, "ca.pem"), authority.Issue(t, certstest.Spec{}).Write(t, dir, "own.pem")
	stranger := certstest.NewAuthority(t, "ca").Issue(t, certstest.Spec{}).Write(t, dir, "stranger.pem")
	c := newTrio(t, func(config *EmbeddedConfig) {
		config.Member.SecretFile, config.Member.TLS = "", peers.TLS{CA: ca, Cert: own, Key: own}
		config.Log = zerolog.Nop()
	})
	c.start("n1", "n2", "n3")
	c.write("n1", "k")
	c.see("n3", "k")
	c.await("n2", "complete", voting("n1", "n2", "n3"))
	url := c.through("n1").Members[0].PeerURLs[0]
	for name, tls := range map[string]peers.TLS{
		"nameless": {CA: ca, Insecure: true},
		"stranger": {CA: ca, Cert: stranger, Key: stranger, Insecure: true},
	} {
		p, err := peerClient(tls)
		if err != nil {
			t.Fatal(err)
		}
		if r := p.Probe(t.Context(), url); r.Handshake != nil {
			t.Errorf("%s is greeted with %+v, want a refusal", name, r.Handshake)
		}
		// What a member sends others, and asks of them.
		for _, path := range []string{"/raft", "/raft/stream/message/1", "/raft/snapshot", "/members",
			"/members/promote/1", "/lease/internal", "/downgrade/enabled",
			member.AdmissionPath, member.CrashVotePath} {
			if answer, err := p.Post(url+path, "application/protobuf", strings.NewReader("x")); err == nil {
				answer.Body.Close()
				t.Errorf("%s reaches %s: %s", name, path, answer.Status)
			}
		}
	}
	known, err := peerClient(c.configs["n1"].Member.TLS)
	if err != nil {
		t.Fatal(err)
	}
	if r := known.Probe(t.Context(), url); r.Handshake == nil {
		t.Errorf("the port %s to a member, want a greeting", r.Failure)
	}
}

// TestCheckEmbedded checks what Check reports about a directory, with and without a server running in it.
func TestCheckEmbedded(t *testing.T) {
	c := EmbeddedConfig{Dir: filepath.Join(t.TempDir(), "made", "later"), UnsafeNoSync: true, Log: zerolog.Nop()}
	subjects := func(r Report, err error) (all string) {
		t.Helper()
		if err != nil || !r.Usable {
			t.Errorf("got %+v, %v; want a usable backend", r, err)
		}
		for _, f := range r.Findings {
			all += f.Subject + ": " + f.Note + "\n"
		}
		return all
	}
	if said := subjects(Check(t.Context(), Options{Embedded: c})); !strings.Contains(said, "it will be created") ||
		!strings.Contains(said, "a synced write") {
		t.Error(said)
	}
	if _, err := os.Stat(filepath.Dir(c.Dir)); err == nil {
		t.Error("looking made the directory")
	}
	b := mustEmbed(t, c)
	if said := subjects(Check(t.Context(), Options{Embedded: c})); strings.Contains(said, "synced") ||
		!strings.Contains(said, "a server runs on the directory") {
		t.Error(said)
	}
	if err := b.Close(); err != nil {
		t.Error(err)
	}
	if said := subjects(Check(t.Context(), Options{Embedded: c})); strings.Contains(said, "it will be created") ||
		!strings.Contains(said, "free disk") {
		t.Error(said)
	}
	taken, err := datadir.Lock(c.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken() }()
	if _, err := Check(t.Context(), Options{Embedded: c}); !errors.Is(err, ErrInUse) {
		t.Errorf("a directory that something else holds: %v", err)
	}
}

// peerClient returns a client of peer ports that presents the given certificate.
func peerClient(t peers.TLS) (*transport.Client, error) {
	files, err := peers.Options{TLS: t}.Credentials("", nil)
	if err != nil {
		return nil, err
	}
	return transport.NewClient(peers.Options{}, files)
}
