package locate

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// This file refreshes a stale cached location, and falls back on it if hbase:meta does not answer quickly.

const (
	// defaultRefreshTimeout is how long Locate waits for hbase:meta if it has a stale location to fall back on.
	defaultRefreshTimeout = 100 * time.Millisecond
	// refreshBackoff is how long Locate returns stale locations at once after a failed refresh, unless hbase:meta
	// answers meanwhile.
	refreshBackoff = time.Second
)

// renew asks hbase:meta about a row whose cached location is stale, and falls back on that location. A response that
// comes too late is cached for the next caller.
func (l *Locator) renew(ctx context.Context, table payload.TableName, row []byte) (Location, error) {
	briefly, cancel := context.WithTimeout(ctx, l.patience)
	defer cancel()
	at, err := l.find(briefly, table, row, time.Time{})
	unanswered := errors.Is(err, ErrMeta) || errors.Is(err, ErrQuorum) || errors.Is(err, context.DeadlineExceeded)
	if !unanswered || provesNoRegion(err) {
		return at, err
	}
	l.failed.Store(new(l.o.Now()))
	if at, ok := l.known(table, row); ok {
		return at, nil
	}
	return l.find(ctx, table, row, time.Time{}) // the cached location was dropped meanwhile
}

// inBackoff reports whether renew has failed a moment ago.
func (l *Locator) inBackoff() bool {
	failed := l.failed.Load()
	return failed != nil && l.o.Now().Sub(*failed) < refreshBackoff
}

// provesNoRegion reports whether err means that hbase:meta has answered, and no longer has a region for the row.
func provesNoRegion(err error) bool {
	return errors.Is(err, ErrNoTable) || errors.Is(err, ErrNoRegion) || errors.Is(err, hbaserpc.ErrMalformed)
}
