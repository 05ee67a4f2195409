package history_test

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/shim/znode"
)

// writeSoon runs the Recorder's next round in the background, a second from now, and delivers its error.
func (w *world) writeSoon() <-chan error {
	written := make(chan error)
	go func() {
		time.Sleep(time.Second)
		written <- w.stepper.Step(w.Context())
	}()
	return written
}

// The doctor's advice names a zxid before the Recorder has written it. A new writer's transactions start a new log.
func TestReaderWaitsForRecentChange(t *testing.T) {
	byZxid := func(w *world) replay.Point { return replay.Point{Zxid: w.tree.Zxid()} }
	byTime := func(*world) replay.Point { return replay.Point{Time: time.Now()} }
	for name, c := range map[string]struct {
		point func(*world) replay.Point
		jump  znode.Zxid
	}{
		"zxid": {byZxid, 0}, "zxid in a new log": {byZxid, 1000},
		"time": {byTime, 0}, "time in a new log": {byTime, 1000},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, week, 1<<30, func(w *world) {
				w.pass(time.Minute)
				w.jump = c.jump
				w.write([]byte("recent"))
				written := w.writeSoon()
				tree, _, err := replay.Tree(w.Context(), replay.Options{Dir: w.o.Dir, At: c.point(w)})
				w.must(<-written)
				w.must(err)
				if tree.Zxid != w.tree.Zxid() {
					w.Errorf("got the tree of zxid %#x, want %#x", tree.Zxid, w.tree.Zxid())
				}
			})
		})
	}
}

func TestUnknownZxidIsRefused(t *testing.T) {
	refused := func(w *world, within time.Duration) {
		w.Helper()
		began := time.Now()
		_, _, err := replay.Tree(w.Context(), replay.Options{Dir: w.o.Dir, At: replay.Point{Zxid: 0x7fffffffffffffff}})
		took := time.Since(began)
		if err == nil || !strings.Contains(err.Error(), "no transaction 0x7fffffffffffffff") || took > within {
			w.Errorf("got %v after %v, want an error that names the zxid within %v", err, took, within)
		}
	}
	inWorld(t, week, 1<<30, func(w *world) {
		w.pass(time.Minute)
		written := w.writeSoon()
		refused(w, 2*time.Second)
		w.must(<-written)

		time.Sleep(time.Minute) // like the files of a server that has crashed
		refused(w, 0)
	})
}
