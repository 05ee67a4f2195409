package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// The possible results. lacks means that a test was skipped because the machine lacks something, which is not a pass.
const pass, fail, lacks = "pass", "fail", "lacks"

// dirty is the suffix of a commit whose checkout had uncommitted changes. No result counts on such a commit.
const dirty = "-dirty"

// Result is the result of one test. If Test is empty, it is the result of a package, and if Package is empty too, of
// the whole suite.
type Result struct {
	Time    time.Time `json:"time"`
	Commit  string    `json:"commit"`
	Suite   string    `json:"suite"`
	Package string    `json:"package,omitempty"`
	Test    string    `json:"test,omitempty"`
	Result  string    `json:"result"`
	Seed    string    `json:"seed"`
	Seconds float64   `json:"seconds"`
	// Partial means that the run selected only some tests, or used extra flags or another binary. Only its failures
	// count.
	Partial bool `json:"partial,omitempty"`
}

// ledger holds all results, the oldest first.
type ledger []Result

func load(file string) (all ledger, err error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for line := range bytes.Lines(text) {
		var r Result
		if json.Unmarshal(line, &r) == nil { // a crash of the machine can leave half a line
			all = append(all, r)
		}
	}
	return all, err
}

// relevant returns the results of a suite that count for a commit.
func (l ledger) relevant(suite, commit string) (all ledger) {
	for _, r := range l {
		if r.Suite == suite && r.Commit == commit && !strings.HasSuffix(commit, dirty) &&
			(!r.Partial || r.Result == fail) {
			all = append(all, r)
		}
	}
	return all
}

// suiteState is the progress of a suite on a commit.
type suiteState struct {
	result   string // the latest; empty if the suite has never ended
	began    bool
	failures []string // the tests that have ever failed
	seconds  float64
}

func (l ledger) state(suite, commit string) (s suiteState) {
	for _, r := range l.relevant(suite, commit) {
		s.began = true
		if r.Package == "" || r.Result == fail {
			s.result = r.Result
		}
		if r.Package == "" && !r.Partial {
			s.seconds += r.Seconds
		}
		// A failed subtest also fails its test, its package and the suite. List only the innermost failure.
		within := func(f string) bool { return r.Test == "" || strings.HasPrefix(f, r.Test+"/") }
		if r.Result == fail && !slices.ContainsFunc(s.failures, within) {
			s.failures = append(s.failures, cmp.Or(r.Test, r.Package, suite)+" (seed "+r.Seed+")")
		}
	}
	return s
}

// resume returns a line for each package that has not passed on a commit. If some of its tests have passed, the
// package's name is followed by a pattern for go test -skip.
func (l ledger) resume(suite, commit string, packages []string) string {
	passed := map[string]map[string]bool{} // by package and test; the latest result counts
	blamed := map[string]bool{}            // packages in which a test has just failed
	for _, r := range l.relevant(suite, commit) {
		if passed[r.Package] == nil {
			passed[r.Package] = map[string]bool{}
		}
		switch test, _, sub := strings.Cut(r.Test, "/"); {
		case r.Result == fail && r.Test == "" && !blamed[r.Package]: // any of its tests may be the cause
			clear(passed[r.Package])
		case r.Result != pass:
			delete(passed[r.Package], test)
			delete(passed[r.Package], "")
		case !sub:
			passed[r.Package][test] = true
		}
		blamed[r.Package] = r.Test != "" && (blamed[r.Package] || r.Result == fail)
	}
	var lines strings.Builder
	for _, p := range packages {
		switch tests := slices.Sorted(maps.Keys(passed[p])); {
		case passed[p][""]:
		case len(tests) == 0:
			fmt.Fprintln(&lines, p)
		default:
			fmt.Fprintf(&lines, "%s ^(%s)$\n", p, strings.Join(tests, "|"))
		}
	}
	return lines.String()
}

// status prints a row for each suite. history has the checkout's commits, the latest first.
func (l ledger) status(out io.Writer, suites []string, commit string, history []string) error {
	short := func(commit string) string { return commit[:min(len(commit), 10)] }
	words := map[string]string{pass: "passed", fail: "FAILED", lacks: "the machine lacks something"}
	ended := map[string]bool{} // commits on which any suite has ended
	for _, r := range l {
		ended[r.Commit] = ended[r.Commit] || r.Package == ""
	}
	table, missing := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0), 0
	_, _ = fmt.Fprintln(table, "SUITE\tON THIS COMMIT\tTOOK\tLAST PASSED\tFAILURES ON THIS COMMIT") // see Flush
	for _, suite := range suites {
		s, took, last := l.state(suite, commit), "", "never"
		if s.result != pass {
			missing++
		}
		if s.seconds > 0 {
			took = (time.Duration(s.seconds) * time.Second).String()
		}
		if i := slices.IndexFunc(history, func(c string) bool {
			return ended[c] && l.state(suite, c).result == pass
		}); i >= 0 {
			last = short(history[i]) + " (HEAD" + strings.TrimSuffix(fmt.Sprint("~", i), "~0") + ")"
		}
		here := cmp.Or(words[s.result], map[bool]string{true: "interrupted", false: "not run"}[s.began])
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", suite, here, took, last, strings.Join(s.failures, ", "))
	}
	err := table.Flush()
	switch {
	case err != nil:
		return err
	case strings.HasSuffix(commit, dirty):
		return errors.New("the checkout has changes, so nothing counts as passed: commit them first")
	case missing > 0:
		return fmt.Errorf("%d of %d suites have not passed on %s: run make test-missing", missing, len(suites),
			short(commit))
	}
	return nil
}
