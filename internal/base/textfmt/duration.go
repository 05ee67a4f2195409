// Package duration formats durations for people.
package textfmt

import (
	"fmt"
	"strconv"
	"time"
)

const day = 24 * time.Hour

// Duration formats d with at most two units: 250 ms, 3.4 s, 90 s, 2 min 5 s, 7 h, 1 d 4 h. It rounds down, so that
// it never overstates how long something lasted.
func Duration(d time.Duration) string {
	switch d = d.Abs(); {
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 100*time.Second:
		return strconv.FormatFloat(d.Truncate(100*time.Millisecond).Seconds(), 'f', -1, 64) + " s"
	case d < time.Hour:
		return units(d, time.Minute, "min", time.Second, "s")
	case d < day:
		return units(d, time.Hour, "h", time.Minute, "min")
	}
	return units(d, day, "d", time.Hour, "h")
}

func units(d, large time.Duration, name string, small time.Duration, rest string) string {
	text := fmt.Sprintf("%d %s", d/large, name)
	if n := d % large / small; n > 0 {
		text += fmt.Sprintf(" %d %s", n, rest)
	}
	return text
}
