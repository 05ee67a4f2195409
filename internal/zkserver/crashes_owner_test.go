package zkserver

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// noteFilter is a store that lets a test delay or drop the notes that a server writes.
type noteFilter struct {
	store.Store
	keep func(topic string) bool
}

func (m noteFilter) Commit(ctx context.Context, txn store.Txn) (store.Revision, error) {
	for _, op := range txn.Ops {
		if note, is := strings.CutPrefix(string(op.Key), "m/note/"); is && !m.keep(strings.Split(note, "/")[0]) {
			return 0, store.ErrUnavailable
		}
	}
	return m.Store.Commit(ctx, txn)
}

// openWithNoteFilter opens a fourth member, whose notes pass through keep.
func (q *trio) openWithNoteFilter(keep func(topic string) bool) *Server {
	s := open(q.t, crashConfig("d", q.ports), noteFilter{q.store.Open("/x/", nil), keep})
	q.t.Cleanup(func() { _ = s.Close() })
	return s
}

// wantCrashed checks that the only departure is a crash at that moment.
func (q *trio) wantCrashed(died time.Time) {
	q.t.Helper()
	died = died.Truncate(time.Millisecond) // as it is stored; a write that was retried leaves the clock in between
	if left := known(q.b); len(left) != 1 || !left[0].Crashed || !left[0].Heard.Equal(died) {
		q.t.Errorf("got the departures %+v, want one crash at %v", left, died)
	}
}

// If a member dies together with a process, the others do not wait for its lease. The crash gets the time of
// the kill.
func TestCrashTogetherWithTheOwningMember(t *testing.T) {
	for name, then := range map[string]func(q *trio){
		"the member stays down":           func(*trio) {},
		"the member is restarted at once": func(q *trio) { q.open("a", nil) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := openTrio(t, nil)
				p, died := q.start(q.a, 2), time.Now()
				_ = q.a.Close()
				p.kill()
				then(q)
				q.wantListed(p, 3*time.Second, true)
				q.wantListed(p, 2*time.Second, false)
				q.wantCrashed(died)
				time.Sleep(3 * time.Minute)
				if got := q.notes(); len(got) != 1 {
					t.Errorf("got the notes %s, want only the verdict to stay", got)
				}
			})
		})
	}
}

// A member that never answers counts as dead only when its lease has expired. The crash still gets the time of
// the kill.
func TestCrashWithASilentOwningMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		silent := q.openWithNoteFilter(func(string) bool { return false })
		p, died := q.start(silent, 2), time.Now()
		_ = silent.Close()
		p.kill()
		q.wantListed(p, 8*time.Second, true)
		q.wantListed(p, 4*time.Second, false)
		q.wantCrashed(died)
	})
}

// A proxy in front of a process's port stops, which breaks all connections to the port. The process keeps its
// session at its member, however badly that member answers.
func TestOwningMemberProtectsItsClient(t *testing.T) {
	var answers atomic.Int32
	for name, keep := range map[string]func(topic string) bool{
		"it answers":       func(string) bool { return true },
		"it never answers": func(string) bool { return false },
		"it answers late":  func(string) bool { time.Sleep(2500 * time.Millisecond); return true },
		"its first answers are lost": func(topic string) bool {
			return topic != "answer" || answers.Add(1) > 6
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := openTrio(t, nil)
				p := q.start(q.openWithNoteFilter(keep), 2)
				q.ports.close(p.address)
				q.wantListed(p, time.Minute, true)
			})
		})
	}
}

// A process survives the death of its member, although its port refuses connections.
func TestProcessSurvivesItsOwningMember(t *testing.T) {
	for name, happen := range map[string]func(q *trio, p *process){
		"a firewall rejects": func(q *trio, p *process) { q.ports.set(p.address, refuses) },
		"a proxy stops, and it moves to another member": func(q *trio, p *process) {
			q.ports.close(p.address)
			time.Sleep(3 * time.Second)
			p.resume(q.c)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := openTrio(t, nil)
				p := q.start(q.a, 2)
				_ = q.a.Close()
				happen(q, p)
				q.wantListed(p, time.Minute, true)
			})
		})
	}
}

// A process that its master still hears from keeps its session, although its member is dead.
func TestMasterObjectsForADeadOwningMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, func(c *Config) {
			c.LastReport = func(context.Context, znode.Path, func(znode.Path) (string, string)) (time.Time, error) {
				return time.Now().Truncate(3 * time.Second), nil
			}
		})
		p := q.start(q.a, 2)
		_ = q.a.Close()
		q.ports.close(p.address)
		q.wantListed(p, time.Minute, true)
	})
}

// A machine with a process and its member loses power. The time at which the process was last heard from is
// not later than that.
func TestSilenceTogetherWithTheOwningMemberIsDated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		p, died := q.start(q.a, 2), time.Now()
		q.ports.set(p.address, silent)
		_ = q.a.Close()
		time.Sleep(20 * time.Second)
		ended, err := q.b.Expire(t.Context(), "10.0.0.2", "joe")
		if err != nil || len(ended) != 1 || ended[0].Heard.Sub(died).Abs() > 1500*time.Millisecond {
			t.Errorf("got %+v, %v, want one process that was last heard at about %v", ended, err, died)
		}
	})
}
