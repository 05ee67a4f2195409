package migrate

import (
	"context"
	"io"
	"net"
	"testing"

	"github.com/hquorum/hquorum/access"
)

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
