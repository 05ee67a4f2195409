package history_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// year is a world in which things happen at random, at most once an hour.
type year struct {
	*world
	random     *rand.Rand
	used, free []string // hosts
	left       []time.Time
	secrets    map[time.Time][]byte
}

const (
	yearSize  = 2 << 20
	busyBytes = 24 << 10 // an hour; a week of them is twice the size
)

// TestYearStaysWithinTheLimits lives through quiet weeks and busy ones, with restarts, elections, and region servers
// that come and go at reused addresses.
func TestYearStaysWithinTheLimits(t *testing.T) {
	suite.In(t, suite.Quick, suite.Seeds)
	seed := suite.Seed()
	t.Logf("repeat this with: TEST_SEED=%d go test ./internal/zkserver/history -run TestYear", seed)
	inWorld(t, week, yearSize, func(w *world) {
		y := &year{world: w, random: rand.New(rand.NewPCG(seed, 0)), secrets: map[time.Time][]byte{}}
		for i := range 4 {
			y.used, y.free = append(y.used, fmt.Sprint("a", i)), append(y.free, fmt.Sprint("b", i))
			y.join(y.used[i])
		}
		y.idle(2 * day)
		young := y.effort()
		for range 52 {
			y.liveWeek(y.random.IntN(3) == 0)
		}
		y.idle(week)
		if old := y.effort(); old > 1.5*young {
			y.Errorf("a report takes %.0f allocations, and %.0f after two days; want 1.5 times at most", old, young)
		}
		if open := y.report(day).Open; len(open) > 0 {
			y.Errorf("the year ends with %+v; want no alarm", open)
		}
		y.leave(y.used[0], record.CauseExpired)
		y.pass(time.Hour)
		if open, missing := y.report(day).Open, y.missing(); len(open) == 0 || missing != 1 {
			y.Errorf("a crash leaves %+v, and %d missed servers; want an alarm, and 1", open, missing)
		}
	})
}

func (w *world) idle(d time.Duration) {
	for range d / time.Hour {
		w.pass(time.Hour)
	}
}

func (y *year) liveWeek(busy bool) {
	for range week / time.Hour {
		switch y.random.IntN(100) {
		case 0:
			y.must(y.stepper.Stop(y.random.IntN(2) == 0))
			time.Sleep(10 * time.Second)
			y.start()
		case 1, 2, 3, 4:
			y.replaceServer()
		case 5, 6:
			y.secrets[time.Now()] = y.secret()
		case 7, 8, 9, 10, 11, 12, 13, 14, 15, 16: // another server becomes the writer
			y.jump = 1 << 20
		}
		if busy {
			y.write(make([]byte, busyBytes))
		}
		y.pass(time.Hour)
	}
	y.checkLimits()
	y.checkDepartures()
	if y.random.IntN(5) == 0 {
		y.checkReport(time.Duration(1+y.random.IntN(7)) * day)
	}
}

// replaceServer stops a region server, and starts one at the same address or at a free one.
func (y *year) replaceServer() {
	i := y.random.IntN(len(y.used))
	y.leave(y.used[i], []record.Cause{record.CauseClosed, record.CauseExpired}[y.random.IntN(2)])
	y.left = append(y.left, time.Now())
	y.pass(time.Minute)
	if got := y.missing(); got != 1 {
		y.Fatalf("%v: %d servers are missed after %s has left; want 1", time.Now(), got, y.used[i])
	}
	if j := y.random.IntN(len(y.free) + 1); j < len(y.free) {
		y.used[i], y.free[j] = y.free[j], y.used[i]
	}
	y.join(y.used[i])
	if got := y.missing(); got != 0 {
		y.Fatalf("%v: %d servers are missed after %s has come; want none", time.Now(), got, y.used[i])
	}
}

func (y *year) missing() int {
	s, err := y.model.Snapshot("/hbase")
	y.must(err)
	return len(serverstate.Missing(s, time.Now()))
}

func (y *year) leftSince(since time.Time) int {
	first, _ := slices.BinarySearchFunc(y.left, since, time.Time.Compare)
	return len(y.left) - first
}

func (y *year) checkLimits() {
	files, oldest := y.files(), replay.Oldest(y.o.Dir)
	size := len(files)
	if most := yearSize + yearSize/4 + 2*busyBytes; size > most {
		y.Errorf("%v: the files have %d bytes; want %d at most", time.Now(), size, most)
	}
	if size < yearSize/2 && time.Since(oldest) < week {
		y.Errorf("%v: %d bytes go back to %v; want a week", time.Now(), size, oldest)
	}
	for at, secret := range y.secrets {
		if time.Since(at) < week+14*time.Hour { // two snapshots, each up to a step late
			continue
		}
		delete(y.secrets, at)
		if bytes.Contains(files, secret) {
			y.Errorf("%v: the files have data that were overwritten at %v; want them gone", time.Now(), at)
		}
	}
}

func (y *year) checkDepartures() {
	s, err := y.model.Snapshot("/hbase")
	y.must(err)
	if got, want := len(s.Departures.Rows), y.leftSince(time.Now().Add(-week)); got != want {
		y.Errorf("%v: %d departures are remembered; want the %d of the last week", time.Now(), got, want)
	}
}

// checkReport checks that a report has every departure in the period that it claims to cover, and that this period is
// all that the files cover.
func (y *year) checkReport(last time.Duration) {
	i := y.report(last)
	completeUntil := i.From
	if oldest := replay.Oldest(y.o.Dir); oldest.After(completeUntil) {
		completeUntil = oldest
	}
	if i.Known.IsZero() != completeUntil.Equal(i.From) || !i.Known.IsZero() && !i.Known.Equal(completeUntil) {
		y.Errorf("the report from %v is complete from %v on; want %v", i.From, i.Known, completeUntil)
	}
	if got, want := lost(i), y.leftSince(completeUntil.Add(time.Millisecond)); got < want || got > y.leftSince(i.From) {
		y.Errorf("the report from %v has %d departures; want %d", i.From, got, want)
	}
}
