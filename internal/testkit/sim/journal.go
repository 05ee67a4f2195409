package sim

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/shim/store"
)

// recover replays the journal into the store, as a server with an embedded etcd does when it starts.
func (p *process) recover(ctx context.Context) error {
	files, err := p.w.disk.Open()
	if err != nil {
		return err
	}
	_, err = journal.Recover(ctx, files, p.gate)
	return err
}

// recordedJournal adds each record that reaches the disk to the history.
type recordedJournal struct {
	store.Journal
	rec *recorder
}

// Append implements store.Journal.
func (j recordedJournal) Append(record []byte) error {
	err := j.Journal.Append(record)
	if err == nil {
		j.rec.Do(func(seq judge.Seq, at time.Duration) {
			j.rec.History().Changes = append(j.rec.History().Changes, judge.Change{
				Seq: seq, At: at, Time: time.Now().UnixMilli(), Journal: true, Events: []judge.KV{{Key: "l/", Value: append([]byte(nil), record...)}},
			})
		})
	}
	return err
}
