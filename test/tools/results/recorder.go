package main

import (
	"bufio"
	"encoding/json"
	"io"
	"path"
	"strings"
	"time"
)

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// lackMarker is the text that suite.Lacks prints.
const lackMarker = ": the machine lacks something: "

// recorder turns the events of one run of a suite into results.
type recorder struct {
	ledger io.Writer
	commit func() string
	now    func() time.Time
	run    Result // what all its results have in common

	checked time.Time          // when it last compared the checkout with run.Commit
	lacking map[[2]string]bool // by package and test
}

// follow copies events, and records each result as it arrives, so that an interruption loses none.
func (r *recorder) follow(in io.Reader, out io.Writer) error {
	r.lacking = map[[2]string]bool{}
	lines := bufio.NewScanner(io.TeeReader(in, out))
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil || e.Package == "" {
			continue // the compiler's output
		}
		if strings.Contains(e.Output, lackMarker) {
			for test := e.Test; test != "."; test = path.Dir(test) { // its parents have not passed either
				r.lacking[[2]string{e.Package, test}] = true
			}
			r.lacking[[2]string{e.Package, ""}] = true
		}
		if (e.Action == pass || e.Action == "skip") && r.lacking[[2]string{e.Package, e.Test}] {
			e.Action = lacks
		}
		if e.Action == pass || e.Action == fail || e.Action == lacks {
			err := r.add(e)
			if err != nil {
				return err
			}
		}
	}
	return lines.Err()
}

// add records a result. From the moment that the checkout changes, the results of the run are dirty.
func (r *recorder) add(e event) error {
	now := r.now()
	if now.Sub(r.checked) > 5*time.Second && !strings.HasSuffix(r.run.Commit, dirty) {
		r.checked = now
		if r.commit() != r.run.Commit {
			r.run.Commit += dirty
		}
	}
	result := r.run
	result.Time, result.Package, result.Test = now.UTC().Truncate(time.Second), e.Package, e.Test
	result.Result, result.Seconds = e.Action, e.Elapsed
	return json.NewEncoder(r.ledger).Encode(result)
}
