package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
)

// This file simulates disks that hang or flip bits, and the journal's disk, and checks how the servers react.

const (
	// stopsWithin is how long a server may keep serving after its disk has begun to hang, and keep renewing
	// its lease: five ticks from its next probe.
	stopsWithin = 6 * time.Second
	// noticesWithin is how long a server may take to notice that its journal hangs.
	noticesWithin = time.Second
)

// disk is the disk from which a server reads the store. It outlives the server's processes.
type disk struct {
	mu           sync.Mutex
	rng          *rand.Rand
	corruptUntil time.Time // until then, reads flip bits
	hungUntil    time.Time // until then, calls block and ignore their contexts
	renewedAt    time.Time // when the server last tried to renew its lease
	healedAt     time.Time // when the last fault is over
	renewalsPass bool      // lease renewals, which need no disk, do not block
}

// wait blocks while the disk hangs.
func (d *disk) wait(renewal bool) {
	d.mu.Lock()
	left := time.Until(d.hungUntil)
	if renewal {
		d.renewedAt = time.Now()
	}
	if renewal && d.renewalsPass {
		left = 0
	}
	d.mu.Unlock()
	if left > 0 {
		time.Sleep(left)
	}
}

// flip occasionally flips a bit in a log key or its value, and reports whether it did.
func (d *disk) flip(key *store.Key, value *[]byte) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	k := string(*key)
	ofLog := strings.HasPrefix(k, "l/") || strings.HasPrefix(k, "p/") || k == "m/head" || k == "m/sum"
	if !time.Now().Before(d.corruptUntil) || !ofLog || d.rng.IntN(8) > 0 {
		return false
	}
	b := append([]byte(k), *value...)
	b[d.rng.IntN(len(b))] ^= 1 << d.rng.IntN(8)
	if *key = store.Key(b[:len(k)]); *value != nil {
		*value = bytes.Clone(b[len(k):])
	}
	return true
}

// diskFault breaks a server's disk, or the journal's.
func (w *world) diskFault(s *server) {
	d, kind := latency(w.rng, 8*time.Second), w.rng.IntN(4)
	if w.o.Journal && kind == 0 {
		w.journalHang.Store(int64(d))
		return
	}
	if w.o.Journal && kind == 3 {
		w.journalUnreadable.Store(true)
		w.restart(s)
		w.later(d/2, func() { w.journalUnreadable.Store(false) })
		return
	}
	fault := "a bad disk of " + s.name
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	if !time.Now().After(s.disk.healedAt) {
		return
	}
	s.disk.healedAt = time.Now().Add(d)
	w.rec.Begin(fault)
	w.later(d, func() { w.rec.End(fault) })
	if kind == 1 {
		s.disk.corruptUntil = time.Now().Add(d / 2)
		return
	}
	s.disk.hungUntil, s.disk.renewalsPass = time.Now().Add(d), w.rng.IntN(2) == 0
	if d > stopsWithin {
		w.later(stopsWithin, func() {
			if srv := s.shim(); srv != nil && srv.Health() == nil {
				w.violate("P8", fmt.Sprintf("%s serves although its disk has hung for %v", s.name, stopsWithin))
			}
			running := s.shim() != nil
			s.disk.mu.Lock()
			defer s.disk.mu.Unlock()
			if running && time.Since(s.disk.renewedAt) < stopsWithin/12 {
				w.violate("P8", fmt.Sprintf("%s renews its lease %v after its disk hung", s.name, stopsWithin))
			}
		})
	}
}

// journalLatency returns how long the next flush of the journal takes.
func (w *world) journalLatency(rng *rand.Rand) time.Duration {
	d := time.Duration(w.journalHang.Swap(0))
	if d == 0 {
		return latency(rng, 2*time.Millisecond)
	}
	w.rec.Note("the journal hangs for " + d.String())
	w.rec.Do(func(_ judge.Seq, at time.Duration) {
		h := w.rec.History()
		h.Trouble = append(h.Trouble, judge.Span{From: at, To: at + d + time.Second})
		h.Unserved = append(h.Unserved, judge.Span{From: at + noticesWithin, To: at + d})
	})
	return d
}

// verify is a server's background check. It bypasses the faulty disk, so any damage that it finds
// is in the store itself.
func (p *process) verify(ctx context.Context) error {
	_, err := zkserver.CheckStore(ctx, p.gate.Store)
	if errors.Is(err, zkserver.ErrDamaged) {
		p.w.violate("P1", err.Error())
	}
	return err
}

// checkServers compares each server's tree with the stored one.
func (w *world) checkServers() {
	for _, s := range w.servers {
		if srv := s.shim(); srv != nil {
			if _, err := srv.Check(w.ctx); errors.Is(err, zkserver.ErrDamaged) || errors.Is(err, zkserver.ErrDiverged) {
				w.violate("P6", s.name+": "+err.Error())
			}
		}
	}
}

// violate records a violation that the run itself has found, as opposed to package judge.
func (w *world) violate(property, text string) {
	v := judge.Violation{Property: property, Seq: w.rec.Last(), Text: text}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.violations = append(w.violations, v)
}

// recover replays the journal into the store, as a server with an embedded etcd does when it starts.
func (p *process) recover(ctx context.Context) error {
	files, err := p.w.journalDisk.Open()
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
				Seq: seq, At: at, Time: time.Now().UnixMilli(), Journal: true,
				Events: []judge.KV{{Key: "l/", Value: append([]byte(nil), record...)}},
			})
		})
	}
	return err
}
