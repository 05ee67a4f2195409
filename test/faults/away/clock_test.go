package away

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestClockJumpsDoNotAffectSessions sets a server's wall clock forward and back by an hour. Sessions must end on time
// and no earlier, zxids must rise, and the server's metrics and history must stay correct.
func TestClockJumpsDoNotAffectSessions(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	shim := startShim(t, nil)
	c, alive, dead := open(t, shim.Addr(), long), open(t, shim.Addr(), short), open(t, shim.Addr(), short)
	c.create("/data", 0)
	alive.create("/alive", 1)
	ended := alive.pings()
	lastRequest := time.Now() // the timeout runs from the request, not from its answer
	dead.create("/dead", 1)
	dead.Close()
	for _, by := range []time.Duration{time.Hour, -time.Hour, 0} {
		err := shim.ShiftClock(by)
		peer.Need(t, err)
		const name = "\nhquorum_store_silence_seconds "
		_, text := (&story{T: t, shim: shim}).get("/metrics")
		_, text, _ = strings.Cut(text, name)
		var silence float64
		if _, err := fmt.Sscan(text, &silence); err != nil || silence < 0 || silence > 60 {
			t.Errorf("%v: the store was silent for %v s, %v", by, silence, err)
		}
		before := c.zxid
		if c.set("/data", by.String()); c.zxid <= before {
			t.Errorf("zxid %#x after %#x", c.zxid, before)
		}
	}
	latest := time.Since(lastRequest) + short + 2*time.Second
	c.awaitDeletion("/dead")
	if took := time.Since(lastRequest); took < short || took > latest {
		t.Errorf("the dead client's session ended after %v; want %v to %v", took, short, latest)
	}
	select {
	case <-ended:
		t.Error("a client has lost its connection")
	default:
	}
	if !c.exists("/alive") {
		t.Error("the session of a client that lives has ended")
	}
	poll.Until(t, 5*time.Second, "the history has all", func() bool {
		output, err := exec.CommandContext(t.Context(), shim.Binary(), "zk", "get", "/data",
			"--zk-data", filepath.Join(shim.DataDir(), "history")).CombinedOutput()
		return err == nil && strings.Contains(string(output), "0s")
	})
}
