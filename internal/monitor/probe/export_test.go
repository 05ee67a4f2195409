package probe

import (
	"context"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// Monitor turns the probes' results into findings.
type Monitor interface {
	Run(context.Context) error
	Model() *hbasemodel.Model
	Reevaluate()
	Anomalies(parent string) (*doctor.Anomalies, error)
}

// NewMonitor is set by TestMain. Package monitor imports this package, so only an external test may import it.
var NewMonitor func(hbasemodel.Quorum) Monitor
