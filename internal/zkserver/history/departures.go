package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
)

// departuresFile names the file that records why the ephemeral znodes of masters and region servers are gone,
// which ZooKeeper's transactions cannot express. It has one departure per line.
const departuresFile = "departures"

// departure is one line of departuresFile.
type departure struct {
	// Left is the time in Departure. It comes first, so that readers can skip lines. Releases up to 1.6.0 omit it, and
	// keep the lines in no order.
	Left int64
	record.Ephemeral
	Departure []byte
}

func timeOfDeparture(line []byte) time.Time {
	if left, ok := leadingNumber(bytes.TrimPrefix(line, []byte(`{"Left":`)), ","); ok {
		return time.UnixMilli(left)
	}
	return time.Time{}
}

// Departures returns the departures at or after since. Unless until is zero, it may leave out those after that.
func Departures(dir string, since, until time.Time) (map[record.Ephemeral]*record.Departure, error) {
	all := map[record.Ephemeral]*record.Departure{}
	err := readPeriod(dir, departuresFile, timeOfDeparture, since, until, func(line string) {
		var l departure
		if json.Unmarshal([]byte(line), &l) != nil {
			return
		}
		if d, err := record.DecodeDeparture(l.Departure); err == nil && d.Left >= since.UnixMilli() {
			all[l.Ephemeral] = &d
		}
	})
	return all, err
}

// Departed records a departure. It is a hook for replica.Hooks.
func (k *Recorder) Departed(s record.Ephemeral, d *record.Departure) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.departureLines) < maxWaitingBytes {
		k.departureLines = appendDeparture(k.departureLines, s, d)
	}
}

// addRestored records the departures that a restore has put into the tree, which no transaction shows.
func (k *Recorder) addRestored() {
	restored, first := map[record.Ephemeral]*record.Departure{}, time.Now().UnixMilli()
	k.r.View(func(v *replica.View) {
		for s, d := range v.Departures() {
			if _, by := d.Authors(); by == record.ByRestore {
				restored[s], first = d, min(first, d.Left)
			}
		}
	})
	recorded, _ := Departures(k.o.Dir, time.UnixMilli(first), time.Time{}) // on an error, a duplicate line does no harm
	for s, d := range restored {
		if recorded[s] == nil {
			k.Departed(s, d)
		}
	}
}

func appendDeparture(text []byte, s record.Ephemeral, d *record.Departure) []byte {
	line, _ := json.Marshal(departure{d.Left, s, d.Append(nil)}) // cannot fail for this type
	return append(append(text, line...), '\n')
}

// departuresSince returns the lines of the departures at or after since, in chronological order.
func departuresSince(dir string, since time.Time) (text []byte, err error) {
	all, err := Departures(dir, since, time.Time{})
	earlier := func(a, b record.Ephemeral) int { return cmp.Or(cmp.Compare(all[a].Left, all[b].Left), a.Compare(b)) }
	for _, s := range slices.SortedFunc(maps.Keys(all), earlier) {
		text = appendDeparture(text, s, all[s])
	}
	return text, err
}

// purgeDepartures deletes the departures before oldest, and the oldest of those that exceed size bytes.
func purgeDepartures(dir string, oldest time.Time, size int64) error {
	text, err := departuresSince(dir, oldest)
	if err != nil {
		return err
	}
	return keepLines(dir, departuresFile, text, size)
}
