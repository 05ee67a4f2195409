package member

import (
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestFsyncMeterReportsSlowAndHungDisks(t *testing.T) {
	const fast, fair, slow = time.Millisecond, 200 * time.Millisecond, 600 * time.Millisecond
	for _, test := range []struct {
		flushes []time.Duration
		pending time.Duration
		want    string
	}{
		{[]time.Duration{slow, slow}, 0, ""},
		{[]time.Duration{fast, slow, fast, slow, fast}, time.Second, ""},
		{[]time.Duration{fast, fast, slow, slow, slow}, 0, "the disk of /d is slow: a flush takes 600ms"},
		{[]time.Duration{slow, slow, slow, slow, slow, fast, fast, fast}, 0, ""},
		{[]time.Duration{slow, slow, fair, fair, fair}, 0, ""},
		{[]time.Duration{slow, slow, slow, fair, fair, fair}, 0, "the disk of /d is slow: a flush takes 200ms"},
		{nil, 5 * time.Second, "the disk of /d hangs: a flush has been waiting for 5s"},
	} {
		f, now := &fsyncMeter{dir: "/d"}, time.Now()
		for _, took := range test.flushes {
			f.begin(now)
			f.end(now.Add(took), nil)
		}
		f.begin(now)
		got := ""
		if problem := f.state(now.Add(test.pending)).Problem; problem != nil {
			got = problem.Error()
		}
		if got != test.want {
			t.Errorf("after %v and %v more: %q; want %q", test.flushes, test.pending, got, test.want)
		}
	}
}

func TestFairFlushesCountAsDelaysOnlyOnASlowDisk(t *testing.T) {
	const fast, fair, slow = time.Millisecond, 200 * time.Millisecond, 400 * time.Millisecond
	for name, c := range map[string]struct {
		before []time.Duration
		last   time.Duration
		counts bool
	}{
		"a fair flush of a slow disk":  {[]time.Duration{fast, slow, slow, slow, slow}, fair, true},
		"a fast flush of a slow disk":  {[]time.Duration{fast, slow, slow, slow, slow}, fast, false},
		"a fair flush of a fair disk":  {[]time.Duration{fair, fair, fair, fair, fair}, fair, false},
		"a fair flush after a hiccup":  {[]time.Duration{fair, fair, fair, slow, slow}, fair, false},
		"a fair flush after fair ones": {[]time.Duration{slow, slow, slow, slow, slow, fair, fair}, fair, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFsyncMeter("/d")
			flush := func(took time.Duration) time.Duration {
				time.Sleep(flushInterval)
				f.begin(time.Now().Add(-took))
				f.end(time.Now(), nil)
				return f.Delays()
			}
			var before time.Duration
			for _, took := range c.before {
				before = flush(took)
			}
			if after := flush(c.last); (after > before) != c.counts {
				t.Errorf("%s takes the delays from %v to %v; want it to count: %t", name, before, after, c.counts)
			}
		})
	}
}

func TestOnlyAClearlyFasterDiskTakesOver(t *testing.T) {
	const fast, slow = time.Millisecond, 400 * time.Millisecond
	for name, c := range map[string]struct {
		other *fsyncMeter
		want  bool
	}{
		"is fast":              {&fsyncMeter{samples: []time.Duration{fast, fast}}, true},
		"is a little faster":   {&fsyncMeter{samples: []time.Duration{slow / 2}}, false},
		"has just slowed down": {&fsyncMeter{samples: []time.Duration{fast, fast, fast, fast, slow}}, false},
		"hangs":                {&fsyncMeter{samples: []time.Duration{fast}, began: time.Now().Add(-slow)}, false},
		"fails":                {&fsyncMeter{samples: []time.Duration{fast}, lastErr: syscall.ENOSPC}, false},
		"is unknown":           {&fsyncMeter{}, false},
	} {
		if got := (DiskState{Flush: slow}).SlowerThan(c.other.Slowest()); got != c.want {
			t.Errorf("SlowerThan(a disk that %s) = %t; want %t", name, got, c.want)
		}
	}
}

// A disk that hangs in a member's first flush must not pass for a locked database.
func TestHangInTheFirstFlushIsReported(t *testing.T) {
	for pending, known := range map[time.Duration]bool{-time.Hour: false, time.Minute: true} {
		if got := (&fsyncMeter{began: time.Now().Add(-pending)}).Slowest(); (got >= time.Minute) != known || got < 0 {
			t.Errorf("Slowest() = %v after %v; want it to be known: %v", got, pending, known)
		}
	}
}
