package diff

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestEveryRequestButSASLKeepsASessionAlive checks that every request except SASL keeps a session alive.
func TestEveryRequestButSASLKeepsASessionAlive(t *testing.T) {
	suite.In(t, suite.Compare, suite.LongRace)
	onEachKind(t, compareSignsOfLife)
}

func compareSignsOfLife(t *testing.T, kind peer.QuorumKind) {
	const timeout = 4 * time.Second
	both := servers(t, kind, quick)
	for _, test := range []struct {
		name  string
		op    wire.Op
		lives bool
	}{
		{"ping", wire.Op{Code: wire.Ping}, true},
		{"read", wire.Op{Code: wire.Exists, Path: "/"}, true},
		{"SASL", wire.Op{Code: wire.SASL, Data: []byte{}}, false},
	} {
		for kind, s := range map[string]peer.Quorum{"ZooKeeper": both.oracle, "hquorum": both.test} {
			t.Run(test.name+" to "+kind, func(t *testing.T) {
				t.Parallel()
				if lives := staysConnected(t, s.Addr(), test.op, timeout); lives != test.lives {
					t.Errorf("the session lives: %v, want %v", lives, test.lives)
				}
			})
		}
	}
}

// staysConnected reports whether a client that sends nothing but op is still connected after
// three timeouts.
func staysConnected(t *testing.T, addr string, op wire.Op, timeout time.Duration) bool {
	t.Helper()
	conn, err := wire.Dial(addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	request := wire.ConnectRequest{Timeout: int32(timeout.Milliseconds()), Password: make([]byte, 16), HasReadOnly: true}
	if _, err := conn.Handshake(request.Frame(), replyWait); err != nil {
		t.Fatal(err)
	}
	for began := time.Now(); time.Since(began) < 3*timeout; time.Sleep(timeout / 10) {
		if _, err := conn.Write(op.Frame(op.Xid())); err != nil {
			return false
		}
		if _, err := conn.Read(replyWait); err != nil {
			return false
		}
	}
	return true
}
