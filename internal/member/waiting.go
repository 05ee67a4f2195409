package member

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

const (
	// greetInterval is the time between two rounds of greetings while a member starts.
	greetInterval = 100 * time.Millisecond
	// explainInterval is that time while etcd runs without a leader.
	explainInterval = 250 * time.Millisecond
	// A reason to wait is first logged after firstLogDelay, and then once every reminderInterval.
	firstLogDelay, reminderInterval = 2 * time.Second, time.Minute
)

// waiting reports why a member does not serve yet.
type waiting struct {
	log    zerolog.Logger
	tell   func(string) // may be nil
	reason string
	due    time.Time // when to log next
}

func (w *waiting) report(reason string) {
	if reason != w.reason {
		w.reason, w.due = reason, time.Now().Add(firstLogDelay)
		if w.tell != nil {
			w.tell(reason)
		}
	}
	if time.Now().After(w.due) {
		w.due = time.Now().Add(reminderInterval)
		w.log.Warn().Msg("waiting: " + reason)
	}
}

// pause waits for the next round of greetings.
func (w *waiting) pause(ctx context.Context) error {
	if err := timeouts.Sleep(ctx, greetInterval); err != nil {
		return fmt.Errorf("%s: %w", w.reason, err)
	}
	return nil
}

// await greets the others repeatedly until judge returns no reason to wait.
func (m *member) await(ctx context.Context, judge func(*bootstrap.Handshake, []bootstrap.Reply) string) error {
	for {
		self := m.Greeting()
		others := m.greetAtStart(ctx, self)
		reason := judge(self, others)
		if reason == "" {
			return ctx.Err()
		}
		m.waiting.report(reason)
		if err := m.waiting.pause(ctx); err != nil {
			return err
		}
	}
}

// whileUnready waits until etcd serves. Meanwhile it passes each round of greetings to judge, which may give up.
func (m *member) whileUnready(ctx context.Context, judge func(*bootstrap.Handshake, []bootstrap.Reply) (giveUp bool),
) (gaveUp bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	var greeting sync.WaitGroup
	greeting.Go(func() {
		defer cancel()
		for !gaveUp && timeouts.Sleep(ctx, explainInterval) == nil {
			self := m.Greeting()
			others := m.peers.GreetAll(ctx, m.othersOf(self))
			gaveUp = ctx.Err() == nil && judge(self, others)
		}
	})
	err = m.etcd.Load().AwaitReady(ctx)
	cancel()
	greeting.Wait()
	return gaveUp && errors.Is(err, context.Canceled), err
}
