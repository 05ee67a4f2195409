package history

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
)

func TestRunsSurviveATornLine(t *testing.T) {
	dir, began := t.TempDir(), time.UnixMilli(1772359200000)
	at := func(seconds int) time.Time { return began.Add(time.Duration(seconds) * time.Second) }
	for i, end := range []End{Stopped, Failed, Running} {
		r, err := beginRun(dir, at(10*i), began)
		if err != nil {
			t.Fatal(err)
		}
		if err := r.extend(at(10*i + 5)); err != nil {
			t.Fatal(err)
		}
		if end != Running { // otherwise the server is killed
			err = r.end(end)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(dir, runsFile)
	text, err := os.ReadFile(file)
	if err != nil || os.WriteFile(file, append(text, "177235"...), 0o600) != nil { // a line torn by a power failure
		t.Fatal(err)
	}
	all, err := Runs(dir, at(7))
	want := []Run{{at(10), at(15), Failed}, {at(20), at(25), Running}}
	if err != nil || len(all) != 2 || all[0] != want[0] || all[1] != want[1] {
		t.Errorf("%v, %v, want %v", all, err, want)
	}
	if none, err := Runs(t.TempDir(), began); err != nil || len(none) > 0 {
		t.Errorf("a ZooKeeper's files: %v, %v", none, err)
	}
}

func TestDeparturesAreReadBackUntilPurged(t *testing.T) {
	dir, k := t.TempDir(), New(Options{})
	old := record.Ephemeral{Session: 1, Since: 5, Path: "/hbase/rs/a"}
	left := record.Ephemeral{Session: 2, Since: 6, Path: "/hbase/rs/b\n"}
	why := record.Departure{
		Cause: record.CauseServerDied, Left: 1000, Heard: 900, Silence: 12,
		Connection: record.ConnectionEnded, Server: "s",
	}
	k.Departed(old, &record.Departure{Cause: record.CauseClosed, Left: 10})
	k.Departed(left, &why)
	_, lines, _ := k.takeEntries(nil)
	if err := writeLines(dir, departuresFile, os.O_APPEND, lines); err != nil {
		t.Fatal(err)
	}
	if all, err := Departures(dir, time.Time{}, time.Time{}); err != nil || len(all) != 2 {
		t.Errorf("got %v, %v; want two departures", all, err)
	}
	if err := purgeDepartures(dir, time.UnixMilli(11), 1<<20); err != nil {
		t.Fatal(err)
	}
	if all, err := Departures(dir, time.Time{}, time.Time{}); err != nil || len(all) != 1 || *all[left] != why {
		t.Errorf("got %v, %v; want only the departure %v", all, err, why)
	}
}

// A run whose clock was ahead must not make the present look recorded, or like a gap.
func TestCoveredAfterClockWasAhead(t *testing.T) {
	dir, now := t.TempDir(), time.UnixMilli(1_800_000_000_000)
	var last *run
	for _, began := range []time.Time{now.AddDate(1, 0, 0), now} {
		var err error
		if last, err = beginRun(dir, began, time.Time{}); err != nil {
			t.Fatal(err)
		}
		if err := last.end(Stopped); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := Covered(dir); err != nil || len(got) != 1 || got[0] != last.Run {
		t.Errorf("Covered() = %v, %v; want only %v", got, err, last.Run)
	}
	if (Filler{Dir: dir, Began: now}).beginsHistory(last.Run) {
		t.Error("beginsHistory() = true; want false, because there are older logs")
	}
}

func TestDamagedRunSparesTheNextOne(t *testing.T) {
	const line = "1700000000000 1700000001000 running\n"
	began := time.UnixMilli(1_800_000_000_000)
	want, dir := Run{began, began.Add(time.Second), Stopped}, t.TempDir()
	for bit := range 8 * len(line) {
		damaged := []byte(line)
		damaged[bit/8] ^= 1 << (bit % 8)
		if err := os.WriteFile(filepath.Join(dir, runsFile), damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		r, err := beginRun(dir, began, time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(r.extend(want.Until), r.end(Stopped)); err != nil {
			t.Fatal(err)
		}
		if got, err := Runs(dir, time.Time{}); len(got) == 0 || got[len(got)-1] != want {
			t.Errorf("after %q got the runs %v and %v, want %v last", damaged, got, err, want)
		}
	}
}
