package incident

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

func TestHeadingsSayWhatHappened(t *testing.T) {
	for summary, want := range map[string]string{
		"1 region of table orders is offline":               "1 region of orders was offline for 4 min",
		"27 regions of 3 tables are offline":                "27 regions of 3 tables were offline for 4 min",
		"HBase was not shut down, but no master is running": "but no master was running for 4 min",
		"No master is active, although 1 backup is waiting": "No master was active for 4 min",
		"Writes hang on rs2:1":                              "Writes hung on rs2:1 for 4 min",
		"rs2:1 is paused: its machine answers":              "rs2:1 was paused for 4 min",
		"hbase:meta is OPEN on rs1, which is down":          "which is down, with effects for 4 min",
		"Region server rs2:1 aborted: the disk is full":     "Region server rs2:1 aborted, with effects for 4 min",
		"The id of the cluster was a and is now b":          "is now b, with effects for 4 min",
		"Reads of table a fail (one of 2 such cases)":       "Reads of a failed for 4 min",
	} {
		f, p := quietFacts(t), problem("A5", doctor.Critical, 10, 14)
		p.Summary = summary
		f.Problems = []Problem{p}
		if got := Tell(f).Outages[0].Text; !strings.HasSuffix(got, want) {
			t.Errorf("%q: got the heading %q; want it to end with %q", summary, got, want)
		}
	}
}

func TestOverview(t *testing.T) {
	f := quietFacts(t)
	f.To, f.Verdicts = minute(60), []apitypes.Period{{minute(-9), minute(7), "healthy"}, {minute(50), minute(99), unchecked}}
	f.Problems = []Problem{
		problem("A5", doctor.Critical, -5, 1), problem("M2", doctor.Critical, 52, 54),
		problem("P3", doctor.Warning, 20, 30),
	}
	if got, want := Tell(f).Overview, "2 outages, 3 min in all; 1 warning; watched for 17 of 60 min"; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
	f.Problems[1].Unseen = true
	if got := Tell(f); !strings.Contains(got.Overview, "at least 3 min") ||
		!strings.Contains(got.Outages[2].Text, "at least 2 min") {
		t.Errorf("an unseen end: got %q and %q; want lower bounds", got.Overview, got.Outages[2].Text)
	}
	if got, want := describeWatch(time.Hour-time.Second, time.Hour), "watched for all but 1 s of 60 min"; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
}

func TestCauseOfAPauseIsThePause(t *testing.T) {
	for paused, want := range map[bool]string{true: "cause: it paused", false: "cause: it fell silent"} {
		f, server := quietFacts(t), sourcetest.Server(1)
		q := sourcetest.NewQuorum(func() time.Time { return minute(0) })
		q.Cluster(3, 0)
		model := hbasemodel.New(hbasemodel.Options{})
		q.Leave("/hbase/rs/"+server.String(), hbasemodel.Departure{
			Cause: hbasemodel.CauseExpired, Paused: paused, Heard: minute(10), Left: minute(11),
		})
		q.Tell(model)
		f.Snapshot, _ = model.Snapshot("/hbase")
		f.Events = []hbasemodel.Event{{Time: minute(13), Kind: hbasemodel.RegionServerRestarted, Server: server}}
		f.Problems = []Problem{problem("R6", doctor.Warning, 10, 11)}
		f.Problems[0].Subject = server.String()
		o := Tell(f).Outages[0]
		got := fmt.Sprint(o.Text, o.Details)
		if !strings.Contains(got, want) || !strings.Contains(got, "down for 3 min") || len(o.Entries) != 3 {
			t.Errorf("got %q and %d entries; want %q, 3 min and 3 entries", got, len(o.Entries), want)
		}
		for _, e := range o.Entries {
			if !e.Told {
				t.Errorf("got %q again; want the cause and the cure once", e.Text)
			}
		}
	}
}
