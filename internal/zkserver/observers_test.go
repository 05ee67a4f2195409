package zkserver

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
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
