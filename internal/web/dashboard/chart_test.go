package dashboard

import (
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

func hour(h int) time.Time { return time.Date(2026, 3, 1, h, 0, 0, 0, time.UTC) }

// A lane shows its value at the cursor, and a gap is as long as the server was down.
func TestLaneShowsItsValueAtTheCursor(t *testing.T) {
	c := &chart{From: hour(0), To: hour(10), At: hour(4)}
	points := []point{{hour(1), 3}, {hour(3), 2}, {hour(5), 4}}
	want := lane{
		"Servers", "2", "4", "4", "M100.0 40H100.0V11.5H300.0V21.0H500.0V2.0H1000V40Z", "3600:3 10800:2 18000:4",
	}
	if got := c.lane("Servers", points); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	down := incident.Absence{From: hour(1), Until: hour(1).Add(22 * time.Second)}
	c.addGaps([]incident.Absence{{From: hour(-2), Until: hour(-1)}, down})
	if len(c.Gaps) != 1 || !c.Gaps[0].From.Equal(down.From) || !c.Gaps[0].Until.Equal(down.Until) {
		t.Errorf("got the gaps %+v; want only %+v", c.Gaps, down)
	}
}

// Events at about the same time share one mark, which has the tone of the worst.
func TestCloseEventsShareOneMark(t *testing.T) {
	at := func(minute int, kind hbasemodel.EventKind) apitypes.DescribedEvent {
		return incident.Describe(hbasemodel.Event{Kind: kind,
			Time: hour(1).Add(time.Duration(minute) * time.Minute), Name: "x"})
	}
	all := []apitypes.DescribedEvent{
		at(-120, hbasemodel.TableState), at(0, hbasemodel.RegionServerOnline), at(1, hbasemodel.RegionServerOffline),
		at(2, hbasemodel.DrainStart), at(2, hbasemodel.DrainStop),
		at(2, hbasemodel.NamespaceAdded), at(60, hbasemodel.PeerAdded),
	}
	want := []mark{
		{10, hour(1), apitypes.Bad, "Region server left: x; Region server joined: x; Draining started: x; and 2 more"},
		{20, hour(2), apitypes.Plain, "Peer added: x"},
	}
	if got := marks(&chart{From: hour(0), To: hour(10)}, all); !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestTicksFallOnWholeHours(t *testing.T) {
	got := ticks(&chart{From: hour(0).Add(30 * time.Minute), To: hour(8).Add(30 * time.Minute)})
	if len(got) != 8 || got[0] != (tick{6.25, "01:00"}) {
		t.Errorf("got %+v; want 8 ticks, the first at 6.25 for 01:00", got)
	}
}
