package fault

import (
	"fmt"
)

// This file holds the results of checking an etcd or a directory before a server uses it.

// Verdict is what a Finding means for hquorum.
type Verdict string

// Package backend exports these verdicts under the same names, and documents them.
const (
	Good         Verdict = "ok"
	WorkedAround Verdict = "worked around"
	Unknown      Verdict = "not known"
	Risky        Verdict = "risky"
	Refused      Verdict = "refused"
)

// Finding is the result of one check.
type Finding struct {
	Subject, Found string
	Verdict        Verdict
	Note           string
	Denied         bool // it is Refused for lack of a permission
}

// NewFinding returns a Finding without a note.
func NewFinding(subject, found string) Finding {
	return Finding{Subject: subject, Found: found, Verdict: Good}
}

// With returns f with another verdict and note.
func (f Finding) With(v Verdict, note string) Finding {
	f.Verdict, f.Note = v, note
	return f
}

// Refuse returns a one-line error for the first finding that is Refused, or nil if there is none.
func Refuse(findings []Finding) error {
	for _, f := range findings {
		if f.Verdict != Refused {
			continue
		}
		kind := ErrUnsupported
		if f.Denied {
			kind = ErrRefused
		}
		return fmt.Errorf("%w: %s: %s; %s", kind, f.Subject, f.Found, f.Note)
	}
	return nil
}
