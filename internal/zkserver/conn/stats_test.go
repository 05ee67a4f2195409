package conn

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
)

// Writes that are answered together are counted together, each with its time.
// Until they are the connection is busy: its session is not silent.
func TestAnswersAreToldTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := toNobody(t)
		start := time.Now()
		for i, after := range []time.Duration{0, 0, 3, 5} {
			time.Sleep(time.Until(start.Add(after * time.Millisecond)))
			c.stats.recordAnswer(proto.RequestHeader{Xid: proto.Xid(i), Type: proto.OpSetData}, 7, time.Now())
		}
		time.Sleep(5 * time.Millisecond)
		if !c.Busy() {
			t.Error("not busy before they are told")
		}
		c.countAnswers()
		if c.Busy() {
			t.Error("still busy")
		}
		const ms = time.Millisecond
		want := Latency{Count: 4, Sum: (10 + 10 + 7 + 5) * ms, Min: 5 * ms, Max: 10 * ms}
		if got := c.hub.Stats(); got.Writes != want || got.Sent != 4 {
			t.Errorf("%+v", got)
		}
		info := c.Info()
		if info.Latency != want || info.LastXid != 3 || info.LastOp != "SETD" || info.LastZxid != 7 || info.LastLatency != 5*ms {
			t.Errorf("%+v", info)
		}
		c.countAnswers()
		if got := c.hub.Stats(); got.Writes != want {
			t.Errorf("told twice: %+v", got)
		}
	})
}

// What the distributions hold of writes that were answered together: the shortest, the
// longest, and the mean of the others. Those that took a second are told of.
func TestSlowAnswersAreTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := toNobody(t)
		var told []Slow
		c.o.Slow = func(s Slow) { told = append(told, s) }
		start := time.Now()
		for _, after := range []time.Duration{0, 400, 600, 900} {
			time.Sleep(time.Until(start.Add(after * time.Millisecond)))
			c.stats.recordAnswer(proto.RequestHeader{Type: proto.OpMulti}, 7, time.Now())
		}
		time.Sleep(50 * time.Millisecond)
		c.countAnswers()
		if len(told) != 0 {
			t.Errorf("told of %+v", told)
		}
		c.stats.recordAnswer(proto.RequestHeader{Type: proto.OpMulti}, 7, time.Now())
		time.Sleep(time.Second)
		c.countAnswers()
		if len(told) != 1 || told[0].Op != "MULT" || told[0].Took != time.Second || !told[0].Ended.Equal(time.Now()) {
			t.Errorf("told of %+v", told)
		}
		got := c.hub.Stats()
		if w := got.WriteTimes; got.Slow != 1 || w.Count != 5 || w.Min != int64(50*time.Millisecond) || w.Max != int64(time.Second) {
			t.Errorf("%d slow, %d writes from %d to %d", got.Slow, w.Count, w.Min, w.Max)
		}
		const ms = float64(time.Millisecond)
		if sum := (950 + 550 + 350 + 50 + 1000) * ms; got.WriteTimes.Sum < sum-3*ms || got.WriteTimes.Sum > sum {
			t.Errorf("all writes took %v, want %v", got.WriteTimes.Sum, sum)
		}
	})
}

func TestSizes(t *testing.T) {
	var all Sizes
	all.merge(Sizes{})
	if all != (Sizes{}) {
		t.Errorf("of nothing: %+v", all)
	}
	var burst Sizes
	for _, n := range []int{20, 16, 106, 24} {
		burst.note(n)
	}
	all.merge(burst)
	all.merge(Sizes{Last: 18, Min: 18, Max: 40})
	if want := (Sizes{Last: 18, Min: 16, Max: 106}); all != want {
		t.Errorf("%+v, want %+v", all, want)
	}
}
