package history

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// Load describes the server's load and its failures in a period that starts at At. The period lasts at most a minute,
// unless the process was paused for longer.
type Load struct {
	At time.Time
	// Requests and Slow are the numbers of requests and of slow requests per second.
	Requests, Slow float64
	// SlowWrites counts the writes that took the store half a second or longer.
	SlowWrites int64
	// Leaders counts the changes of the store's leader. It is -1 if that is unknown.
	Leaders int64
	// Refused counts the connections that were refused because there were too many.
	Refused int64
	// Away is how long the server served no clients.
	Away time.Duration
}

// Counts holds the totals since the server started, from which each Load is computed.
type Counts struct {
	Requests, Slow, SlowWrites, Leaders, Refused int64
	Away                                         time.Duration
}

// loadsFile names the file that has one Load per line. The lines that hquorum 1.0 wrote end after Slow.
const (
	loadsFile  = "load"
	loadFormat = "%d %.1f %.1f %d %d %d %d\n"
)

// Loads returns the loads from since on, oldest first. It includes an earlier one whose outage lasted until since.
// Unless until is zero, it leaves out those that begin then or later.
func Loads(dir string, since, until time.Time) (all []Load, err error) {
	err = readPeriod(dir, loadsFile, timeOfLoad, since, until, func(line string) {
		l, ok := parseLoad(line)
		if ok && !l.At.Add(l.Away).Before(since) && (until.IsZero() || l.At.Before(until)) {
			all = append(all, l)
		}
	})
	return all, err
}

// parseLoad reads a line as far as it is intact. It needs at least the fields up to Slow.
func parseLoad(line string) (l Load, ok bool) {
	fields, count := [7]float64{4: -1}, 0
	for field := range strings.FieldsSeq(line) {
		number, err := strconv.ParseFloat(field, 64)
		if err != nil || count == len(fields) {
			break
		}
		fields[count], count = number, count+1
	}
	return Load{
		At: time.Unix(int64(fields[0]), 0), Requests: fields[1], Slow: fields[2], SlowWrites: int64(fields[3]),
		Leaders: int64(fields[4]), Refused: int64(fields[5]), Away: time.Duration(fields[6]) * time.Millisecond,
	}, count >= 3
}

func timeOfLoad(line []byte) time.Time {
	if at, ok := leadingNumber(line, " "); ok {
		return time.Unix(at, 0)
	}
	return time.Time{}
}

// meter writes one line of load per minute. It also starts a new line when an outage begins or ends, so that
// the file shows when the outage happened.
type meter struct {
	dir         string
	count       func() Counts
	began       time.Time
	startCounts Counts // the counts at began
	lastCounts  Counts // the counts at the last sample
}

func newMeter(dir string, count func() Counts) *meter {
	counts := count()
	return &meter{dir: dir, count: count, began: time.Now(), startCounts: counts, lastCounts: counts}
}

// sample reads the counts. It writes a line if the current one covers at least the given time, or if an outage
// has begun or ended.
func (m *meter) sample(least time.Duration) error {
	now, seen := time.Now(), m.lastCounts
	m.lastCounts = m.count()
	earlier, lately := seen.Away-m.startCounts.Away, m.lastCounts.Away-seen.Away
	if onset := now.Add(-lately); earlier == 0 && lately > 0 && onset.Sub(m.began) >= time.Second {
		if err := m.endLine(onset, seen); err != nil {
			return err
		}
	}
	if over := earlier > 0 && lately == 0; !over && now.Sub(m.began) < least {
		return nil
	}
	return m.endLine(now, m.lastCounts)
}

// endLine ends the current line at the given time and counts, writes it, and begins the next.
func (m *meter) endLine(at time.Time, counts Counts) error {
	passed := at.Sub(m.began).Seconds()
	l := Load{
		At: m.began, Leaders: -1,
		Requests:   float64(max(counts.Requests-m.startCounts.Requests, 0)) / passed,
		Slow:       float64(max(counts.Slow-m.startCounts.Slow, 0)) / passed,
		SlowWrites: counts.SlowWrites - m.startCounts.SlowWrites,
		Refused:    counts.Refused - m.startCounts.Refused,
		Away:       counts.Away - m.startCounts.Away,
	}
	if counts.Leaders >= 0 {
		l.Leaders = counts.Leaders - m.startCounts.Leaders
	}
	m.began, m.startCounts = at, counts
	return writeLines(m.dir, loadsFile, os.O_APPEND, l.line())
}

func (l Load) line() []byte {
	return fmt.Appendf(nil, loadFormat,
		l.At.Unix(), l.Requests, l.Slow, l.SlowWrites, l.Leaders, l.Refused, l.Away.Milliseconds())
}

// purgeLoads deletes the loads before oldest, and the oldest of those that exceed size bytes.
func purgeLoads(dir string, oldest time.Time, size int64) error {
	var text []byte
	err := readPeriod(dir, loadsFile, timeOfLoad, oldest, time.Time{}, func(line string) {
		if !timeOfLoad([]byte(line)).Before(oldest) {
			text = append(append(text, line...), '\n')
		}
	})
	if err != nil {
		return err
	}
	return keepLines(dir, loadsFile, text, size)
}
