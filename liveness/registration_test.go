package liveness

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// next waits for a change of phase. Who is lost may be suspect for a moment before.
func next(t *testing.T, r *Registration, want Phase) State {
	t.Helper()
	s, ok := <-r.Changes()
	if want == Lost && s.Phase == Suspect {
		s, ok = <-r.Changes()
	}
	if !ok || s.Phase != want {
		t.Fatalf("turned %+v, want %s", s, want)
	}
	return s
}

func TestRegister(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, _ := join(t, srv)
		defer c.Close()
		other, _ := join(t, srv)
		defer other.Close()

		me := server("a", 100)
		info := payload.RegionServerInfo{InfoPort: 16030, Version: &payload.VersionInfo{
			Version: "2.6.4", URL: "git://x", Revision: "r", User: "u", Date: "today", Checksum: "c", Major: 2, Minor: 6,
		}}
		r, err := Register(t.Context(), c, Options{Server: me, Info: info})
		if err != nil {
			t.Fatal(err)
		}
		data, stat, err := other.Get(t.Context(), "/hbase/rs/a,16020,100")
		if err != nil || stat.EphemeralOwner != c.ID() || stat.Czxid != r.Czxid() || r.Path() != "/hbase/rs/a,16020,100" {
			t.Fatal(stat, err)
		}
		frame, err := payload.Open(data)
		if err != nil || !frame.Framed || frame.Writer != "regionserver:16020" {
			t.Error(frame, err)
		}
		got, _, err := payload.DecodeRegionServerInfo(frame.Body)
		if err != nil || got.InfoPort != 16030 || got.Version == nil || got.Version.Version != "2.6.4" {
			t.Error(got, err)
		}
		if parent, _, err := other.Get(t.Context(), "/hbase/rs"); err != nil || parent == nil || len(parent) != 0 {
			t.Errorf("rs holds %v, %v: HBase's directories hold empty data", parent, err)
		}

		if _, err := Register(t.Context(), other, Options{Server: me}); !errors.Is(err, ErrRegistered) {
			t.Errorf("registered twice: %v", err)
		}
		if _, err := Register(t.Context(), other, Options{Server: payload.ServerName{Host: "no,host"}}); !errors.Is(err, payload.ErrServerName) {
			t.Error(err)
		}

		time.Sleep(10 * timeout) // heard from all the while
		if s := r.State(); s.Phase != Connected || r.Left() <= timeout/2 {
			t.Errorf("%+v, left %v", s, r.Left())
		}
		closing(t, r)
		if s := next(t, r, Lost); s.Reason != Withdrawn {
			t.Error(s)
		}
		if _, _, err := other.Get(t.Context(), r.Path()); !errors.Is(err, zk.ErrNoNode) {
			t.Error(err)
		}
		closing(t, r) // twice does no harm
		register(t, other, me)
	})
}

// TestComesBack: suspect while the connection is cut, connected when it is not.
func TestComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, l := join(t, srv)
		defer c.Close()
		r := register(t, c, server("a", 100))
		defer closing(t, r)
		time.Sleep(time.Minute)

		l.cut()
		cut := time.Now()
		s := next(t, r, Suspect)
		if !time.Now().Equal(cut) {
			t.Errorf("told %v later", time.Since(cut))
		}
		// Heard last a look ago at most.
		if left := s.Left(); left > timeout-timeout/10 ||
			left < timeout-timeout/10-timeout/zkclient.ReadsPerTimeout || s.Err == nil {
			t.Errorf("%+v, left %v", s, left)
		}
		time.Sleep(timeout / 2)
		l.mend()
		back := next(t, r, Connected)
		if back.Left() < timeout*3/4 || r.Left() != back.Left() || back.Err != nil {
			t.Errorf("%+v, left %v", back, back.Left())
		}
		time.Sleep(10 * timeout)
		if s := r.State(); s.Phase != Connected {
			t.Error(s)
		}
	})
}

// TestShortBreak: connected as soon as the connection is back, and not at the next look.
func TestShortBreak(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, l := join(t, srv)
		defer c.Close()
		r := register(t, c, server("a", 100))
		defer closing(t, r)
		time.Sleep(time.Minute + timeout/zkclient.ReadsPerTimeout/2) // between two looks
		l.cut()
		next(t, r, Suspect)
		l.mend()
		for up, turned := c.Connected(); !up; up, turned = c.Connected() {
			<-turned
		}
		back := time.Now()
		next(t, r, Connected)
		if took := time.Since(back); took > 0 {
			t.Errorf("told %v later", took)
		}
	})
}

