//go:build linux

package availability

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

const (
	// goGrace is how much longer than the best-placed Java client a Go client may wait, to find a server.
	goGrace = 5 * time.Second
	// startWrites is how many writes a client's start takes: one for the session, one to create or delete a znode, and
	// a sync.
	startWrites = 3
	// survivableSilence is the longest silence of the quorum that a registration is sure to survive: its timeout, less
	// its safety margin and the interval between two checks.
	survivableSilence = masterTimeout - masterTimeout/10 - masterTimeout/6
)

// goWait is a period in which a Go client was not served.
type goWait struct {
	who         string
	from, until time.Time
	failure     error // nil if the client has only waited
}

// compareWithJava ends the Go clients, and fails if one has fared worse than the Java clients, whose outcome is o.
func (g *goClients) compareWithJava(o *outcome) error {
	g.unready.Wait()
	g.close()
	writes, err := g.java.writes()
	if longest := max(o.write, o.read); g.lost != nil && longest < survivableSilence {
		err = errors.Join(err, fmt.Errorf("Java has waited at most %v, but a Go server says: %w", longest, g.lost))
	}
	var figures []string
	for _, w := range g.waits {
		took, java := w.until.Sub(w.from).Round(100*ms), writes.timeFor(w.from, startWrites).Round(100*ms)
		figures = append(figures, fmt.Sprintf("%s %v (%v)", w.who, took, java))
		if took > java+goGrace {
			err = errors.Join(err, fmt.Errorf("the %s has waited %v; want about Java's %v", w.who, took, java))
		}
		if w.failure != nil && !writes.hasStall(w.from.Add(-goGrace), w.until) {
			err = errors.Join(err, fmt.Errorf("the %s has failed while Java was served: %w", w.who, w.failure))
		}
	}
	g.java.t.Logf("the waits of Go clients (and of Java's): %s", strings.Join(figures, ", "))
	return err
}

// javaWrites holds, for each Java writer, the times at which its writes were answered.
type javaWrites map[int][]time.Time

func (c *clients) writes() (javaWrites, error) {
	text, err := os.ReadFile(c.process.LogFile)
	writes := javaWrites{}
	for line := range strings.Lines(string(text[:min(c.read, len(text))])) {
		var home int
		var waited, at int64
		if n, _ := fmt.Sscanf(line, "%d writer served %d %d", &home, &waited, &at); n == 3 {
			writes[home] = append(writes[home], time.UnixMilli(at))
		}
	}
	return writes, err
}

// timeFor returns how long the fastest writer needed to finish its current write, and n more. It is 0 if none did.
func (w javaWrites) timeFor(from time.Time, n int) (least time.Duration) {
	for _, times := range w {
		i, _ := slices.BinarySearchFunc(times, from, time.Time.Compare)
		if i+n < len(times) && (least == 0 || times[i+n].Sub(from) < least) {
			least = times[i+n].Sub(from)
		}
	}
	return least
}

// hasStall reports whether the period overlaps a gap of more than a second between writes.
func (w javaWrites) hasStall(from, until time.Time) bool {
	times := slices.Concat(slices.Collect(maps.Values(w))...)
	slices.SortFunc(times, time.Time.Compare)
	for i := 1; i < len(times); i++ {
		if times[i].After(from) && times[i-1].Before(until) && times[i].Sub(times[i-1]) > time.Second {
			return true
		}
	}
	return false
}
