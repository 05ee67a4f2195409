package zkserver

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
)

// A freeze counts once and in full, whichever method notices it first.
func TestFreezeCountsOnceAndInFull(t *testing.T) {
	start := time.Now()
	at := func(seconds time.Duration) time.Time { return start.Add(seconds * time.Second) }
	for name, c := range map[string]struct {
		happen func(o *outages) // until the 21st second
		want   time.Duration
	}{
		"none": {func(o *outages) {
			for second := range time.Duration(21) {
				o.beat(at(second))
			}
		}, 0},
		"nobody is sent away":    {func(o *outages) { o.beat(at(20)) }, 20},
		"the history asks first": {func(*outages) {}, 21},
		"clients are sent away after it": {func(o *outages) {
			o.beat(at(20))
			o.begin(at(0), at(20))
			o.end(at(21))
		}, 21},
		"clients are sent away before the next beat": {func(o *outages) {
			o.begin(at(20), at(20))
			o.beat(at(20))
		}, 21},
		"clients had been sent away before it": {func(o *outages) {
			o.begin(at(1), at(1))
			o.end(at(20))
			o.beat(at(20))
		}, 19},
		"the tree is a copy": {func(o *outages) {
			o.standBy(at(1))
			o.begin(at(5), at(6))
			o.end(at(20))
			o.begin(at(19), at(20))
		}, 1},
		"the tree becomes a copy during an outage": {func(o *outages) {
			o.begin(at(0), at(1))
			o.standBy(at(3))
		}, 3},
		"the server is closed": {func(o *outages) { o.beat(time.Time{}) }, 0},
	} {
		var o outages
		o.beat(start)
		c.happen(&o)
		if got, want := o.total(at(21)), c.want*time.Second; got != want {
			t.Errorf("%s: got outages of %v, want %v", name, got, want)
		}
	}
}

// An outage of the store includes the time that it takes to notice it.
func TestOutageCountsFromItsOnset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := memstore.NewServer(memstore.Options{})
		s := open(t, Config{}, store.Open("/x/", nil))
		defer s.Close()
		time.Sleep(time.Minute)
		store.SetDown(true)
		time.Sleep(20 * time.Second)
		store.SetDown(false)
		time.Sleep(time.Minute)
		if got, want := s.historyCounts().Away, 20*time.Second; (got - want).Abs() > probeInterval {
			t.Errorf("got an outage of %v, want %v, give or take %v", got, want, probeInterval)
		}
	})
}
