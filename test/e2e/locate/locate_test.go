package locate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/suite"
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

func TestLocate(t *testing.T) {
	suite.In(t, suite.Views)
	for _, version := range []peer.HBaseVersion{peer.HBase26, peer.HBase22} {
		t.Run(string(version), func(t *testing.T) { start(t, version).run() })
	}
}

// scene is a cluster with one who locates beside the Java client.
type scene struct {
	t       *testing.T
	quorum  peer.Quorum
	cluster *peer.HBase
	java    *peer.Driver
	locator *locate.Locator
	rpc     *hbaserpc.Client
}

func start(t *testing.T, version peer.HBaseVersion) *scene {
	s := &scene{t: t, rpc: hbaserpc.NewClient(hbaserpc.Options{User: "tester"})}
	t.Cleanup(s.rpc.Close)
	progress := func(line string) { t.Log(line) }
	var err error
	if kind := peer.KindFromEnv(peer.KindHquorum); kind == peer.KindHquorum {
		h, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{Admin: true, Progress: progress})
		s.must(err)
		s.quorum = h
	} else {
		s.quorum, err = peer.StartQuorum(t.Context(), kind, peer.QuorumOptions{Progress: progress})
		s.must(err)
	}
	peer.Own(t, s.quorum)
	source, err := zksource.New(zksource.Options{Servers: []string{s.quorum.Addr()}, Roots: []string{"/hbase"}})
	s.must(err)
	s.locator, err = locate.New(locate.Options{Source: source, TTL: ttl})
	s.must(err)
	t.Cleanup(s.locator.Close)
	if _, err := s.locator.Locate(t.Context(), name, nil); !errors.Is(err, locate.ErrMeta) {
		t.Errorf("before there is an HBase: %v", err)
	}
	dir := peer.Folder(t)
	s.cluster, err = peer.StartHBase(t.Context(), peer.HBaseOptions{
		Version: version, Quorum: s.quorum.Addr(), RegionServers: 2, Dir: dir, Progress: progress,
	})
	s.must(err)
	peer.EndWith(t, s.cluster.KillAll)
	s.java, err = s.cluster.Driver(t.Context())
	s.must(err)
	return s
}

func (s *scene) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *scene) run() {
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
	s.serverDies(meta.Server)
	s.quorumDies()
}

// agree waits until the Java client sees what it should, and then until both tell the same.
func (s *scene) agree(what string, seen func([]peer.Region) bool) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 90*time.Second)
	defer cancel()
	begun := time.Now()
	for {
		difference := s.difference(ctx, seen)
		if difference == "" {
			s.t.Logf("%s: both agree after %v", what, time.Since(begun).Round(10*time.Millisecond))
			return
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			s.t.Fatalf("%s: %s", what, difference)
		}
	}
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
	status, err := s.java.Status(s.t.Context())
	s.must(err)
	i := slices.IndexFunc(status.RegionServers, func(n string) bool { return n != than })
	if i < 0 {
		s.t.Fatalf("%+v", status)
	}
	return status.RegionServers[i]
}

// serverDies kills the server of hbase:meta, which also has the first region.
func (s *scene) serverDies(dead payload.ServerName) {
	process, err := s.cluster.ByName(dead.String())
	s.must(err)
	s.must(process.Kill())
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

// quorumDies: what is not known fails at once, and what is known is told.
func (s *scene) quorumDies() {
	s.must(s.quorum.Kill())
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		_, err := s.locator.Fresh(s.t.Context(), name, nil)
		if errors.Is(err, locate.ErrQuorum) && strings.Contains(err.Error(), s.quorum.Addr()) {
			s.t.Log(err)
			break
		}
		if time.Now().After(deadline) {
			s.t.Fatalf("the quorum is dead, and %v", err)
		}
	}
	s.must(s.quorum.Restart())
	s.agree("the quorum's return", nil)
}
