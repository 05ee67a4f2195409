package zkserver

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/journal/journaltest"
	"github.com/hquorum/hquorum/internal/storage/memstore"
)

// Clients do not wait for a disk that hangs, and are served again once it answers.
func TestJournalHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var latency atomic.Int64
		disk := journaltest.Disk{Latency: func() time.Duration { return time.Duration(latency.Load()) }}
		s := open(t, Config{Journal: journal.New(disk.Open, "/x/")}, memstore.NewServer(memstore.Options{}).Open("/x/", nil))
		defer s.Close()
		dial(t, s).Open(8 * time.Second) // this records the journal in the store
		latency.Store(int64(10 * time.Second))
		go func() { _ = s.committer.AppendNoOp(context.Background()) }()
		time.Sleep(6 * time.Second)
		if err := s.Health(); err == nil || !strings.Contains(err.Error(), "the disk of the journal") {
			t.Errorf("health: %v", err)
		}
		latency.Store(0)
		time.Sleep(6 * time.Second)
		if err := s.Health(); err != nil {
			t.Errorf("when it answers: %v", err)
		}
		if slow := s.counts().SlowWrites; slow != 1 {
			t.Errorf("%d slow writes are told of", slow)
		}
	})
}
