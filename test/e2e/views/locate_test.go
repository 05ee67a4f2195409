package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	table  = "t"
	column = "cf:a"
	// ttl is short, for a region that moves between servers that live is found by it alone.
	ttl = time.Second
)

var (
	name = payload.TableName{Namespace: "default", Qualifier: table}
	// rows are looked for: the first that there may be, some that are there, and one behind them all.
	rows = []string{"", "row00000", "row00049", "row00050", "row00099", "zzz"}
)

// scene compares our look-ups and calls with those of HBase's Java client.
type scene struct {
	*day
	addrs   []string // of the quorum
	locator *locate.Locator
	rpc     *hbaserpc.Client
}

// newScene must be called before HBase starts.
func newScene(d *day) *scene {
	t, s := d.t, &scene{day: d, rpc: hbaserpc.NewClient(hbaserpc.Options{User: "tester"})}
	t.Cleanup(s.rpc.Close)
	s.addrs = strings.Split(peer.ConnectString(d.quorum), ",")
	source, err := zksource.New(zksource.Options{Servers: s.addrs, Roots: []string{parent}})
	s.must(err)
	s.locator, err = locate.New(locate.Options{Source: source, TTL: ttl})
	s.must(err)
	t.Cleanup(s.locator.Close)
	if _, err := s.locator.Locate(t.Context(), name, nil); !errors.Is(err, locate.ErrMeta) {
		t.Errorf("before there is an HBase: %v", err)
	}
	return s
}

// work creates, splits and moves a table. It returns the server that has both hbase:meta and the table's first region.
func (s *scene) work() payload.ServerName {
	ctx := s.t.Context()
	s.administer()
	if _, err := s.locator.Locate(ctx, name, nil); !errors.Is(err, locate.ErrNoTable) {
		s.t.Errorf("before the table is there: %v", err)
	}
	s.example()
	s.must(s.java.Create(ctx, table, "cf"))
	s.must(s.java.Fill(ctx, table, column, 100))
	s.agree("the new table", nil)
	s.write()

	s.must(s.java.Split(ctx, table, "row00050"))
	s.agree("the split", func(all []peer.Region) bool { return len(all) == 2 })

	s.users()
	first := s.at("row00000")
	meta, err := s.locator.Locate(ctx, locate.MetaTable, nil)
	s.must(err)
	if meta.Liveness != locate.Live {
		s.t.Errorf("%+v", meta)
	}
	s.notServing(first)
	for _, server := range []string{s.other(meta.Server.String()), meta.Server.String()} { // one of the two is a move
		s.must(s.java.Move(ctx, first.Encoded, server))
		s.agree("the move to "+server, func(all []peer.Region) bool { return all[0].Server == server })
	}
	return meta.Server
}

// agree waits until the Java client sees what it should, and then until both tell the same.
func (s *scene) agree(what string, seen func([]peer.Region) bool) {
	s.t.Helper()
	s.must(poll.For(s.t.Context(), waitLimit, "agreement on "+what, func(ctx context.Context) error {
		difference := s.difference(ctx, seen)
		if difference != "" {
			return errors.New(difference)
		}
		return nil
	}))
}

// difference says what Java's and our look-ups do not agree in.
func (s *scene) difference(ctx context.Context, seen func([]peer.Region) bool) string {
	theirs, err := s.java.Regions(ctx, table)
	if err != nil || seen != nil && !seen(theirs) {
		return fmt.Sprintf("Java: %+v %v", theirs, err)
	}
	for _, row := range rows { // from the cache, if it is there: only what is older than TTL is asked anew
		at, err := s.locator.Locate(ctx, name, []byte(row))
		java, problem := s.java.Locate(ctx, table, row)
		if err != nil || problem != nil || java != region(at) || at.Err() != nil || at.Liveness != locate.Live {
			return fmt.Sprintf("row %q: %+v %v, Java: %+v %v", row, at, err, java, problem)
		}
	}
	all, err := s.locator.Regions(ctx, name)
	ours := make([]peer.Region, len(all))
	for i, at := range all {
		ours[i] = region(at)
	}
	if err != nil || !slices.Equal(ours, theirs) {
		return fmt.Sprintf("%+v %v, Java: %+v", ours, err, theirs)
	}
	return ""
}

func region(at locate.Location) peer.Region {
	return peer.Region{Name: string(at.Name), Encoded: at.Encoded, Start: string(at.Start), End: string(at.End), Server: at.Server.String()}
}

func (s *scene) at(row string) locate.Location {
	s.t.Helper()
	at, err := s.locator.Locate(s.t.Context(), name, []byte(row))
	s.must(err)
	return at
}

// other gives the region server that is not this one.
func (s *scene) other(than string) string {
	s.t.Helper()
	status := s.status()
	i := slices.IndexFunc(status.RegionServers, func(n string) bool { return n != than })
	if i < 0 {
		s.t.Fatalf("%+v", status)
	}
	return status.RegionServers[i]
}

// serverDies kills the server of hbase:meta, which also has the first region. It checks a look-up every 20 ms until
// that region is served again.
func (s *scene) serverDies(dead payload.ServerName) {
	s.must(s.server(dead.String()).Kill())
	begun, known := time.Now(), false
	problems := map[string]int{}
	for deadline := begun.Add(90 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.t.Fatalf("still not served; %v", problems)
		}
		at, err := s.locator.Locate(s.t.Context(), name, []byte("row00000"))
		if meta, _ := s.locator.Locate(s.t.Context(), locate.MetaTable, nil); meta.Liveness == locate.Gone && !known {
			known = true
			s.t.Logf("its znode is gone after %v", time.Since(begun).Round(10*time.Millisecond))
			continue // the look-up may be of before
		}
		switch {
		case errors.Is(err, context.DeadlineExceeded) || err != nil && !errors.Is(err, locate.ErrMeta) && !errors.Is(err, locate.ErrNoRegion):
			s.t.Fatal(err)
		case err != nil:
			if errors.Is(err, locate.ErrMeta) && !strings.Contains(err.Error(), "localhost,") {
				s.t.Errorf("it does not name the server: %v", err)
			}
			problems[err.Error()]++
			continue
		case at.Server == dead && at.Liveness == locate.Live && known:
			s.t.Fatalf("%+v lives", at)
		case at.Server != dead && at.Err() == nil:
			for problem, n := range problems {
				s.t.Logf("%d times: %s", n, problem)
			}
			s.t.Logf("served again after %v", time.Since(begun).Round(10*time.Millisecond))
			s.agree("the death of "+dead.String(), func(all []peer.Region) bool { return all[0].Server != dead.String() })
			return
		}
	}
}

// quorumDies: only the place of hbase:meta cannot be confirmed any more. Rows are still found.
func (s *scene) quorumDies() {
	s.flushHistory()
	s.must(s.quorum.Kill())
	poll.UntilNil(s.t, 30*time.Second, "a look-up to blame the quorum", func() error {
		_, err := s.locator.Fresh(s.t.Context(), locate.MetaTable, nil)
		unnamed := func(addr string) bool { return !strings.Contains(err.Error(), addr) }
		if !errors.Is(err, locate.ErrQuorum) || slices.ContainsFunc(s.addrs, unnamed) {
			return fmt.Errorf("got %w, want ErrQuorum with %q", err, s.addrs)
		}
		return nil
	})
	if at, err := s.locator.Fresh(s.t.Context(), name, nil); err != nil || at.Liveness != locate.Unknown {
		s.t.Errorf("Fresh() without a quorum = %+v, %v; want a place on a server of unknown liveness", at, err)
	}
	s.must(s.quorum.Restart())
	s.agree("the quorum's return", nil)
}
