//go:build linux

package availability

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// pinnedCosts counts what a trouble has cost the pinned clients, which know only one server.
type pinnedCosts struct {
	disconnects int
	// The numbers of lost sessions. A writer's timeout is 40 s, and an idler's is 10 s.
	writers, idlers int
}

func (p *pinnedCosts) note(role, event string) {
	switch {
	case event == "disconnected":
		p.disconnects++
	case event != "expired":
	case role == "pinned-writer":
		p.writers++
	default:
		p.idlers++
	}
}

// outageTroubles are the troubles during which a server cannot serve. A ZooKeeper server cannot serve during them
// either, except for a leader whose disk stalls. docs/guarantees.md lists that difference.
var outageTroubles = strings.Fields(badDisk + cutOff + "locked killed paused offline full cut-from-leader")

// checkPinnedSessions applies to every cell: a writer that knows only one server must keep its session whenever it
// would on ZooKeeper. ZooKeeper loses it only if that server is unavailable for about the whole timeout, which -compare
// verifies.
func (c cell) checkPinnedSessions(t *testing.T, got, zooKeeper *outcome) {
	excused := 0
	for _, s := range got.victims {
		if s.hquorum != nil && c.length >= 30*time.Second && slices.Contains(outageTroubles, c.trouble) {
			excused++
		}
	}
	knownMiss := c.victims.name == leader.name && strings.Contains(badDisk, c.trouble)
	if zooKeeper != nil && !knownMiss {
		excused = zooKeeper.pinned.writers
	}
	atMost(t, "expired sessions of 40 s with one address", got.pinned.writers, excused)
}

// pinnedReconnectOnce checks that each of a victim's two pinned clients reconnects at most once, and that no idle one
// loses its session.
func pinnedReconnectOnce(t *testing.T, got *outcome) {
	atMost(t, "disconnects of clients with one address", got.pinned.disconnects, 2*len(got.victims))
	atMost(t, "expired sessions of 10 s with one address", got.pinned.idlers, 0)
}
