package cli

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
)

func TestOnlyAPortProvesADeath(t *testing.T) {
	closed, err := porttest.Free()
	if err != nil {
		t.Fatal(err)
	}
	for port, dead := range map[uint16]bool{0: false, uint16(closed): true} {
		why := checkPortClosed(t.Context(), payload.ServerName{Host: "127.0.0.1", Port: port}, time.Minute)
		if (why == "") != dead {
			t.Errorf("checkPortClosed() at port %d = %q; want it to count as dead: %v", port, why, dead)
		}
	}
}