// TestDeadline: lost before the session expires, with the margin left, for good.
func TestDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		witness, _ := join(t, srv)
		defer witness.Close()
		c, l := join(t, srv)
		defer c.Close()
		r := register(t, c, server("a", 100))
		time.Sleep(time.Minute)

		l.cut()
		suspect := next(t, r, Suspect)
		<-r.Lost()
		if time.Now().Before(suspect.Deadline) || time.Since(suspect.Deadline) > time.Millisecond {
			t.Errorf("lost %v after the deadline", time.Since(suspect.Deadline))
		}
		lost := next(t, r, Lost)
		if _, open := <-r.Changes(); open {
			t.Error("changes after lost")
		}
		margin := (&Options{}).margin(timeout)
		if lost.Reason != InDoubt || lost.Left() != margin || r.Left() != 0 {
			t.Errorf("%+v, left %v", lost, lost.Left())
		}
		// Nobody else sees it go before that.
		time.Sleep(margin - time.Millisecond)
		if _, _, err := witness.Get(t.Context(), r.Path()); err != nil {
			t.Errorf("others saw it go before the deadline: %v", err)
		}
		l.mend()
		time.Sleep(timeout)
		if s := r.State(); s != lost {
			t.Errorf("came back: %+v", s)
		}
		closing(t, r)
		if _, _, err := witness.Get(t.Context(), r.Path()); !errors.Is(err, zk.ErrNoNode) {
			t.Error(err)
		}
	})
}

// TestSilence: the connection stands, and nobody answers.
func TestSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, _ := join(t, srv)
		defer c.Close()
		f := &frozen{Client: c}
		r := register(t, f, server("a", 100))
		time.Sleep(time.Minute + time.Millisecond)
		heard := time.Now().Add(-time.Millisecond)
		f.is.Store(true)
		s := next(t, r, Suspect)
		if silent := time.Since(heard); silent != timeout/doubts || !errors.Is(s.Err, errUnanswered) {
			t.Errorf("%+v after %v", s, silent)
		}
		s = next(t, r, Lost)
		if silent := time.Since(heard); silent != timeout-(&Options{}).margin(timeout) || s.Reason != InDoubt {
			t.Errorf("%+v after %v", s, silent)
		}
		closing(t, r)
	})
}

// frozen is a client that is answered no more.
type frozen struct {
	Client
	is atomic.Bool
}

func (f *frozen) Sync(ctx context.Context, path string) error {
	if f.is.Load() {
		<-ctx.Done()
		return ctx.Err()
	}
	return f.Client.Sync(ctx, path)
}

// TestTooLate: an answer that a process finds when it wakes up behind its deadline
// does not bring it back, however young, since it may have been looked at meanwhile.
func TestTooLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, _ := join(t, srv)
		defer c.Close()
		r := &Registration{client: c, lost: make(chan struct{}), changes: make(chan State, 1), state: State{Phase: Connected}}
		r.prove(time.Now())
		time.Sleep(2 * timeout)
		r.confirm(time.Now())
		if s := r.State(); s.Reason != InDoubt || s.Left() != 0 {
			t.Errorf("%+v", s)
		}
	})
}

// TestExpired: the quorum ends the session of a client that it does not hear; here
// before its deadline, since the server that kept it cannot be asked.
func TestExpired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		w := watchServer(t, srv)
		defer w.Close()
		synctest.Wait() // it sees the tree before anybody is there
		c, l := join(t, srv)
		defer c.Close()
		late := &patient{Client: c}
		r := register(t, late, server("a", 100))
		time.Sleep(time.Minute)
		l.cut()
		next(t, r, Suspect)
		time.Sleep(2 * timeout)
		l.mend()
		lost := next(t, r, Lost)
		if lost.Reason != Expired || lost.Left() != 0 || lost.Err == nil {
			t.Errorf("%+v", lost)
		}
		why, err := r.Explain(t.Context(), w.Model())
		if err != nil || why.Cause != hbasemodel.CauseExpired || why.TimeoutMs != timeout.Milliseconds() {
			t.Errorf("%+v, %v", why, err)
		}
		time.Sleep(time.Minute)
		if events := told(t, w, time.Minute); len(events) != 2 { // online, offline: it never registers again
			t.Errorf("%v", events)
		}
		closing(t, r)
	})
}

// patient believes in a longer timeout than was granted.
type patient struct{ Client }

func (p *patient) Timeout() time.Duration { return 10 * timeout }

