package zkserver

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file connects the server to the code that only observes it: the history, crash detection, the guard and the
// callbacks of Config. A panic in any of them must not stop the server.

// observers holds the supervisors of the components that may fail while the server goes on serving.
type observers struct {
	history, crashes, guard *supervisor.Part
	// hooks supervises the callbacks that record something about a request or a change, in the goroutine that handles
	// it.
	hooks *supervisor.Part
}

func newObservers(s *supervisor.Supervisor) observers {
	return observers{
		history: s.Part("history"), crashes: s.Part("crash-detection"), guard: s.Part("guard"), hooks: s.Part("hooks"),
	}
}

// supervise returns c with callbacks that do not panic: a guard that panics allows the write, and a filter that panics
// selects nothing.
func (o observers) supervise(c Config) Config {
	c.Noted, c.CountsAsMissing = o.filter(c.Noted), o.filter(c.CountsAsMissing)
	if guard := c.Guard; guard != nil {
		c.Guard = func(g conn.Guarded) (err error) {
			o.guard.Try(func() { err = guard(g) })
			return err
		}
	}
	return c
}

func (o observers) filter(selects func(znode.Path) bool) func(znode.Path) bool {
	if selects == nil {
		return nil
	}
	return func(p znode.Path) (selected bool) {
		o.hooks.Try(func() { selected = selects(p) })
		return selected
	}
}

// recorder receives the tree's changes from the replica's hooks. Run writes them to disk until ctx ends.
type recorder interface {
	Applied(zxid znode.Zxid, t *record.Txn, numbers []int32)
	Departed(s record.Ephemeral, d *record.Departure)
	Replaced(known time.Time)
	Begin(r *replica.Replica)
	Run(ctx context.Context) error
	Problem() error
}

// noRecorder discards all changes.
type noRecorder struct{}

func (noRecorder) Applied(znode.Zxid, *record.Txn, []int32)     {}
func (noRecorder) Departed(record.Ephemeral, *record.Departure) {}
func (noRecorder) Replaced(time.Time)                           {}
func (noRecorder) Begin(*replica.Replica)                       {}
func (noRecorder) Run(context.Context) error                    { return nil }
func (noRecorder) Problem() error                               { return nil }

// newRecorder returns the recorder that Config.History configures.
func (s *Server) newRecorder() recorder {
	h := s.cfg.History
	if h.Dir == "" {
		return noRecorder{}
	}
	return history.New(history.Options{Dir: h.Dir, Age: h.Age, Size: h.Size, Log: s.log, Count: s.historyCounts})
}

// slowWriteLog2 is the base-2 logarithm of the time from which the history counts a write as slow: 2^29 ns, about half
// a second.
const slowWriteLog2 = 29

// historyCounts returns the load and the delays since the start, for the history.
func (s *Server) historyCounts() history.Counts {
	now, served := time.Now(), s.hub.Stats()
	awaited := metrics.Commit
	if s.cfg.Journal != nil {
		awaited = metrics.Append
	}
	writes := s.store.Reports(now)[awaited].Times
	c := history.Counts{
		Requests: served.Received, Slow: served.Slow, Refused: served.Rejected, Leaders: -1,
		SlowWrites: int64(writes.Count - writes.AtMost(slowWriteLog2)), Away: s.outages.total(now),
	}
	if leaders := s.cfg.History.Leaders; leaders != nil {
		c.Leaders = leaders()
	}
	return c
}
