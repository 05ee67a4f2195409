package session_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/replica/replicatest"
	"github.com/hquorum/hquorum/internal/zkserver/session"
)

func (s *shim) info(of session.Session) (info session.Info) {
	s.Each(func(i session.Info) {
		if i.ID == of.ID {
			info = i
		}
	})
	return info
}

// departure returns why /noted is gone, nil if nobody has said so.
func departure(t *testing.T, server *memstore.Server) (d *record.Departure) {
	t.Helper()
	replicatest.Stored(t, server.Open("", nil)).View(func(v *replica.View) {
		for stay, left := range v.Departures() {
			if stay.Path == "/noted" {
				d = left
			}
		}
	})
	return d
}

// TestSilence: the longest silence of the last minutes is remembered, not that
// which goes on, and forgotten in time.
func TestSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, "here", newServer(t, memstore.Options{}).Open("", nil))
		got, _ := s.open(30 * time.Second)
		speak := func(gap time.Duration, times int) {
			for range times {
				pass(gap)
				s.Touch(got.ID)
			}
		}
		expect := func(want time.Duration) {
			t.Helper()
			if i := s.info(got); i.Silence != want {
				t.Errorf("after %v: the longest silence was %v, want %v", time.Since(epoch), i.Silence, want)
			}
		}
		expect(0)
		speak(2*time.Second, 10)
		speak(7*time.Second, 1)
		speak(2*time.Second, 10)
		expect(7 * time.Second)
		pass(9 * time.Second)
		expect(7 * time.Second) // the silence goes on
		speak(0, 1)
		expect(9 * time.Second)
		speak(2*time.Second, 120) // less than 5 minutes
		expect(9 * time.Second)
		speak(2*time.Second, 200) // it is more than 10 minutes ago
		expect(2 * time.Second)
	})
}

// epoch is when a bubble's time begins.
var epoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// TestFarewell: the end of a session tells what is known of its client.
func TestFarewell(t *testing.T) {
	for _, test := range []struct {
		expires, connected bool
		connection         record.Connection
	}{
		{true, false, record.ConnectionEnded}, {true, true, record.ConnectionOpen}, {false, false, record.ConnectionUnknown},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := newServer(t, memstore.Options{})
			s := start(t, "here", server.Open("", nil))
			got, c := s.open(minTimeout)
			if err := s.ephemeral(got, "/noted"); err != nil {
				t.Fatal(err)
			}
			pass(3 * time.Second)
			s.Touch(got.ID)
			pass(time.Second)
			s.Touch(got.ID)
			heard := time.Now()
			if !test.connected {
				s.Unbind(got.ID, c) // its address is still known
			}
			want := record.Departure{Cause: record.CauseExpired, Left: heard.Add(minTimeout).UnixMilli(), Connection: test.connection}
			if test.expires {
				pass(minTimeout + time.Second)
			} else {
				pass(time.Second)
				want.Cause, want.Left = record.CauseClosed, time.Now().UnixMilli()
				if err := s.End(t.Context(), got, func(commit.Outcome) {}); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
			}
			d := departure(t, server)
			if d == nil {
				t.Fatal("nothing is noted")
			}
			want.Czxid, want.Timeout, want.Heard, want.Silence = d.Czxid, int32(minTimeout.Milliseconds()), heard.UnixMilli(), 3000
			want.Address, want.Server = "client:1", "here"
			if *d != want {
				t.Errorf("noted %+v, want %+v", *d, want)
			}
		})
	}
}

// TestResumeRenewsArrivals: where a session goes on, its arrivals say so.
func TestResumeRenewsArrivals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newServer(t, memstore.Options{})
		a, b := start(t, "a", server.Open("", nil)), start(t, "b", server.Open("", nil))
		got, _ := a.open(minTimeout)
		if err := a.ephemeral(got, "/noted"); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if _, err := b.Resume(t.Context(), got.ID, got.Password[:], minTimeout, "client:2"); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		arrivals := 0
		replicatest.Stored(t, server.Open("", nil)).View(func(v *replica.View) {
			for _, a := range v.Arrivals() {
				arrivals++
				if a.Server != "b" || a.Address != "client:2" {
					t.Errorf("the arrival says %+v", a)
				}
			}
		})
		if arrivals != 1 {
			t.Errorf("%d arrivals", arrivals)
		}
	})
}
