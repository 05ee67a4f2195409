package commit_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// faults is a memstore hook that injects a settable fault into commits.
type faults struct {
	commit atomic.Pointer[memstore.Fault]
}

func (f *faults) hook(c memstore.Call) memstore.Fault {
	if next := f.commit.Load(); c.Method == memstore.Commit && next != nil {
		return *next
	}
	return memstore.Fault{}
}

// However the store's answer is lost, the write is performed once, and its client gets the right result.
func TestWriteIsDoneOnceHoweverTheReplyIsLost(t *testing.T) {
	for name, fault := range map[string]memstore.Fault{
		"not applied":        {Outcome: memstore.LostRequest},
		"applied":            {Outcome: memstore.LostAnswer},
		"unavailable":        {Outcome: memstore.Unavailable},
		"applied later":      {Outcome: memstore.Late, Delay: 5 * time.Millisecond},
		"applied much later": {Outcome: memstore.Late, Delay: 500 * time.Millisecond},
		"hanging":            {Before: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := memstore.NewServer(memstore.Options{})
				seed(t, server)
				f := &faults{}
				s := start(t, server.Open("", f.hook), commit.Options{Timeout: 4 * time.Second})
				ann := s.open(1)
				f.commit.Store(&fault)
				replies := []*reply{
					s.submitFor(ann, "", sequential("/a")),
					s.submitFor(ann, "", tree.Delete{Path: "/none", Version: -1}),
					s.submitFor(ann, "", sequential("/a")),
				}
				synctest.Wait()
				f.commit.Store(nil)
				pass(3 * time.Second)
				for i, want := range []error{nil, tree.ErrNoNode, nil} {
					if r := replies[i]; r.times != 1 || r.Err != nil || !errors.Is(r.Result.Err, want) {
						t.Errorf("write %d: %+v", i, r)
					}
				}
				pass(2 * time.Minute)
				if found := paths(t, server, "/"); len(found) != 3 || found["/a0000000000"] == nil ||
					found["/a0000000001"] == nil {
					t.Errorf("found %v", found)
				}
				if s.Blocked(ann.id) {
					t.Error("the session is cut")
				}
			})
		})
	}
}

// After a write gets no answer in time, the later writes of its session are rejected until the session is moved. The
// move also fences the unanswered write, which can no longer take effect.
func TestUnansweredWriteBlocksTheSession(t *testing.T) {
	for name, c := range map[string]struct {
		fault memstore.Fault
		full  bool
		want  error
		// applied says that the write is done, which is known when the session is moved.
		applied bool
	}{
		"not applied": {fault: memstore.Fault{Outcome: memstore.LostRequest}, want: store.ErrUnknown},
		"applied":     {fault: memstore.Fault{Outcome: memstore.LostAnswer}, want: store.ErrUnknown, applied: true},
		"unavailable": {fault: memstore.Fault{Outcome: memstore.Unavailable}, want: store.ErrUnknown},
		"full":        {full: true, want: store.ErrNoSpace, applied: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := memstore.NewServer(memstore.Options{})
				seed(t, server)
				f := &faults{}
				s := start(t, server.Open("", func(call memstore.Call) memstore.Fault {
					// Otherwise the watch would reveal the outcome.
					if call.Method == memstore.Emit && f.commit.Load() != nil {
						return memstore.Fault{Outcome: memstore.Unavailable}
					}
					return f.hook(call)
				}), commit.Options{MaxBatch: 1, Timeout: 4 * time.Second})
				ann, bob := s.open(1), s.open(2)
				f.commit.Store(&c.fault)
				server.SetFull(c.full)
				lost := s.submitFor(ann, "lost", create("/lost"))
				behind := s.submitFor(ann, "behind", create("/behind"))
				began := time.Now()
				<-lost.done
				if took := time.Since(began); took > 5*time.Second {
					t.Errorf("it took %v", took)
				}
				late := s.submitFor(ann, "late", create("/late"))
				f.commit.Store(nil)
				server.SetFull(false)
				other := s.submitFor(bob, "other", create("/other"))
				pass(time.Second)
				if !errors.Is(lost.Err, c.want) {
					t.Errorf("the write: %v, want %v", lost.Err, c.want)
				}
				for _, r := range []*reply{behind, late} {
					if r.Err == nil || errors.Is(r.Err, store.ErrUnknown) {
						t.Errorf("a write behind it: %+v", r)
					}
				}
				if other.Err != nil || other.Result.Err != nil {
					t.Errorf("another session's: %+v", other)
				}
				if !s.Blocked(ann.id) || s.Blocked(bob.id) {
					t.Errorf("cut: %v and %v", s.Blocked(ann.id), s.Blocked(bob.id))
				}

				ann = s.move(ann)
				if s.Blocked(ann.id) {
					t.Error("still cut after the move")
				}
				found := paths(t, server, "/")
				again := s.submitFor(ann, "again", create("/again"))
				synctest.Wait()
				if again.Err != nil || again.Result.Err != nil {
					t.Errorf("after the move: %+v", again)
				}
				pass(2 * time.Minute)
				later := paths(t, server, "/")
				for p, want := range map[znode.Path]bool{
					"/behind": false, "/late": false, "/other": true, "/again": true,
				} {
					if later[p] != nil != want {
						t.Errorf("%s exists: %v, want %v", p, !want, want)
					}
				}
				if found["/lost"] != nil != (later["/lost"] != nil) || c.applied && found["/lost"] == nil {
					t.Errorf("/lost existed when the session was moved: %v, and now: %v", found["/lost"] != nil,
						later["/lost"] != nil)
				}
				for _, r := range []*reply{lost, behind, late, other} {
					if r.times != 1 {
						t.Errorf("answered %d times: %+v", r.times, r)
					}
				}
			})
		})
	}
}

func TestWriteSurvivesAShortOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		seed(t, server)
		s := start(t, server.Open("", nil), commit.Options{})
		server.SetDown(true)
		r := s.submit("", create("/a"))
		pass(200 * time.Millisecond)
		server.SetDown(false)
		pass(time.Second)
		if r.Err != nil || r.Result.Err != nil {
			t.Errorf("%+v", r)
		}
	})
}

// A server logs writes that have waited for the whole timeout.
func TestTimedOutWritesAreLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		seed(t, server)
		f, logged := &faults{}, &bytes.Buffer{}
		s := start(t, server.Open("", f.hook), commit.Options{Timeout: 4 * time.Second, Log: zerolog.New(logged)})
		f.commit.Store(&memstore.Fault{Before: time.Hour})
		r := s.submit("", create("/a"))
		pass(5 * time.Second)
		if !errors.Is(r.Err, store.ErrUnknown) || !strings.Contains(logged.String(), `"writes":1`) {
			t.Errorf("got %+v and the log %s; want ErrUnknown and one write in the log", r, logged)
		}
	})
}

// If the store's reply to a batch that only confirms an error is lost, the batch is sent again.
func TestLostConfirmationIsAskedForAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, f := startFaulty(t)
		f.commit.Store(&memstore.Fault{Outcome: memstore.LostAnswer})
		r := s.submit("", tree.Delete{Path: "/none", Version: -1})
		synctest.Wait()
		f.commit.Store(nil)
		pass(time.Second)
		if r.Err != nil || !errors.Is(r.Result.Err, tree.ErrNoNode) {
			t.Errorf("%+v", r)
		}
	})
}

func TestOnlyATakeOverIsSentAgainSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, f := startFaulty(t)
		for i, want := range []time.Duration{500 * time.Millisecond, 2 * time.Second} {
			f.commit.Store(&memstore.Fault{Outcome: memstore.LostRequest, After: time.Minute})
			time.AfterFunc(time.Millisecond, func() { f.commit.Store(nil) })
			began := time.Now()
			s.open(znode.SessionID(i + 1))
			if got := time.Since(began); got != want {
				t.Errorf("record %d of the term was stored after %v; want %v", i+1, got, want)
			}
		}
	})
}

// A slow server gets a turn, although a faster one writes all the time.
func TestSlowWriterGetsItsTurn(t *testing.T) {
	slowWriterGetsItsTurn(t, time.Millisecond, 20*time.Millisecond, time.Second)
	slowWriterGetsItsTurn(t, 100*time.Millisecond, 300*time.Millisecond, 5*time.Second)
}

func slowWriterGetsItsTurn(t *testing.T, fastCommit, slowCommit, limit time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		seed(t, server)
		delay := func(d time.Duration) func(memstore.Call) memstore.Fault {
			return func(c memstore.Call) memstore.Fault {
				if c.Method != memstore.Commit {
					return memstore.Fault{}
				}
				return memstore.Fault{Before: d / 2, After: d / 2}
			}
		}
		fast := start(t, server.Open("", delay(fastCommit)), commit.Options{})
		slow := start(t, server.Open("", delay(slowCommit)), commit.Options{})
		ctx, cancel := context.WithCancel(t.Context())
		var writing sync.WaitGroup
		for range 10 {
			writing.Go(func() {
				for ctx.Err() == nil {
					fast.do(tree.SetData{Path: "/zookeeper/quota", Version: -1})
				}
			})
		}
		for range 20 {
			began := time.Now()
			if out := slow.do(tree.SetData{Path: "/zookeeper/quota", Version: -1}); out.Err != nil ||
				out.Result.Err != nil {
				t.Errorf("%+v", out)
			}
			if took := time.Since(began); took > limit {
				t.Errorf("a write took %v", took)
			}
		}
		cancel()
		writing.Wait()
		if slow.Stats().Conflicts == 0 {
			t.Error("nobody was in its way")
		}
		pass(time.Second)
		if left := fast.replica.Turns(""); len(left) > 0 {
			t.Errorf("turns are left: %v", left)
		}
	})
}

