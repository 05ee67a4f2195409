package probe_test

import (
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/probe"
)

func TestMain(m *testing.M) {
	probe.NewMonitor = func(q hbasemodel.Quorum) probe.Monitor { return monitor.New(monitor.Options{Quorum: q}) }
	m.Run()
}
