// Package traffic defines what a quorum records of its clients' failed attempts, for the doctor and the screens.
package sourceapi

import (
	"context"

	"github.com/hquorum/hquorum/hbasemodel"
)

// TrafficRecorder is a hbasemodel.Quorum that records what clients did in vain.
type TrafficRecorder interface {
	hbasemodel.Quorum
	// Traffic returns those records. The error matches hbasemodel.ErrNotTold if they are not known.
	Traffic(ctx context.Context) (*hbasemodel.Traffic, error)
}