// The watch breaks, and the changes that it missed are compacted. A write that was committed in the meantime is
// answered once the tree is reloaded.
func TestReloadAnswersWhatWasCommitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		seed(t, server)
		var disconnected atomic.Bool
		s := start(t, server.Open("", func(c memstore.Call) memstore.Fault {
			if (c.Method == memstore.Emit || c.Method == memstore.Load) && disconnected.Load() {
				return memstore.Fault{Outcome: memstore.Unavailable}
			}
			return memstore.Fault{}
		}), commit.Options{})
		other := start(t, server.Open("", nil), commit.Options{})
		disconnected.Store(true)
		if out := other.do(create("/zookeeper/b")); out.Err != nil {
			t.Fatal(out.Err)
		}
		r := s.submit("a", create("/a")) // which is ordered after it
		pass(time.Second)
		select {
		case <-r.done:
			t.Fatalf("answered before the replica knows what came before: %+v", r)
		default:
		}
		server.Compact(server.Revision())
		disconnected.Store(false)
		pass(time.Second)
		if r.times != 1 || r.Err != nil || r.Result.Err != nil {
			t.Errorf("%+v", r)
		}
	})
}

func TestCloseEndsEveryWriteOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		seed(t, server)
		f := &faults{}
		f.commit.Store(&memstore.Fault{Before: time.Hour})
		s := start(t, server.Open("", f.hook), commit.Options{Timeout: time.Minute})
		replies := []*reply{s.submit("", create("/first"))}
		synctest.Wait()
		for i := range commit.QueueSize {
			replies = append(replies, s.submit("", create(znode.Path(fmt.Sprintf("/a%d", i)))))
		}
		blocked, ended := make(chan error, 1), make(chan error, 1)
		go func() { blocked <- s.Submit(context.Background(), &commit.Write{}) }()
		ctx, cancel := context.WithCancel(context.Background())
		go func() { ended <- s.Submit(ctx, &commit.Write{}) }()
		synctest.Wait()
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("Submit whose context ended: %v", err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		if err := <-blocked; !errors.Is(err, commit.ErrClosed) {
			t.Errorf("Submit to a full queue: %v", err)
		}
		if err := s.Submit(context.Background(), &commit.Write{}); !errors.Is(err, commit.ErrClosed) {
			t.Errorf("Submit after Close: %v", err)
		}
		for i, r := range replies {
			want := commit.ErrClosed
			if i == 0 {
				want = store.ErrUnknown
			}
			if r.times != 1 || !errors.Is(r.Err, want) {
				t.Fatalf("write %d: %+v, want %v once", i, r, want)
			}
		}
	})
}

func TestDoGivesUpWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		seed(t, server)
		f := &faults{}
		f.commit.Store(&memstore.Fault{Before: time.Second})
		s := start(t, server.Open("", f.hook), commit.Options{})
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if out := s.Do(ctx, session{}.request(create("/a"))); !errors.Is(out.Err, store.ErrUnknown) {
			t.Errorf("%+v", out)
		}
	})
}

// Each attempt takes less than the timeout, but both together take longer.
func TestWriteOutlastsAChangeOfWriterOnASlowStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		seed(t, server)
		f := &faults{}
		f.commit.Store(&memstore.Fault{Before: 6 * time.Second})
		slow := start(t, server.Open("", f.hook), commit.Options{})
		other := start(t, server.Open("", nil), commit.Options{})
		r := slow.submit("", create("/a"))
		synctest.Wait()
		other.do(create("/b"))
		<-r.done
		if conflicts := slow.Stats().Conflicts; r.Err != nil || r.Result.Err != nil || conflicts != 1 {
			t.Errorf("got %v and %v after %d conflicts, want success after one", r.Err, r.Result.Err, conflicts)
		}
	})
}

// startFaulty starts a server on a store of its own, and returns that store's faults.
func startFaulty(t *testing.T) (*shim, *faults) {
	t.Helper()
	server, f := memstore.NewServer(memstore.Options{}), &faults{}
	seed(t, server)
	return start(t, server.Open("", f.hook), commit.Options{}), f
}
