package locate

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

func TestLocate(t *testing.T) {
	s, meta := small(t)
	l := s.locator(Options{})
	const (
		first  = "[,g) a,16020,1 live OPEN"
		middle = "[g,p,q) b,16020,2 live "
		last   = "[p,q,) a,16020,1 live OPEN"
	)
	for _, row := range []struct{ key, want string }{
		{"", first}, {"fzz", first + " cached"}, {"g", middle}, {"p,pzzz", middle + " cached"},
		{"p,q", last}, {"\xff\xff", last + " cached"}, {"a", first + " cached"},
	} {
		if got := text(l.Locate(t.Context(), t1, []byte(row.key))); got != row.want {
			t.Errorf("%q: %s, want %s", row.key, got, row.want)
		}
	}
	if got := text(l.Locate(t.Context(), t2, []byte("x"))); got != "[,) b,16020,2 live OPEN" {
		t.Error(got)
	}
	at, err := l.Locate(t.Context(), payload.TableName{Qualifier: "t1"}, nil)
	if err != nil || at.Table != t1 || at.Encoded != strings.Repeat("0", 31)+"1" || string(at.Name) != "t1,,1."+at.Encoded+"." || at.ID != 1 || at.Err() != nil {
		t.Errorf("%+v %v", at, err)
	}
	if got, want := text(l.Locate(t.Context(), MetaTable, []byte("x"))), "[,) "+meta.String()+" live OPEN"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got, want := l.Stats(), (Stats{Hits: 5, Misses: 4, Regions: 4}); got != want || s.asked() != 4 {
		t.Errorf("%+v after %d questions, want %+v", got, s.asked(), want)
	}
}

// TestWhatIsForgotten: what speaks against a location takes it out of the cache.
func TestWhatIsForgotten(t *testing.T) {
	for name, row := range map[string]struct {
		happens func(s *stage, l *Locator)
		left    int // regions of the four
	}{
		"nothing":              {func(*stage, *Locator) {}, 4},
		"a region server gone": {func(s *stage, _ *Locator) { s.leave(rs1) }, 2},
		"both gone":            {func(s *stage, _ *Locator) { s.leave(rs1); s.leave(rs2) }, 0},
		"meta moved":           {func(s *stage, _ *Locator) { s.meta(rs1) }, 4},
		"a table disabled":     {func(s *stage, _ *Locator) { s.Write("/hbase/table/t1", payload.Table{State: 1}, 0) }, 1},
		"another table":        {func(s *stage, _ *Locator) { s.Write("/hbase/table/t3", payload.Table{State: 1}, 0) }, 4},
		"another cluster":      {func(s *stage, _ *Locator) { s.Write("/hbase/hbaseid", payload.ClusterID{ID: "y"}, 0) }, 0},
		"the quorum came back": {func(s *stage, _ *Locator) { s.begin() }, 0}, // without its servers
		"a table forgotten":    {func(_ *stage, l *Locator) { l.Forget(payload.TableName{Qualifier: "t1"}) }, 1},
		"all forgotten":        {func(_ *stage, l *Locator) { l.Forget(payload.TableName{}) }, 0},
		"a replica of it moved": {func(s *stage, _ *Locator) {
			s.Write("/hbase/meta-region-server-1", payload.MetaRegionServer{Server: rs1, State: payload.RegionOpen}, 0)
		}, 4},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := small(t)
			l := s.locator(Options{})
			for _, table := range []payload.TableName{t1, t2} {
				if _, err := l.Regions(t.Context(), table); err != nil {
					t.Fatal(err)
				}
			}
			row.happens(s, l)
			// A server that joins last is told last.
			end := payload.ServerName{Host: "end", Port: 1, StartCode: 1}
			s.join(end)
			poll.Until(t, time.Minute, "the events are heard", func() bool { return l.cache.lives(end) == Live })
			poll.Until(t, time.Minute, "what is left", func() bool { return l.Stats().Regions == row.left })
		})
	}
}

