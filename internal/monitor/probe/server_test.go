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
