package former_test

import (
	"bufio"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestOldDiskOpensNoPeerPortAfterANewSecret upgrades three members of the last release, and replaces their secret,
// which consists of raw bytes, one member at a time while clients write. Afterwards, no credential on a member's old
// disk may open a peer port.
func TestOldDiskOpensNoPeerPortAfterANewSecret(t *testing.T) {
	suite.In(t, suite.Upgrade)
	old, current := peer.Release(t, peer.LastRelease), peer.Current(t)
	t.Parallel()
	raw, next := []byte("\x00\xff\n"+rand.Text()+rand.Text()), peers.NewSecret()
	servers := peer.Serve(t, 3, peer.HquorumOptions{Binary: old, Admin: true, Secret: raw})
	counters := startCounters(t, servers)
	restart := func(s *peer.Hquorum, content []byte) {
		t.Helper()
		s.Replace(current)
		err := errors.Join(s.Terminate(20*time.Second), os.WriteFile(s.Option("--secret-file"), content, 0o600),
			s.Restart())
		if err != nil {
			t.Fatal(err)
		}
		counters.Await(0)
	}
	disk := copyCredentials(t, servers[0])
	disk.awaitAccepted(t, "the last release", servers[1], "certificate", "raft")

	restart(servers[0], raw)
	for _, s := range servers[:2] { // each release gets the other's report
		poll.Until(t, time.Minute, "hquorum quorum to name both versions", func() bool {
			out, _ := exec.CommandContext(t.Context(), current, "quorum", "--admin", "http://"+s.AdminAddr()).Output()
			return strings.Count(string(out), " "+version.Oldest+" ") >= 2 &&
				strings.Contains(string(out), version.Number)
		})
	}
	restart(servers[1], raw)
	restart(servers[2], raw)
	disk.awaitAccepted(t, "the upgrade", servers[0], "certificate", "raft")

	for _, content := range [][]byte{slices.Concat(raw, next), next} {
		for _, s := range servers {
			restart(s, content)
		}
	}
	for _, s := range servers {
		disk.awaitAccepted(t, "a new secret", s)
	}
	stopCounters(t, counters, servers[0])
}

// credentials are what a member's disk holds.
type credentials struct {
	key         record.Secret
	certificate tls.Certificate
}

// copyCredentials reads a member's credentials, and stops it.
func copyCredentials(t *testing.T, s *peer.Hquorum) *credentials {
	t.Helper()
	dir := filepath.Join(s.DataDir(), "tls")
	certificate, err := tls.LoadX509KeyPair(filepath.Join(dir, "member.pem"), filepath.Join(dir, "member.key"))
	if err := errors.Join(err, s.Terminate(20*time.Second)); err != nil {
		t.Fatal(err)
	}
	c := &credentials{certificate: certificate}
	db, err := bbolt.Open(filepath.Join(s.DataDir(), "etcd/member/snap/db"), 0, &bbolt.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	err = db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte("key")).ForEach(func(_, value []byte) (err error) {
			var kv mvccpb.KeyValue
			if err = proto.Unmarshal(value, &kv); err == nil && strings.HasSuffix(string(kv.Key), record.RelayKey) {
				c.key, err = record.DecodeSecret(kv.Value)
			}
			return err
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// awaitAccepted waits until the peer port of s accepts exactly the credentials named in want.
func (c *credentials) awaitAccepted(t *testing.T, after string, s *peer.Hquorum, want ...string) {
	t.Helper()
	var address string
	for entry := range strings.SplitSeq(s.Option("--members"), ",") {
		if at, own := strings.CutPrefix(entry, s.Option("--name")+"="); own {
			address = at
		}
	}
	poll.Until(t, time.Minute, fmt.Sprintf("only %v to lead into %s after %s", want, address, after), func() bool {
		return slices.Equal(c.accepted(t, address), want)
	})
}

// accepted returns the names of the credentials that a peer port accepts.
func (c *credentials) accepted(t *testing.T, address string) (open []string) {
	t.Helper()
	key := func() *record.Secret { return &c.key }
	members := &relay.Members{
		Certificate: func() (*tls.Certificate, error) { return &c.certificate, nil },
	}
	for name, trust := range map[string]relay.Trust{"key": {Secret: key},
		"certificate": {Secret: key, Members: members}} {
		config, err := trust.QuestionConfig()
		if err != nil {
			t.Fatal(err)
		}
		config.VerifyConnection = nil // a thief does not care who answers
		if respondsOK(address, "/report", config) {
			open = append(open, name)
		}
	}
	raft := &tls.Config{Certificates: []tls.Certificate{c.certificate}, InsecureSkipVerify: true}
	if respondsOK(address, "/members", raft) {
		open = append(open, "raft")
	}
	return open
}

func respondsOK(address, path string, config *tls.Config) bool {
	conn, err := tls.DialWithDialer(&net.Dialer{Timeout: 10 * time.Second}, "tcp", address, config)
	if err != nil {
		return false
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
	fmt.Fprintf(conn, "GET %s HTTP/1.0\r\n\r\n", path)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
}