func TestTTLAndFresh(t *testing.T) {
	s, _ := small(t)
	now := time.Unix(1000, 0)
	l := s.locator(Options{TTL: time.Minute, Now: func() time.Time { return now }})
	same := func(want string, f func(context.Context, payload.TableName, []byte) (Location, error)) {
		t.Helper()
		if got := text(f(t.Context(), t1, []byte("h"))); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	same("[g,p,q) b,16020,2 live ", l.Locate)
	moved := usual()
	moved[2] = fakehbase.Region{Table: t1, Start: "g", End: "k", ID: 4, Server: rs1, State: "OPEN"}
	s.set(slices.Insert(moved, 3,
		fakehbase.Region{Table: t1, Start: "k", End: "p,q", ID: 5, Server: rs2, State: "OPEN"})...)
	now = now.Add(time.Minute - 1)
	same("[g,p,q) b,16020,2 live  cached", l.Locate)
	now = now.Add(1)
	same("[g,k) a,16020,1 live OPEN", l.Locate)
	same("[g,k) a,16020,1 live OPEN cached", l.Locate)
	same("[g,k) a,16020,1 live OPEN", l.Fresh)
	if got := text(l.Locate(t.Context(), t1, []byte("k"))); got != "[k,p,q) b,16020,2 live OPEN" {
		t.Error(got)
	}
}

// TestFreshAlone: who wants to know a region anew is not answered by a question of before,
// and costs nobody what is known of the others.
func TestFreshAlone(t *testing.T) {
	s, _ := small(t)
	l := s.locator(Options{})
	if _, err := l.Regions(t.Context(), t1); err != nil {
		t.Fatal(err)
	}
	l.cache.forgetRow(t1, []byte("h"))
	asked, goOn := make(chan struct{}), make(chan struct{})
	s.Before(func(*hbaserpc.ScanRequest) error {
		s.Before(nil)
		close(asked)
		<-goOn
		return nil
	})
	early := make(chan error, 1)
	go func() { _, err := l.Locate(t.Context(), t1, []byte("h")); early <- err }()
	<-asked
	before := s.asked()
	if got := text(l.Fresh(t.Context(), t1, []byte("h"))); got != "[g,p,q) b,16020,2 live " || s.asked() != before+1 {
		t.Errorf("%s after %d questions", got, s.asked()-before)
	}
	close(goOn)
	if err := <-early; err != nil {
		t.Error(err)
	}
	for _, row := range []string{"a", "h", "z"} {
		if at, err := l.Locate(t.Context(), t1, []byte(row)); err != nil || !at.Cached {
			t.Errorf("%q is not known any more: %v", row, err)
		}
	}
}

// TestNotKept: what is not open on a live server is told, and asked anew each time.
func TestNotKept(t *testing.T) {
	s, _ := small(t)
	gone := payload.ServerName{Host: "gone", Port: 1, StartCode: 1}
	s.set(
		fakehbase.Region{Table: t1, End: "g", ID: 1, Server: gone, State: "OPEN"},
		fakehbase.Region{Table: t1, Start: "g", End: "m", ID: 2, State: "OPENING"},
		fakehbase.Region{Table: t1, Start: "m", End: "t", ID: 3, Server: rs1, State: "CLOSED"},
		fakehbase.Region{Table: t1, Start: "t", ID: 4, State: "OPEN"},
	)
	l := s.locator(Options{})
	for range 2 {
		for key, want := range map[string]string{
			"a": "the region is not served: " + strings.Repeat("0", 31) + "1 was on gone,1,1, which is gone",
			"g": "the region is not served: " + strings.Repeat("0", 31) + "2 is opening",
			"m": "the region is not served: " + strings.Repeat("0", 31) + "3 is closed",
			"t": "the region is not served: " + strings.Repeat("0", 31) + "4 has no server",
		} {
			at, err := l.Locate(t.Context(), t1, []byte(key))
			if err != nil {
				t.Fatal(err)
			}
			if err := at.Err(); !errors.Is(err, ErrServer) || err.Error() != want || at.Cached {
				t.Errorf("%q: %v", key, err)
			}
		}
	}
	if s.asked() != 8 {
		t.Errorf("%d questions", s.asked())
	}
}

func TestRegions(t *testing.T) {
	s, _ := small(t)
	s.Page(2)
	rows := usual()
	s.set(slices.Insert(rows, 1,
		fakehbase.Region{Table: t1, End: "p,q", ID: 0, Server: rs1, State: "SPLIT", Split: true})...)
	l := s.locator(Options{MaxRegions: 3})
	all, err := l.Regions(t.Context(), payload.TableName{Qualifier: "t1"})
	if err != nil || len(all) != 3 || string(all[1].Start) != "g" || all[1].Liveness != Live || s.asked() != 2 {
		t.Fatalf("%+v %v after %d questions", all, err, s.asked())
	}
	if at, err := l.Locate(t.Context(), t1, []byte("z")); err != nil || !at.Cached {
		t.Errorf("%+v %v", at, err)
	}
	if all, err = l.Regions(t.Context(), MetaTable); err != nil || len(all) != 1 {
		t.Errorf("%+v %v", all, err)
	}
	if _, err = l.Regions(t.Context(), payload.TableName{Qualifier: "nope"}); !errors.Is(err, ErrNoTable) || err.Error() != "locate nope: no such table" {
		t.Error(err)
	}
	s.set(rows[1], rows[1], rows[1], rows[1])
	if _, err = l.Regions(t.Context(), t1); !errors.Is(err, ErrTooMany) {
		t.Error(err)
	}
}

// TestOneQuestion: many who look for the same row ask once.
func TestOneQuestion(t *testing.T) {
	s, _ := small(t)
	l := s.locator(Options{})
	hold := make(chan struct{})
	s.Before(func(*hbaserpc.ScanRequest) error { <-hold; return nil })
	var group sync.WaitGroup
	for range 20 {
		group.Go(func() {
			if got := text(l.Locate(t.Context(), t2, []byte("x"))); got != "[,) b,16020,2 live OPEN" {
				t.Error(got)
			}
		})
	}
	ctx, cancel := context.WithCancel(t.Context())
	group.Go(func() {
		if _, err := l.Locate(ctx, t2, []byte("x")); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	poll.Until(t, time.Minute, "all wait", func() bool { return l.Stats().Misses == 21 })
	cancel() // one who gives up takes nobody along
	close(hold)
	group.Wait()
	if s.asked() != 1 {
		t.Errorf("%d questions", s.asked())
	}
}

// TestAnswersOfAnotherTime: what was asked before a server went is not kept.
func TestAnswersOfAnotherTime(t *testing.T) {
	s, _ := small(t)
	l := s.locator(Options{})
	s.Before(func(*hbaserpc.ScanRequest) error {
		s.leave(rs1)
		poll.Until(t, time.Minute, "the locator knows", func() bool { return l.cache.lives(rs1) == Gone })
		return nil
	})
	if got := text(l.Locate(t.Context(), t2, []byte("x"))); got != "[,) b,16020,2 live OPEN" || l.Stats().Regions != 0 {
		t.Errorf("%s, %+v", got, l.Stats())
	}
}

func TestClose(t *testing.T) {
	s, _ := small(t)
	l := s.locator(Options{})
	asked, hold := make(chan struct{}), make(chan struct{})
	s.Before(func(*hbaserpc.ScanRequest) error { close(asked); <-hold; return nil })
	defer close(hold)
	answered := make(chan error, 1)
	go func() { _, err := l.Locate(t.Context(), t1, nil); answered <- err }()
	<-asked
	l.Close()
	if err := <-answered; !errors.Is(err, ErrClosed) {
		t.Error(err)
	}
	if _, err := l.Locate(t.Context(), t1, nil); !errors.Is(err, ErrClosed) {
		t.Error(err)
	}
	if _, err := l.Regions(t.Context(), t1); !errors.Is(err, ErrClosed) {
		t.Error(err)
	}
	if _, err := New(Options{}); err == nil {
		t.Error("neither model nor source")
	}
}

// source is a quorum where each attempt to follow it waits for a word.
type source struct {
	*sourcetest.Quorum
	word chan struct{}
}

func (q source) Follow(ctx context.Context, sink hbasemodel.Sink) error {
	select {
	case <-q.word:
		return q.Quorum.Follow(ctx, sink)
	case <-ctx.Done():
		return ctx.Err()
	}
}

var errAway = errors.New("127.0.0.1:2181 refuses")

func TestQuorumComesAndGoes(t *testing.T) {
	s, _ := small(t)
	q := source{s.Quorum, make(chan struct{})}
	l := s.locator(Options{Source: q})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := l.Locate(ctx, MetaTable, nil); !errors.Is(err, ErrQuorum) || !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	q.Go(errAway)
	q.word <- struct{}{}
	if _, err := l.Locate(t.Context(), t1, nil); !errors.Is(err, ErrQuorum) || err.Error() != "locate t1: the quorum is unreachable: 127.0.0.1:2181 refuses" {
		t.Error(err)
	}
	q.Return()
	q.word <- struct{}{}
	poll.Until(t, time.Minute, "the quorum is back", func() bool { return l.quorum.Away() == nil })
	if got := text(l.Locate(t.Context(), t1, nil)); got != "[,g) a,16020,1 live OPEN" {
		t.Error(got)
	}
	q.Go(errAway)
	poll.Until(t, time.Minute, "the quorum is away", func() bool { return l.quorum.Away() != nil })
	if got := text(l.Locate(t.Context(), t1, nil)); got != "[,g) a,16020,1 unknown OPEN cached" {
		t.Error(got)
	}
	if got, want := text(l.Locate(t.Context(), t1, []byte("z"))), "[p,q,) a,16020,1 unknown OPEN"; got != want {
		t.Errorf("Locate() of a new region = %s; want %s", got, want)
	}
	s.set(fakehbase.Region{Table: t1, ID: 7, Server: payload.ServerName{Host: "new", Port: 1, StartCode: 1}})
	if got, want := text(l.Fresh(t.Context(), t1, nil)), "[,) new,1,1 unknown "; got != want {
		t.Errorf("Fresh() of a region on a new server = %s; want %s", got, want)
	}
	if all, err := l.Regions(t.Context(), t1); len(all) != 1 || err != nil {
		t.Errorf("Regions() = %v, %v; want one region", all, err)
	}
	if at, err := l.Locate(t.Context(), MetaTable, nil); err != nil || at.Server != s.Meta || !at.Stale {
		t.Errorf("Locate(hbase:meta) = %+v, %v; want its last place, as stale", at, err)
	}
	if _, err := l.Fresh(t.Context(), MetaTable, nil); !errors.Is(err, ErrQuorum) {
		t.Errorf("Fresh(hbase:meta) = %v; want ErrQuorum", err)
	}
	s.PlaceMeta(rs1)
	if _, err := l.Locate(t.Context(), t1, []byte("z")); !errors.Is(err, ErrQuorum) || !errors.Is(err, errAway) {
		t.Error(err)
	}
	if _, err := l.Regions(t.Context(), t1); !errors.Is(err, ErrQuorum) {
		t.Error(err)
	}
}
