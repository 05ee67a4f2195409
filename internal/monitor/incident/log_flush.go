package incident

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// flushInterval is how much a killed process may lose.
const flushInterval = time.Second

// Run writes the files until ctx ends.
func (b *FindingLog) Run(ctx context.Context) {
	defer b.writer.close()
	for failed := false; ctx.Err() == nil; {
		_ = timeouts.Sleep(ctx, flushInterval) // a last flush follows the end of ctx
		err := cmp.Or(b.flush(ctx), b.writer.expire())
		if err != nil && !failed {
			b.o.Log.Warn().Err(err).Msg("the doctor's findings cannot be written; clients are still served")
		}
		failed = err != nil
	}
}

// flush brings the files up to date. What it cannot write keeps waiting.
func (b *FindingLog) flush(ctx context.Context) error {
	defer supervisor.Step(ctx)()
	b.writer.mu.Lock()
	defer b.writer.mu.Unlock()
	spans, states := b.pending()
	done := map[*span]bool{}
	defer b.forget(done)
	b.writer.checkFile()
	b.writer.expect(states)
	for n, s := range spans {
		err := b.writer.write(s, states[n])
		if err != nil {
			return err
		}
		done[s] = states[n].over
	}
	return nil
}

// pending extends the watches to now, and returns the waiting spans with a copy of each.
func (b *FindingLog) pending() (spans []*span, states []span) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	for cluster := range b.watches {
		b.extend(cluster, now)
	}
	for _, s := range b.waiting {
		states = append(states, *s)
	}
	return slices.Clone(b.waiting), states
}

func (b *FindingLog) forget(done map[*span]bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting, b.bytes = slices.DeleteFunc(b.waiting, func(s *span) bool { return done[s] }), 0
	for _, s := range b.waiting {
		b.bytes += len(s.text)
	}
}
