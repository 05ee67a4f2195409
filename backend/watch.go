package backend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"

	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/internal/member/founding"
)

const (
	watchInterval = time.Second
	// callerTimeout is how long a call from another quorum is remembered and reported.
	callerTimeout = 10 * time.Second
)

// watch greets the other members periodically while this one runs. It logs when members come and go, and detects
// servers of another quorum.
type watch struct {
	seat      *seat
	server    *server
	foreign   problem
	switching atomic.Bool // see founding.Switching

	mu               sync.Mutex
	seen             map[string]Presence // by address
	crashed, elected time.Time           // when a leader was last found dead, and when its successor was elected
}

func newWatch(s *seat, e *server) *watch {
	return &watch{seat: s, server: e, seen: map[string]Presence{}}
}

func (w *watch) run(ctx context.Context) {
	for wait := time.Duration(0); pause.For(ctx, wait) == nil; wait = watchInterval {
		self, began := w.seat.greeting(), time.Now()
		callers := w.seat.callersSince(time.Now().Add(-callerTimeout))
		others := w.seat.peers.greetAll(ctx, w.seat.othersOf(self, callers...))
		if ctx.Err() != nil {
			return
		}
		if reason := founding.Yield(self, others); reason != "" {
			w.seat.yielded.set(fmt.Errorf("%w: %s", ErrCluster, reason))
			w.server.Server.HardStop()
			return
		}
		w.seat.keyNeeded.Store(founding.KeyNeeded(self, others))
		w.switching.Store(founding.Switching(self, others))
		w.reportForeign(founding.Foreign(self, others))
		w.reportMembers(self, others, began)
		if !w.seat.takesPlain() {
			w.seat.closePlain()
		}
	}
}

func (w *watch) reportForeign(text string) {
	if text == "" {
		w.foreign.set(nil)
		return
	}
	if before := w.foreign.get(); before == nil || before.Error() != text {
		w.seat.config.Log.Error().Msg(text)
	}
	w.foreign.set(errors.New(text))
}

// reportMembers records which members are present. others holds the replies to the greetings sent at began.
func (w *watch) reportMembers(self *founding.Greeting, others []founding.Reply, began time.Time) {
	for _, r := range others {
		i := slices.IndexFunc(self.Members, func(m founding.Member) bool { return m.At(r.Address) })
		switch {
		case i >= 0:
			w.note(r.Address, self.Members[i].Name, Presence{
				Problem: strings.TrimSuffix(r.NotIn(self.Quorum), refusalHint),
				Since:   began, Old: r.Greeting != nil && r.Old,
			})
		case r.Greeting == nil: // it is listed, and has not joined
			w.note(r.Address, "", Presence{Problem: r.Failure, Since: began})
		}
	}
}

// note records the state of the member at an address, and logs any change.
func (w *watch) note(address, name string, now Presence) {
	w.mu.Lock()
	before := w.seen[address]
	if now.Since.Before(before.Since) { // older than the recorded state
		w.mu.Unlock()
		return
	}
	if before.Problem != "" && now.Problem != "" {
		now.Since = before.Since
	}
	w.seen[address] = now
	w.mu.Unlock()
	switch log := w.seat.config.Log; now.Problem {
	case before.Problem:
	case "":
		log.Info().Msgf("member %s is present", cmp.Or(name, address))
	default:
		log.Warn().Msgf("member %s %s", cmp.Or(name, address), now.Problem)
	}
}

// noteCrash records that the leader's port refuses connections. It does not log, so a slow disk cannot delay it.
func (w *watch) noteCrash(leader *membership.Member) {
	w.mu.Lock()
	defer w.mu.Unlock()
	address := founding.Address(leader.PeerURLs[0])
	if w.seen[address].Problem == "" {
		w.crashed = time.Now()
		w.seen[address] = Presence{Problem: "refuses connections", Since: w.crashed}
	}
}

// noteLeader records that there is a new leader.
func (w *watch) noteLeader() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.elected.Before(w.crashed) {
		w.elected = time.Now()
	} else {
		w.crashed = time.Time{}
	}
}

func (w *watch) warnings() (all []error) {
	for _, err := range []error{w.foreign.get(), w.seat.config.Member.certificateEnds(time.Now())} {
		if err != nil {
			all = append(all, err)
		}
	}
	return all
}
