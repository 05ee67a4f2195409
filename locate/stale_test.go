package locate

import (
	"bytes"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/poll"
)

// aging is a Locator that knows all of t1, with a clock that only the test moves.
type aging struct {
	*Locator
	t       *testing.T
	seconds atomic.Int64
	away    atomic.Bool
}

var readAt = time.Unix(1000, 0)

func newAging(t *testing.T, s *stage, ttl time.Duration) *aging {
	a := &aging{t: t}
	a.Locator = s.locator(Options{
		TTL: ttl, Timeout: time.Hour, RPC: hbaserpc.Options{CallTimeout: time.Hour},
		Now: func() time.Time { return readAt.Add(time.Duration(a.seconds.Load()) * time.Second) },
		Away: func() error {
			if a.away.Load() {
				return errAway
			}
			return nil
		},
	})
	if _, err := a.Regions(t.Context(), t1); err != nil {
		t.Fatal(err)
	}
	return a
}

func (a *aging) wantStale(row string, server payload.ServerName, liveness Liveness) {
	a.t.Helper()
	at, err := a.Locate(a.t.Context(), t1, []byte(row))
	if err != nil || !at.Stale || at.Server != server || at.Liveness != liveness || !at.Read.Equal(readAt) {
		a.t.Errorf("Locate(%q) = %+v, %v; want a stale place on %v, %v, of %v", row, at, err, server, liveness, readAt)
	}
}

func TestLastKnownPlace(t *testing.T) {
	opening := func(*hbaserpc.ScanRequest) error { return &hbaserpc.RemoteError{Class: hbaserpc.RegionOpening} }
	for name, test := range map[string]struct {
		trouble  func(*stage, *aging)
		liveness Liveness
		strict   error
	}{
		"the quorum is away, and meta has moved": {
			func(s *stage, a *aging) { a.away.Store(true); s.PlaceMeta(rs1) }, Unknown, ErrQuorum,
		},
		"meta is gone":       {func(s *stage, _ *aging) { s.leave(s.Meta) }, Live, ErrMeta},
		"meta is unassigned": {func(s *stage, _ *aging) { s.Delete("/hbase/meta-region-server") }, Live, ErrMeta},
		"meta is opening":    {func(s *stage, _ *aging) { s.Before(opening) }, Live, ErrMeta},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := small(t)
			a, keepsNothing := newAging(t, s, 0), newAging(t, s, -1)
			test.trouble(s, a)
			test.trouble(s, keepsNothing)
			a.seconds.Add(3600)
			a.wantStale("a", rs1, test.liveness)
			_, fresh := a.Fresh(t.Context(), t1, []byte("a"))
			_, regions := a.Regions(t.Context(), t1)
			_, unknown := a.Locate(t.Context(), t2, nil)
			_, unkept := keepsNothing.Locate(t.Context(), t1, []byte("a"))
			s.leave(rs2)
			poll.Until(t, time.Minute, "the locator knows", func() bool { return a.cache.lives(rs2) == Gone })
			_, gone := a.Locate(t.Context(), t1, []byte("h"))
			for what, err := range map[string]error{
				"Fresh": fresh, "Regions": regions, "an unknown row": unknown, "no cache": unkept,
				"a dead server": gone,
			} {
				if !errors.Is(err, test.strict) {
					t.Errorf("%s: got %v; want %v", what, err, test.strict)
				}
			}
			a.wantStale("a", rs1, test.liveness)
		})
	}
}

func TestHungMetaIsAskedOnceASecond(t *testing.T) {
	s, _ := small(t)
	a := newAging(t, s, 0)
	a.patience = time.Millisecond
	hold := make(chan struct{})
	s.Before(func(*hbaserpc.ScanRequest) error { <-hold; return nil })
	a.seconds.Add(60)
	for want := range uint64(3) {
		a.seconds.Add(1)
		a.wantStale("a", rs1, Live)
		a.wantStale("h", rs2, Live)
		if got := a.Stats().Misses; got != want+1 {
			t.Errorf("got %d look-ups that waited; want %d", got, want+1)
		}
	}
	s.set(fakehbase.Region{Table: t1, ID: 7, Server: rs2})
	close(hold)
	poll.Until(t, time.Minute, "the late answer to be used", func() bool {
		at, err := a.Locate(t.Context(), t1, []byte("a"))
		return err == nil && !at.Stale && at.Server == rs2
	})
}

