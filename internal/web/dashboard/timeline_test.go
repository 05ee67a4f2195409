package dashboard

import (
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

func TestHappenings(t *testing.T) {
	server := payload.ServerName{Host: "a", Port: 1, StartCode: 2}
	for _, c := range []struct {
		event                 hbasemodel.Event
		subject, change, sign string
	}{
		{
			hbasemodel.Event{Kind: hbasemodel.RegionServerOffline, Server: server, Cause: hbasemodel.CauseExpired},
			"a,1,2", "", "critical",
		},
		{hbasemodel.Event{Kind: hbasemodel.MasterElected, Server: server, Old: "b,1,1"}, "a,1,2", "before: b,1,1", "good"},
		{hbasemodel.Event{Kind: hbasemodel.MetaMoved, Server: server, Old: "b,1,1", New: "a,1,2"}, "a,1,2", "before: b,1,1", "good"},
		{hbasemodel.Event{Kind: hbasemodel.MetaMoved, Server: server, Old: "a,1,2", New: "a,1,2"}, "a,1,2", "", "good"},
		{hbasemodel.Event{Kind: hbasemodel.TableState, Name: "t", Old: "ENABLED", New: "DISABLED"}, "t", "ENABLED → DISABLED", "plain"},
		{hbasemodel.Event{Kind: hbasemodel.TableState, Name: "t", Old: "ENABLED"}, "t", "ENABLED → gone", "plain"},
		{hbasemodel.Event{Kind: hbasemodel.AnomalyRaised, Name: "M2", New: "critical"}, "M2 no-master", "", "critical"},
		{hbasemodel.Event{Kind: hbasemodel.AnomalyDoubtful, Name: "M2", New: "critical"}, "M2 no-master", "", "plain"},
		{hbasemodel.Event{Kind: hbasemodel.ClusterUp, Cluster: "/hbase"}, "/hbase", "", "good"},
		{hbasemodel.Event{Kind: "new-kind", Cluster: "/hbase"}, "/hbase", "", "plain"},
	} {
		if h := newEventRow(incident.Describe(c.event)); h.Subject != c.subject || h.Change != c.change ||
			h.Sign != c.sign || h.Words == "" {
			t.Errorf("%+v is shown as %q %q %q %q", c.event, h.Words, h.Subject, h.Change, h.Sign)
		}
	}
}
