package lookout_test

import (
	"context"
	"errors"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/lookout"
)

// follow is the snippet of docs/go.md.
func follow(
	ctx context.Context, l *lookout.Lookout, reset func(*hbasemodel.Snapshot), apply func(hbasemodel.Event),
	blind func(bool),
) (err error) {
	events := l.Model().Subscribe(l.Model().LastEvent()) // before the snapshot
	for batch := (hbasemodel.Batch{Missed: true}); err == nil; batch, err = events.Next(ctx) {
		if batch.Missed { // at first, and whenever you fall 4,096 events behind
			now, _ := l.Model().Snapshot("/hbase") // nil until HBase starts
			reset(now)
			blind(l.Away() != nil)
		}
		for _, e := range batch.Events {
			switch e.Kind {
			case hbasemodel.ViewLost: // e.Note says why
				blind(true)
			case hbasemodel.ViewRestored:
				blind(false)
			default:
				apply(e) // e.Cluster, e.Kind, e.Server, e.Cause
			}
		}
	}
	return err
}

func TestManualHasTheSnippet(t *testing.T) {
	page, pageErr := os.ReadFile("../docs/go.md")
	here, hereErr := os.ReadFile("events_test.go")
	if err := errors.Join(pageErr, hereErr); err != nil {
		t.Fatal(err)
	}
	body := regexp.MustCompile(`(?s)\(err error\) \{(\n.*?\n)\treturn err`).FindSubmatch(here)[1]
	if want := "```go" + strings.ReplaceAll(string(body), "\n\t", "\n") + "```"; !strings.Contains(string(page), want) {
		t.Errorf("docs/go.md lacks the snippet; want\n%s", want)
	}
}

// The snippet keeps a set of region servers, which change while it handles its first snapshot.
func TestEventsFromASnapshot(t *testing.T) {
	for name, c := range map[string]struct{ before, visitors, wantSnapshots int }{
		"running":     {2, 1, 1},
		"not started": {0, 1, 1},
		"too slow":    {2, 2100, 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := sourcetest.NewQuorum(time.Now)
				want := map[payload.ServerName]bool{sourcetest.Server(1): true, sourcetest.Server(2): true}
				if c.before > 0 {
					q.Cluster(c.before, 0)
				}
				change := func() {
					if c.before == 0 {
						q.Cluster(2, 0)
					}
					q.Delete("/hbase/rs/" + sourcetest.Server(0).String())
					q.Join("rs", sourcetest.Server(2), 1)
					for range c.visitors {
						q.Join("rs", sourcetest.Server(3), 2)
						q.Delete("/hbase/rs/" + sourcetest.Server(3).String())
					}
				}
				l := lookout.New(lookout.Options{Quorum: q})
				var running sync.WaitGroup
				t.Cleanup(running.Wait)
				running.Go(func() { _ = l.Run(t.Context()) })
				synctest.Wait()

				got, snapshots := map[payload.ServerName]bool{}, 0
				reset := func(now *hbasemodel.Snapshot) {
					if clear(got); now != nil {
						for _, s := range now.RegionServers.Rows {
							got[s.Server] = true
						}
					}
					if snapshots++; snapshots == 1 {
						change()
					}
				}
				apply := func(e hbasemodel.Event) {
					switch e.Kind {
					case hbasemodel.RegionServerOnline, hbasemodel.RegionServerRestarted:
						got[e.Server] = true
					case hbasemodel.RegionServerOffline:
						delete(got, e.Server)
					}
				}
				running.Go(func() { _ = follow(t.Context(), l, reset, apply, func(bool) {}) })
				synctest.Wait()
				if !maps.Equal(got, want) || snapshots != c.wantSnapshots {
					t.Errorf("got %v from %d snapshots, want %v from %d", got, snapshots, want, c.wantSnapshots)
				}
			})
		})
	}
}

// The snippet starts during an outage, and then sees a second one.
func TestSnippetKnowsWhenItIsBlind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := sourcetest.NewQuorum(time.Now)
		q.Cluster(1, 0)
		l := lookout.New(lookout.Options{Quorum: q})
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { _ = l.Run(t.Context()) })
		var got []bool
		follow := func() {
			blind := func(is bool) { got = append(got, is) }
			_ = follow(t.Context(), l, func(*hbasemodel.Snapshot) {}, func(hbasemodel.Event) {}, blind)
		}
		leave := func() { q.Go(errors.New("refused")) }
		for _, step := range []func(){leave, func() { running.Go(follow) }, q.Return, leave, q.Return} {
			time.Sleep(time.Minute)
			step()
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if want := []bool{true, false, true, false}; !slices.Equal(got, want) {
			t.Errorf("got the calls of blind %v; want %v", got, want)
		}
	})
}
