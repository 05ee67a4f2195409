package apitypes

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/locate"
)

// Place is the location of a region, with the state of its server.
type Place struct {
	locate.Location
	// Problem is the reason why requests to the region would fail, or empty.
	Problem string `json:"problem,omitempty" doc:"why requests to the region would be in vain; missing where they would not"` //nolint:lll // a tag cannot be split
	// Transition is set besides Problem if that is probably HBase's routine work, and over in seconds. It completes
	// "the region is", as in "being split".
	Transition string `json:"transition,omitempty" doc:"set if the problem is probably routine, such as: being split"`
	// Unanswered describes how calls to the server fail although it is live. It is empty if they do not.
	Unanswered string `json:"unanswered,omitempty" doc:"how calls to its server fail although that is live"`
	// Left describes the departure of the server. It is nil if the server is live, or if its departure is not known.
	Left *Left `json:"left,omitempty" doc:"when and why the region's server left; missing where it lives, or where that is not known"` //nolint:lll // a tag cannot be split
}

// Left describes when and why a server left.
type Left struct {
	At          time.Time        `json:"at,omitzero"`
	Cause       hbasemodel.Cause `json:"cause" enum:"closed,expired,withdrawn,deleted,shim-died,unknown"`
	Explanation string           `json:"explanation,omitempty"`
	Crashed     bool             `json:"crashed,omitempty" doc:"the cause is expired because the process had died"`
	Exit        hbasemodel.Exit  `json:"exit,omitempty" enum:"aborted,stopped"`
}
