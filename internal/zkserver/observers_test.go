package zkserver

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/shim/znode"
)

// While crash detection has failed on a member, sessions end only by their timeouts. In particular, the others do not
// take that member for dead.
func TestFailedCrashDetectionDoesNothing(t *testing.T) {
	for name, fault := range map[string]func(){
		"panic": func() { panic(supervisor.ErrPlanted) },
		"hang":  func() { time.Sleep(time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var broken atomic.Bool
				q := openTrio(t, func(c *Config) {
					port := c.ProcessPort
					c.ProcessPort = func(p znode.Path, data []byte) string {
						for c.ID == "a" && broken.Load() {
							fault()
						}
						return port(p, data)
					}
				})
				living, dying, elsewhere := q.start(q.a, 2), q.start(q.a, 3), q.start(q.c, 4)
				broken.Store(true)
				time.Sleep(11 * time.Second)
				q.ports.close(living.address)
				dying.kill()
				elsewhere.kill()
				for _, p := range []*process{living, dying, elsewhere} {
					q.wantListed(p, 20*time.Second, true)
				}
				q.wantListed(dying, 40*time.Second, false)
				broken.Store(false)
				time.Sleep(time.Minute)
				later := q.start(q.a, 5)
				later.kill()
				q.wantListed(later, 5*time.Second, false)
			})
		})
	}
}

func TestWritesSurvivePanicsInTheConfig(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, func(c *Config) {
			c.Guard = func(conn.Guarded) error { panic(supervisor.ErrPlanted) }
			c.Noted = func(znode.Path) bool { panic(supervisor.ErrPlanted) }
		})
		q.wantListed(q.start(q.a, 2), time.Second, true)
	})
}

// The history receives the total length of outages, including a current one, and the number of leader changes.
func TestHistoryGetsOutageTimeAndLeaderChanges(t *testing.T) {
	for _, c := range []struct {
		leaders func() int64
		want    int64
	}{{nil, -1}, {func() int64 { return 3 }, 3}} {
		synctest.Test(t, func(t *testing.T) {
			s, err := New(t.Context(), Config{History: History{Leaders: c.leaders}}, memstore.New())
			if err != nil {
				t.Fatal(err)
			}
			synctest.Wait() // a server that serves would end the outage at its next step
			if got := s.historyCounts(); got.Leaders != c.want || got.Away != 0 {
				t.Errorf("counts() = %+v; want %d leaders and no time away", got, c.want)
			}
			s.outages.begin(time.Now(), time.Now())
			time.Sleep(time.Millisecond)
			during := s.historyCounts().Away
			s.outages.end(time.Now())
			time.Sleep(time.Millisecond)
			if after := s.historyCounts().Away; during != time.Millisecond || after != during {
				t.Errorf("away for %v during the outage, and for %v after it; want 1ms both times", during, after)
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// A server is cut off for so long that the log no longer has the changes that it missed. It still knows the
// sessions that began in that time, and its history does not claim to cover that time.
func TestReplacedTreeKeepsAuthorsAndLeavesAGapInTheHistory(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		a := open(t, Config{History: History{Dir: dir, Age: time.Hour, Size: 1 << 30}}, server.Open("/x/", nil))
		defer a.Close()
		b := open(t, Config{Pages: Pages{Log: 1, Page: 4 << 10}}, server.Open("/x/", nil))
		defer b.Close()
		time.Sleep(5 * time.Second)
		server.BreakStreams()
		synctest.Wait()
		c := client(t, b)
		for i := range 300 {
			mustCreate(c, znode.Path(fmt.Sprintf("/%d", i)), 0)
		}
		server.Compact(server.Revision())
		time.Sleep(5 * time.Second)
		made := mustCreate(c, "/later", 0)
		time.Sleep(5 * time.Second)
		if session, address, known := a.Author(made.Czxid); !known || address == "" {
			t.Errorf("session %v at %q, known: %v", session, address, known)
		}
		if all, err := history.Runs(dir, time.Time{}); err != nil || len(all) != 2 || all[0].End != history.Failed {
			t.Errorf("got %+v, %v; want two runs, of which the first failed", all, err)
		}
	})
}
