package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/zk/hosts"
)

// showsQueues reports whether a command that gives no verdict needs the queues of replication in its model.
func showsQueues(command string) bool {
	return slices.Contains([]string{"replication", "events", "incident", "zkdump"}, command)
}

// loading is a quorum that counts the znodes that a command has read.
type loading struct {
	hbasemodel.Quorum
	znodes atomic.Int64
	faults atomic.Pointer[func() hosts.Faults] // of the current attempt to connect
}

// Follow implements hbasemodel.Source.
func (l *loading) Follow(ctx context.Context, sink hbasemodel.Sink) error {
	l.znodes.Store(0)
	ctx, faults := hosts.Observe(ctx)
	l.faults.Store(&faults)
	return l.Quorum.Follow(ctx, countingSink{sink, &l.znodes})
}

// ListWatches implements sourceapi.WatchLister.
func (l *loading) ListWatches(ctx context.Context, f hbasemodel.WatchFilter) (hbasemodel.WatchList, error) {
	return sourceapi.ListWatches(ctx, l.Quorum, f)
}

// showProgress reports on a long load until end is called.
func (l *loading) showProgress(errOut io.Writer) (end func()) {
	log := Log(errOut)
	return everyTwoSeconds(func() {
		if n := l.znodes.Load(); n > 0 {
			log.Info().Msgf("still reading: %s so far", count(int(n), "znode"))
		}
	})
}

// timedOut returns the error for a load that has not finished in time.
func (l *loading) timedOut(servers string, timeout time.Duration) error {
	var faults hosts.Faults
	if pending := l.faults.Load(); pending != nil {
		faults = (*pending)()
	}
	if faults != nil {
		return fmt.Errorf("no server opened a session within %v (--timeout): %w", timeout, faults)
	}
	if l.znodes.Load() == 0 {
		return fmt.Errorf("%s sent no znode within %v (--timeout)", servers, timeout)
	}
	return fmt.Errorf("%s did not send all znodes within %v (%d so far): give a longer --timeout, "+
		"or ask an hquorum server with --admin", servers, timeout, l.znodes.Load())
}

type countingSink struct {
	hbasemodel.Sink
	znodes *atomic.Int64
}

// Put implements hbasemodel.Sink.
func (s countingSink) Put(z hbasemodel.Znode) {
	s.znodes.Add(1)
	s.Sink.Put(z)
}
