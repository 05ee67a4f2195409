package flush

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/client/pkg/v3/fileutil"

	"github.com/hquorum/hquorum/internal/base/patience"
	"github.com/hquorum/hquorum/internal/base/pause"
)

const (
	flushInterval = time.Second
	// A disk is slow if most of the last flushSamples flushes took minSlowFlush or longer, and until they take half
	// of that. A healthy disk takes milliseconds, and etcd's leader should send a heartbeat every 250 ms.
	flushSamples = 5
	minSlowFlush = patience.Slow
	// flushTimeout is how long a single flush may take before the disk counts as hung.
	flushTimeout = 3 * time.Second
	// clearlyFaster is how many times faster a disk must be for its member to take over leadership.
	clearlyFaster = 4
)

// Disk has the fields of backend.Disk.
type Disk struct {
	Dir     string
	Flush   time.Duration
	Problem error
}

// SlowerThan reports whether d, which has a problem, is clearly slower than a disk whose Meter.Slowest is other.
func (d Disk) SlowerThan(other time.Duration) bool {
	return other > 0 && clearlyFaster*other <= max(d.Flush, minSlowFlush)
}

// NewMeter returns a Meter for the disk of dir.
func NewMeter(dir string) *Meter { return &Meter{dir: dir} }

// State returns the last measured state of the disk. It does no I/O.
func (f *Meter) State() Disk { return f.state(time.Now()) }

// Meter writes and flushes a probe file in a directory, and times the flushes. etcd's histogram would not show a
// flush that never returns.
type Meter struct {
	dir    string
	delays patience.Delays

	mu     sync.Mutex
	took   []time.Duration // the last flushSamples flushes
	began  time.Time       // start of the current flush, or zero
	failed error
	usual  time.Duration // the median of took
	slow   bool
}

// Run measures until ctx ends.
func (f *Meter) Run(ctx context.Context) {
	var file *os.File
	defer func() { _ = file.Close() }() // its content does not matter
	block := make([]byte, 4<<10)
	for began := time.Now(); pause.For(ctx, flushInterval-time.Since(began)) == nil && ctx.Err() == nil; {
		began = time.Now()
		f.begin(began)
		var err error
		if file == nil {
			if file, err = os.CreateTemp(f.dir, ".probe-"); err == nil {
				err = os.Remove(file.Name())
			}
		}
		if err == nil {
			_, err = file.WriteAt(block, 0)
			err = errors.Join(err, fileutil.Fdatasync(file))
		}
		f.end(time.Now(), err)
	}
}

func (f *Meter) begin(now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.began = now
}

func (f *Meter) end(now time.Time, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.took = append(f.took[max(len(f.took)-flushSamples+1, 0):], now.Sub(f.began))
	f.delays.Observe(now.Sub(f.began))
	f.began, f.failed = time.Time{}, err
	f.usual = slices.Sorted(slices.Values(f.took))[len(f.took)/2]
	f.slow = len(f.took) == flushSamples && f.usual >= minSlowFlush || f.slow && f.usual >= minSlowFlush/2
}

func (f *Meter) state(now time.Time) Disk {
	f.mu.Lock()
	defer f.mu.Unlock()
	d := Disk{Dir: f.dir, Flush: f.usual}
	switch pending := now.Sub(f.began); {
	case !f.began.IsZero() && pending >= flushTimeout:
		d.Flush = pending
		d.Problem = fmt.Errorf("the disk of %s hangs: a flush has been waiting for %v", f.dir,
			pending.Round(time.Second))
	case f.failed != nil:
		d.Problem = fmt.Errorf("the disk of %s cannot be written: %w", f.dir, f.failed)
	case f.slow:
		d.Problem = fmt.Errorf("the disk of %s is slow: a flush takes %v", f.dir, d.Flush.Round(time.Millisecond))
	}
	return d
}

// Slowest returns the longest recent flush, including the current one, or 0 if there is none or the disk fails. Unlike
// the median it rises at once, so of several disks that slow down together, none looks faster than another.
func (f *Meter) Slowest() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.failed == nil && !f.began.IsZero() && time.Since(f.began) >= flushTimeout: // even the first may hang
		return slices.Max(append(slices.Clip(f.took), time.Since(f.began)))
	case f.failed != nil, len(f.took) == 0:
		return 0
	case f.began.IsZero():
		return slices.Max(f.took)
	}
	return max(slices.Max(f.took), time.Since(f.began))
}

// Latest returns the duration of the last flush, or of the current one if that is longer. It rises and falls at once.
func (f *Meter) Latest() (took time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.took) > 0 {
		took = f.took[len(f.took)-1]
	}
	if f.began.IsZero() {
		return took
	}
	return max(took, time.Since(f.began))
}

// Delays returns for how long the disk has been slow lately. A flush that is still waiting counts in full.
func (f *Meter) Delays() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.began.IsZero() {
		return f.delays.Total()
	}
	return f.delays.Total() + time.Since(f.began)
}

// Watch logs when a disk problem begins and ends, until ctx ends. While there is a problem, a leader tries to hand
// leadership over, because every write in the cluster waits for the leader's disk.
// handOver reports whether it has done so.
func (f *Meter) Watch(ctx context.Context, handOver func(context.Context, Disk) bool, log zerolog.Logger) {
	var known bool
	for pause.For(ctx, flushInterval) == nil {
		disk := f.State()
		problem := disk.Problem
		handedOver := problem != nil && handOver(ctx, disk)
		if handedOver {
			log.Warn().Err(problem).Msg("this member has handed over leadership because of its disk")
		}
		switch {
		case problem != nil && !known:
			log.Warn().Err(problem).Msg("writes are waiting for a disk: check it, and what else uses it")
		case problem == nil && known:
			log.Info().Str("dir", f.dir).Msg("the disk is fast again")
		}
		known = problem != nil
	}
}
