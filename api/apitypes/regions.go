package apitypes

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/locate"
)

// Place is a region with what is known of its server.
type Place struct {
	locate.Location
	// Problem says why requests to the region would be in vain, empty if they would
	// not.
	Problem string `json:"problem,omitempty" doc:"why requests to the region would be in vain; missing where they would not"`
	// Unanswered says how calls to its server fail although that is live, and is empty if they do not.
	Unanswered string `json:"unanswered,omitempty" doc:"how calls to its server fail although that is live"`
	// Left is how its server went, nil where it lives, or where that is not known.
	Left *Left `json:"left,omitempty" doc:"when and why the region's server left; missing where it lives, or where that is not known"`
}

// Left is how a server went.
type Left struct {
	At          time.Time        `json:"at,omitzero"`
	Cause       hbasemodel.Cause `json:"cause" enum:"closed,expired,withdrawn,deleted,shim-died,unknown"`
	Explanation string           `json:"explanation,omitempty"`
	Crashed     bool             `json:"crashed,omitempty" doc:"the cause is expired because the process had died"`
	Exit        hbasemodel.Exit  `json:"exit,omitempty" enum:"aborted,stopped"`
}
