package main

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// fixture is a checkout at a commit, with its ledger.
type fixture struct {
	*testing.T
	commit string
	clock  time.Time
	ledger bytes.Buffer
}

// run records a run of the suite s. A step is "ACTION PACKAGE TEST", "end RESULT", or "edit" for a changed checkout.
func (b *fixture) run(partial bool, steps ...string) {
	b.Helper()
	r := &recorder{
		ledger: &b.ledger, run: Result{Suite: "s", Commit: b.commit, Seed: "7", Partial: partial},
		commit: func() string { return b.commit },
		now:    func() time.Time { b.clock = b.clock.Add(time.Minute); return b.clock },
	}
	var events bytes.Buffer
	flush := func() error { return r.follow(&events, io.Discard) }
	var err error
	for _, step := range steps {
		switch words := append(strings.Fields(step), "", ""); words[0] {
		case "edit":
			err = flush()
			b.commit += dirty
		case "end":
			b.must(flush())
			err = r.add(event{Action: words[1], Elapsed: 90})
		case "lack":
			err = json.NewEncoder(&events).Encode(event{"output", words[1], words[2], "a.go:1" + lackMarker + "root",
				0})
		default:
			err = json.NewEncoder(&events).Encode(event{Action: words[0], Package: words[1], Test: words[2]})
		}
		b.must(err)
	}
	b.must(flush())
}

func (b *fixture) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// want checks the suite's row of the status, and what is left to run of the packages p and q.
func (b *fixture) want(row, left string) {
	b.Helper()
	file := filepath.Join(b.TempDir(), "results")
	b.must(os.WriteFile(file, append(b.ledger.Bytes(), `{"time":"half a li`...), 0o600))
	all, err := load(file)
	b.must(err)
	var table strings.Builder
	err = all.status(&table, []string{"s"}, b.commit, []string{"new", "old"})
	_, got, _ := strings.Cut(table.String(), "\n")
	got = strings.Join(strings.Fields(got), " ")
	if got != row || (err == nil) != strings.HasPrefix(row, "s passed") {
		b.Errorf("got the status %q, %v; want %q, and an error unless it has passed", got, err, row)
	}
	if got := all.resume("s", b.commit, []string{"p", "q"}); got != left {
		b.Errorf("got %q left to run; want %q", got, left)
	}
}

var passingRun = []string{"pass p A", "skip p Other", "pass p", "pass q B", "pass q", "end pass"}

func TestResultBelongsToItsCommit(t *testing.T) {
	b := &fixture{T: t, commit: "old"}
	b.want("s not run never", "p\nq\n")
	b.run(false, passingRun...)
	b.commit = "new"
	b.want("s not run old (HEAD~1)", "p\nq\n")
	b.run(false, passingRun...)
	b.want("s passed 1m30s new (HEAD)", "")
}

func TestInterruptedRunContinues(t *testing.T) {
	b := &fixture{T: t, commit: "new"}
	b.run(false, "pass p A", "pass p", "pass q B", "pass q C", "pass q D/first")
	b.want("s interrupted never", "q ^(B|C)$\n")
	b.run(false, "pass q D/first", "pass q D", "pass q", "end pass")
	b.want("s passed 1m30s new (HEAD)", "")
}

func TestFailureStaysOnRecord(t *testing.T) {
	b := &fixture{T: t, commit: "new"}
	b.run(false, "pass p A", "fail p B/x", "fail p B", "fail p", "pass q", "end fail")
	b.want("s FAILED 1m30s never B/x (seed 7)", "p ^(A)$\n")
	b.run(false, "pass p B", "pass p", "end pass")
	b.want("s passed 3m0s new (HEAD) B/x (seed 7)", "")
}

func TestPackageThatFailsByItselfRunsWhole(t *testing.T) {
	b := &fixture{T: t, commit: "new"}
	b.run(false, "pass p A", "fail p", "pass q", "end fail")
	b.want("s FAILED 1m30s never p (seed 7)", "p\n")
}

func TestPartialRunProvesOnlyFailures(t *testing.T) {
	b := &fixture{T: t, commit: "new"}
	b.run(true, passingRun...)
	b.want("s not run never", "p\nq\n")
	b.run(false, passingRun...)
	b.run(true, "fail q B/x", "fail q B", "fail q", "end fail")
	b.want("s FAILED 1m30s never B/x (seed 7)", "q\n")
}

func TestLackIsNoPass(t *testing.T) {
	b := &fixture{T: t, commit: "new"}
	b.run(false, "pass p A", "lack p B/x", "skip p B/x", "pass p B", "pass p", "pass q", "end lacks")
	b.want("s the machine lacks something 1m30s never", "p ^(A)$\n")
}

func TestDirtyCheckoutProvesNothing(t *testing.T) {
	b := &fixture{T: t, commit: "new"}
	b.run(false, "pass p A", "edit", "pass p", "pass q", "end pass")
	b.run(false, passingRun...)
	b.want("s not run never", "p\nq\n")
	b.commit = "new"
	b.want("s interrupted never", "p ^(A)$\nq\n")
}
