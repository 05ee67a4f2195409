package hbasemodel

import "time"

// Phase says whether a lookout sees its quorum. Package lookout has its values.
type Phase string

// State says whether the views of a lookout are current.
type State struct {
	Phase Phase `json:"phase" enum:"starting,watching,gone"`
	// Since is when the phase began.
	Since time.Time `json:"since"`
	// Problem says why the quorum is away, empty if it is not. Of a moment of the past that is shown it says why
	// little is known of it. Otherwise it says why the view is Stale, or that it is updated less often.
	Problem string `json:"problem,omitempty"`
	// Aside means that the phase is "gone" only because this server is slower than the others, which serve.
	Aside bool `json:"aside,omitempty" doc:"the view is gone because this server has stepped aside; the others serve"`
	// Stale means that some of the view is missing or old for a reason within hquorum, such as a failed part.
	Stale bool `json:"stale,omitempty" doc:"some of the view is missing or old, and problem says why"`
	// Hidden tells a visitor that something about the clusters is left out, and how to see it.
	Hidden string `json:"hidden,omitempty" doc:"says that protected names and data are left out, and how to see them"`
}
