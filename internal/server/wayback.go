package server

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/shim"
)

// wayBack carries out the orders to go back to a ZooKeeper, or to stay.
type wayBack struct {
	server *shim.Server
	paused func(command string, from, until time.Time) // records a period in which no client was served
	left   atomic.Pointer[time.Time]                   // the last time that the quorum was seen to have left
}

// repeatWindow is how long after `hquorum leave` a second order to stay counts as a repetition. A repetition must not
// give up the way back: the operator only wants to be sure that clients are served.
const repeatWindow = time.Hour

// follow polls the quorum's state until ctx ends, because the order to leave or stay may go to another server.
func (w *wayBack) follow(ctx context.Context) error {
	eachSecond(ctx, func() {
		if w.server.Left() {
			w.note()
		}
	})
	return nil
}

func (w *wayBack) note() {
	now := time.Now()
	w.left.Store(&now)
}

// leave carries out Leave. It returns leftBefore if the quorum had already left.
func (w *wayBack) leave(ctx context.Context) (string, error) {
	if w.server.Left() {
		return leftBefore, nil
	}
	return "", w.server.Leave(ctx)
}

// stay carries out Stay, and returns a description of what it did.
func (w *wayBack) stay(ctx context.Context) (string, error) {
	if w.server.Left() {
		w.note()
		const said = "hquorum leave is cancelled: clients are served again, and you can still go back to ZooKeeper"
		return said, w.cancel(ctx, w.server.Stay)
	}
	if left := w.left.Load(); left != nil && time.Since(*left) < repeatWindow {
		return "nothing to do: hquorum leave was cancelled before, and clients are served. " +
			"To give up the way back to ZooKeeper, add --for-good", nil
	}
	return w.stayForGood(ctx)
}

// stayForGood carries out StayForGood.
func (w *wayBack) stayForGood(ctx context.Context) (string, error) {
	const said = "the way back to ZooKeeper is given up: sessions opened from now on would not survive a move back"
	w.left.Store(nil)
	return said, w.cancel(ctx, w.server.StayForGood)
}

// cancel calls stay. If that cancels a leave, it records how long the quorum has not served.
func (w *wayBack) cancel(ctx context.Context, stay func(context.Context) error) error {
	source := w.server.Source()
	err := stay(ctx)
	if err == nil && source != nil {
		w.paused("stay", time.UnixMilli(source.Since), time.Now())
	}
	return err
}