func TestMetaThatHasMovedIsAskedAgain(t *testing.T) {
	s, _ := small(t)
	a := newAging(t, s, time.Hour)
	other := s.RegionServer(t)
	s.join(other)
	s.meta(other)
	poll.Until(t, time.Minute, "an answer from the new server", func() bool {
		at, err := a.Locate(t.Context(), t1, nil)
		return err == nil && at.Source == other && !at.Stale
	})
}

func TestRefutedPlaceIsNotGivenAgain(t *testing.T) {
	for name, regions := range map[string][]fakehbase.Region{
		"dropped":          nil,
		"a hole":           usual()[:2],
		"damaged":          {{Table: t1, ID: 1, Broken: true}},
		"closed":           {{Table: t1, ID: 1, Server: rs2, State: "CLOSED"}},
		"on a dead server": {{Table: t1, ID: 1, Server: payload.ServerName{Host: "gone", Port: 1, StartCode: 1}}},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := small(t)
			a := newAging(t, s, 0)
			s.set(regions...)
			a.seconds.Add(60)
			if at, err := a.Locate(t.Context(), t1, []byte("h")); err == nil && at.Err() == nil {
				t.Errorf("Locate() = %+v; want an error, or a region that is not served", at)
			}
			a.away.Store(true)
			s.PlaceMeta(rs1)
			if at, err := a.Locate(t.Context(), t1, []byte("h")); !errors.Is(err, ErrQuorum) {
				t.Errorf("Locate() without a quorum and meta = %+v, %v; want ErrQuorum", at, err)
			}
		})
	}
}

// A quorum with copies for clients reports no server's death, so its places are only a fallback.
func TestLastKnownPlaceInClientCopy(t *testing.T) {
	s, meta := small(t)
	s.begin()
	s.meta(meta)
	s.Write("/hbase/master", payload.Master{Server: s.Master}, 0)
	a := newAging(t, s, time.Hour)
	if at, err := a.Locate(t.Context(), t1, nil); err != nil || at.Cached {
		t.Errorf("Locate() = %+v, %v; want an answer from hbase:meta", at, err)
	}
	s.Before(func(*hbaserpc.ScanRequest) error { return &hbaserpc.RemoteError{Class: hbaserpc.RegionOpening} })
	a.wantStale("a", rs1, Unknown)
}

func TestTableInQualifier(t *testing.T) {
	s, _ := small(t)
	l := s.locator(Options{})
	for text, want := range map[string]payload.TableName{"ns:t2": t2, "default:t1": t1, "hbase:meta": MetaTable} {
		table := payload.TableName{Qualifier: text}
		at, err := l.Locate(t.Context(), table, nil)
		fresh, freshErr := l.Fresh(t.Context(), table, nil)
		all, allErr := l.Regions(t.Context(), table)
		if err := errors.Join(err, freshErr, allErr); err != nil {
			t.Fatal(err)
		}
		if at.Table != want || fresh.Table != want || all[0].Table != want {
			t.Errorf("%s: got %v, %v and %v; want %v", text, at.Table, fresh.Table, all[0].Table, want)
		}
	}
	for _, table := range []payload.TableName{
		{}, {Qualifier: ":t1"}, {Qualifier: "t1,"}, {Namespace: "default", Qualifier: "ns:t2"},
	} {
		_, err := l.Locate(t.Context(), table, nil)
		_, allErr := l.Regions(t.Context(), table)
		if !errors.Is(err, ErrTableName) || !errors.Is(allErr, ErrTableName) {
			t.Errorf("%#v: got %v and %v; want ErrTableName", table, err, allErr)
		}
	}
}

func TestLongestRow(t *testing.T) {
	s, _ := small(t)
	l, row := s.locator(Options{}), bytes.Repeat([]byte("h"), maxRowLength)
	if got, want := text(l.Locate(t.Context(), t1, row)), "[g,p,q) b,16020,2 live "; got != want {
		t.Errorf("Locate() = %s; want %s", got, want)
	}
	if part, _, err := l.Part(t.Context(), t1, row, 5); err != nil || len(part) != 1 || string(part[0].Start) != "p,q" {
		t.Errorf("Part() = %+v, %v; want the last region", part, err)
	}
}

func TestOneWayToTheQuorum(t *testing.T) {
	s, _ := small(t)
	servers := []string{"127.0.0.1:1"}
	for _, o := range []Options{{Servers: servers, Model: s.model}, {Servers: servers, Source: s.Quorum}} {
		if _, err := New(o); err == nil {
			t.Errorf("New(%+v) succeeded; want an error", o)
		}
	}
}
