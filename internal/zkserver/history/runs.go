package history

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Run is a period in which a server recorded every change.
type Run struct {
	Since, Until time.Time
	End          End
}

// End describes how a Run ended.
type End string

// The ways in which a Run can end.
const (
	// Running means that the run continues, or that the server was killed.
	Running End = "running"
	// Stopped means that the server shut down cleanly.
	Stopped End = "stopped"
	// Failed means that changes were lost, for example because the disk was full or too slow.
	Failed End = "failed"
)

// runsFile names the file that has one Run per line. All lines have the same length, so the last one can be
// overwritten in place, which works even on a full disk.
const (
	runsFile     = "runs"
	runFormat    = "%013d %013d %-7s\n"
	runLineBytes = 13 + 1 + 13 + 1 + 7 + 1
)

// Runs returns the runs that ended at or after since, oldest first. There are none in a history that only
// hquorum 1.0 has written, or in ZooKeeper's data.
func Runs(dir string, since time.Time) ([]Run, error) { return readRuns(dir, runsFile, since) }

func readRuns(dir, name string, since time.Time) (all []Run, err error) {
	err = readLines(dir, name, func(line string) {
		var began, reached int64
		var r Run
		if n, _ := fmt.Sscanf(line, "%13d %13d %s", &began, &reached, &r.End); n < 3 {
			return
		}
		if r.End != Running && r.End != Stopped { // a damaged word may be too long to be written back
			r.End = Failed
		}
		if r.Since, r.Until = time.UnixMilli(began), time.UnixMilli(reached); !r.Until.Before(since) {
			all = append(all, r)
		}
	})
	return all, err
}

func runLines(all []Run) (text []byte) {
	for _, r := range all {
		text = fmt.Appendf(text, runFormat, r.Since.UnixMilli(), r.Until.UnixMilli(), r.End)
	}
	return text
}

// run is the current Run. It keeps the last line of runsFile up to date.
type run struct {
	Run
	out    *os.File
	offset int64 // offset of its line
}

// beginRun starts a run at began, and deletes the runs that ended before forget.
func beginRun(dir string, began, forget time.Time) (*run, error) {
	before, err := Runs(dir, forget)
	if err != nil {
		return nil, err
	}
	r := &run{Run: Run{Since: began, Until: began, End: Running}, offset: int64(len(before)) * runLineBytes}
	if err := writeLines(dir, runsFile, os.O_TRUNC, runLines(append(before, r.Run))); err != nil {
		return nil, err
	}
	r.out, err = os.OpenFile(filepath.Join(dir, runsFile), os.O_WRONLY, 0)
	return r, err
}

// extend records that the history is complete up to until.
func (r *run) extend(until time.Time) error {
	if r.Until = until; until.Before(r.Since) { // the clock was set back
		r.Since = until
	}
	_, err := r.out.WriteAt(runLines([]Run{r.Run}), r.offset)
	return err
}

// end records how the run ended, and closes the file.
func (r *run) end(how End) error {
	r.End = how
	return errors.Join(r.extend(r.Until), r.out.Close())
}
