package fault

import (
	"fmt"
)

// Verdict is what a Finding means for hquorum.
type Verdict string

// Package backend offers these verdicts under the same names, and describes them.
const (
	Good    Verdict = "ok"
	Around  Verdict = "worked around"
	Unknown Verdict = "not known"
	Risky   Verdict = "risky"
	Refused Verdict = "refused"
)

// Finding is one thing that was looked at.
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

// Refuse returns the first reason not to start, in one line.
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
