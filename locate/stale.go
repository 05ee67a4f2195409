package locate

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

const (
	// defaultPatience is how long Locate waits for hbase:meta if it knows an older answer.
	defaultPatience = 100 * time.Millisecond
	// restTime is how long nobody waits again after that was in vain, unless hbase:meta answers meanwhile.
	restTime = time.Second
)

// renew asks hbase:meta about a row whose known place is stale, and falls back on that place. An answer that comes
// too late is kept for the next caller.
func (l *Locator) renew(ctx context.Context, table payload.TableName, row []byte) (Location, error) {
	briefly, cancel := context.WithTimeout(ctx, l.patience)
	defer cancel()
	at, err := l.find(briefly, table, row, time.Time{})
	unanswered := errors.Is(err, ErrMeta) || errors.Is(err, ErrQuorum) || errors.Is(err, context.DeadlineExceeded)
	if !unanswered || refutes(err) {
		return at, err
	}
	l.failed.Store(new(l.o.Now()))
	if at, ok := l.known(table, row); ok {
		return at, nil
	}
	return l.find(ctx, table, row, time.Time{}) // its server went meanwhile
}

// resting reports whether renew has failed a moment ago.
func (l *Locator) resting() bool {
	failed := l.failed.Load()
	return failed != nil && l.o.Now().Sub(*failed) < restTime
}

// refutes reports whether err comes from an answer of hbase:meta, which no longer has a region for the row.
func refutes(err error) bool {
	return errors.Is(err, ErrNoTable) || errors.Is(err, ErrNoRegion) || errors.Is(err, hbaserpc.ErrMalformed)
}