// TestDeletedByAnother is told at once, and by whom.
func TestDeletedByAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		w := watchServer(t, srv)
		defer w.Close()
		c, _ := join(t, srv)
		defer c.Close()
		other, _ := join(t, srv)
		defer other.Close()
		r := register(t, c, server("a", 100))
		defer closing(t, r)
		time.Sleep(time.Second)
		deleted := time.Now()
		if err := other.Delete(t.Context(), r.Path(), -1); err != nil {
			t.Fatal(err)
		}
		lost := next(t, r, Lost)
		if lost.Reason != Deleted || lost.Left() != 0 || !time.Now().Equal(deleted) {
			t.Errorf("%+v, %v later", lost, time.Since(deleted))
		}
		why, err := r.Explain(t.Context(), w.Model())
		if err != nil || why.Cause != hbasemodel.CauseDeleted || why.By != hbasemodel.SessionID(other.ID()) {
			t.Errorf("%+v, %v", why, err)
		}
	})
}

// TestCloseWhileAway: it waits for the quorum to come back, but not for ever, and hardly
// where that has been away for long.
func TestCloseWhileAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		for _, test := range []struct {
			before, after time.Duration // Close
			most          time.Duration
			clean         bool
		}{
			{0, timeout / 4, timeout / 2, true},
			{0, time.Hour, timeout / 2, false},
			{timeout / 2, time.Second / 2, 1500 * time.Millisecond, true},
			{timeout / 2, time.Hour, 1500 * time.Millisecond, false},
		} {
			c, l := join(t, srv)
			r := register(t, c, server("a", 100))
			l.cut()
			time.Sleep(test.before)
			time.AfterFunc(test.after, l.mend)
			began := time.Now()
			err := r.Close(context.Background())
			if took := time.Since(began); took > test.most || (err == nil) != test.clean {
				t.Errorf("%+v: %v after %v", test, err, took)
			}
			c.Close()
			time.Sleep(timeout) // its znode goes with the session
		}
	})
}

// TestMadeAnew by another is as good as deleted; the other's znode is left alone.
func TestMadeAnew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, l := join(t, srv)
		defer c.Close()
		other, _ := join(t, srv)
		defer other.Close()
		r := register(t, c, server("a", 100))
		l.cut()
		next(t, r, Suspect)
		if err := other.Delete(t.Context(), r.Path(), -1); err != nil {
			t.Fatal(err)
		}
		if _, err := other.Create(t.Context(), r.Path(), nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
		l.mend()
		if s := next(t, r, Lost); s.Reason != Deleted {
			t.Error(s)
		}
		closing(t, r)
		if _, _, err := other.Get(t.Context(), r.Path()); err != nil {
			t.Error(err)
		}
	})
}

// TestDataChanged by another is no loss, and the watch goes on.
func TestDataChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, _ := join(t, srv)
		defer c.Close()
		other, _ := join(t, srv)
		defer other.Close()
		r := register(t, c, server("a", 100))
		defer closing(t, r)
		for range 3 {
			if _, err := other.Set(t.Context(), r.Path(), []byte("x"), -1); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		if s := r.State(); s.Phase != Connected {
			t.Error(s)
		}
		deleted := time.Now()
		if err := other.Delete(t.Context(), r.Path(), -1); err != nil {
			t.Fatal(err)
		}
		if s := next(t, r, Lost); s.Reason != Deleted || !time.Now().Equal(deleted) {
			t.Error(s)
		}
	})
}

// deposing is a client whose znodes somebody deletes as soon as they are made.
type deposing struct {
	Client
	others Client
}

func (d *deposing) Create(ctx context.Context, path string, data []byte, flags int32, acl []zk.ACL) (string, error) {
	made, err := d.Client.Create(ctx, path, data, flags, acl)
	if err == nil && flags == zk.FlagEphemeral {
		err = d.others.Delete(ctx, path, -1)
	}
	return made, err
}

// TestDeletedAtOnce: the master has seen it go, and takes this start code for dead.
func TestDeletedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, _ := join(t, srv)
		defer c.Close()
		others, _ := join(t, srv)
		defer others.Close()
		r := register(t, &deposing{c, others}, server("a", 100))
		if s := r.State(); s.Phase != Lost || s.Reason != Deleted || s.Left() != 0 {
			t.Errorf("%+v", s)
		}
		closing(t, r)
		if _, _, err := others.Get(t.Context(), r.Path()); !errors.Is(err, zk.ErrNoNode) {
			t.Error(err)
		}
	})
}

func TestClientClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, _ := join(t, srv)
		r := register(t, c, server("a", 100))
		c.Close()
		if s := next(t, r, Lost); s.Reason != ClientClosed {
			t.Error(s)
		}
		closing(t, r)
	})
}

// TestRegisterGivesUp with its context.
func TestRegisterGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := serve(t, "here", memstore.New())
		defer srv.Close()
		c, l := join(t, srv)
		defer c.Close()
		l.cut()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		if _, err := Register(ctx, c, Options{Server: server("a", 100)}); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
		l.mend()
		closing(t, register(t, c, server("a", 100)))
	})
}
