package monitor_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// watchQuestions records how a source is asked for its watches.
type watchQuestions struct {
	*shimsource.Source
	lists  int
	totals *hbasemodel.Watches // the last answer
}

func (q *watchQuestions) Watches(ctx context.Context) (*hbasemodel.Watches, error) {
	q.lists++
	return q.Source.Watches(ctx)
}

func (q *watchQuestions) WatchTotals(ctx context.Context) (_ *hbasemodel.Watches, err error) {
	q.totals, err = q.Source.WatchTotals(ctx)
	return q.totals, err
}

func TestDoctorDoesNotListWatchedPaths(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, err := zkserver.New(t.Context(), zkserver.Config{}, memstore.New())
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		q := &watchQuestions{}
		if q.Source, err = shimsource.New(server); err != nil {
			t.Fatal(err)
		}
		c := sourcetest.Connect(t, server.Dial)
		defer c.Close()
		if _, _, _, err := c.ExistsW("/a"); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10500*time.Millisecond) // between two rounds
		defer cancel()
		_ = monitor.New(monitor.Options{Quorum: q, Log: zerolog.Nop()}).Run(ctx) // until ctx ends
		if w := q.totals; q.lists > 0 || w == nil || w.Total != 1 || len(w.BySession) != 1 || len(w.ByPath) != 0 {
			t.Errorf("the doctor got %d lists, and the totals %+v; want none, and one watch without a path", q.lists, w)
		}
	})
}
