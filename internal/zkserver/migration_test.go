package zkserver

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

// Servers of the former ZooKeeper that run again are reported as long as they run, and logged once.
func TestRunningFormerZooKeeperIsReported(t *testing.T) {
	const former = "server.1=a:2888:3888\n"
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		var running atomic.Pointer[[]string]
		server := memstore.NewServer(memstore.Options{})
		s := open(t, Config{
			Log: zerolog.New(zerolog.SyncWriter(&log)).Level(zerolog.ErrorLevel),
			FormerRunning: func(_ context.Context, servers string) []string {
				if servers != former {
					return nil
				}
				return *running.Load()
			},
		}, server.Open("/x/", nil))
		defer s.Close()
		running.Store(new([]string))
		put := store.Txn{Ops: []store.Op{{Key: record.ReturnKey, Value: []byte(former)}}}
		if _, err := server.Open("/x/", nil).Commit(t.Context(), put); err != nil {
			t.Fatal(err)
		}
		for _, now := range [][]string{nil, {"a"}, nil} {
			running.Store(&now)
			time.Sleep(3 * formerCheckInterval)
			synctest.Wait()
			if got := s.About().Former; !slices.Equal(got, now) {
				t.Errorf("%q run, and it names %q", now, got)
			}
		}
		if n := strings.Count(log.String(), "at a: "); n != 1 {
			t.Errorf("the log tells it %d times: %s", n, &log)
		}
	})
}
