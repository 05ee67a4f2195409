package probe

import (
	"testing"
	"time"
)

func TestSlowServer(t *testing.T) {
	for _, host := range []string{"rs1", "m"} {
		withDefaults(t, "2.6.4", func(w *world) {
			pause := func(d time.Duration) {
				w.set(func() { w.answers[host] = errHang })
				time.Sleep(d)
				w.set(func() { clear(w.answers) })
				time.Sleep(time.Second)
			}
			time.Sleep(42500 * time.Millisecond) // calls begin and end on whole seconds, and must not tie with a pause
			pause(9 * time.Second)               // during a visit
			w.staysQuiet(0, 40*time.Second)
			for range 15 {
				pause(6 * time.Second)
			}
			w.expectVerdict("warning: Calls keep taking more than a second on " + host)
			time.Sleep(4 * recheckDelay)
			w.expectVerdict(allWell)
		})
	}
}

// The alerts page for a silent server without delay, and need 13 s of the minute for themselves.
func TestAHangIsFoundWithin47sAndAShortPauseNever(t *testing.T) {
	for _, host := range []string{"rs1", "m"} {
		for phase := time.Duration(0); phase <= visitInterval; phase += time.Second {
			inWorld(t, "2.4.18", 2, func(w *world) {
				w.maySkip = "C5" // while the master pauses
				time.Sleep(visitInterval + phase)
				w.set(func() { w.answers[host] = errHang })
				w.staysQuiet(0, 13*time.Second) // the fake takes up to a second more to resume
				w.set(func() { clear(w.answers) })
				w.staysQuiet(0, visitInterval)
				w.set(func() { w.answers[host] = errHang })
				time.Sleep(47 * time.Second)
				w.expect(0, "C1", host+":1 does not answer. It holds its session")
			})
		}
	}
}
