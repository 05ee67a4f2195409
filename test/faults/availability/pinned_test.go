//go:build linux

package availability

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// pinned is what a trouble has cost the clients that know only one server.
type pinned struct {
	disconnects int
	// The numbers of lost sessions. A writer's timeout is 40 s, and an idler's is 10 s.
	writers, idlers int
}

func (p *pinned) note(role, event string) {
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

// absences are the troubles during which a server cannot serve. Neither can a ZooKeeper, except for a leader whose
// disk stalls. docs/guarantees.md lists that miss.
var absences = strings.Fields(badDisk + cutOff + "locked killed paused offline full cut-from-leader")

// keepsPinned is promised in every cell: a writer that knows only one server keeps its session wherever it does on
// ZooKeeper. There it is lost only if that server is absent for about the whole timeout, which -compare verifies.
func (c cell) keepsPinned(t *testing.T, got, zooKeeper *outcome) {
	excused := 0
	for _, s := range got.victims {
		if s.hquorum != nil && c.length >= 30*time.Second && slices.Contains(absences, c.trouble) {
			excused++
		}
	}
	knownMiss := c.victims.name == leader.name && strings.Contains(badDisk, c.trouble)
	if zooKeeper != nil && !knownMiss {
		excused = zooKeeper.pinned.writers
	}
	atMost(t, "expired sessions of 40 s with one address", got.pinned.writers, excused)
}

// askedOnce wants each of the victims' two pinned clients to pay one reconnect at most, and no session.
func askedOnce(t *testing.T, got *outcome) {
	atMost(t, "disconnects of clients with one address", got.pinned.disconnects, 2*len(got.victims))
	atMost(t, "expired sessions of 10 s with one address", got.pinned.idlers, 0)
}
