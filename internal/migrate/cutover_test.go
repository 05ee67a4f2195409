package migrate

import (
	"context"
	"io"
	"net"
	"testing"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
)

// The logs of a minority are ignored. They may end before the copy, which the leader proves complete in that case.
func TestLogsOfAMinorityAreIgnored(t *testing.T) {
	voters := ensemble.ParseVoters("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2")
	for n, want := range []int{0, 0, 2, 3} {
		k := declaredServers{withLogs: voters.Servers[:n], members: make([]persistence.Member, n)}
		if got := len(k.logsToRead(voters)); got != want {
			t.Errorf("of %d logs %d count, want %d", n, got, want)
		}
	}
}

func TestClaimSkipsHungServer(t *testing.T) {
	for _, hung := range []bool{true, false} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		ctx, giveUp := context.WithCancel(t.Context())
		go func() {
			c, err := l.Accept()
			if err != nil {
				return
			}
			defer c.Close()
			_, _ = io.CopyN(io.Discard, c, 4)
			if hung {
				giveUp()
				<-t.Context().Done()
			}
			_, _ = io.WriteString(c, "Mode: follower\n")
		}()
		c, err := skipHung(access.Access{})(ctx, "tcp", l.Addr().String())
		if err == nil {
			c.Close()
		}
		if (err != nil) != hung {
			t.Errorf("with hung = %v, got the error %v; want one only from a hung server", hung, err)
		}
		giveUp()
	}
}
