package incident

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
)

// The last heartbeat is estimated from the timeout only if the timeout began with that heartbeat.
func TestLastHeartbeatIsEstimatedOnlyForAnExpiry(t *testing.T) {
	left := time.Unix(1000, 0)
	for cause, want := range map[hbasemodel.Cause]time.Time{
		hbasemodel.CauseExpired:  left.Add(-40 * time.Second),
		hbasemodel.CauseShimDied: {},
	} {
		var d hbasemodel.Leaver
		d.Cause, d.Left, d.TimeoutMs = cause, left, 40_000
		var h apitypes.DescribedEvent
		if explainDeparture(&h, []*hbasemodel.Leaver{&d}); !h.Heard.Equal(want) {
			t.Errorf("%s: got the last heartbeat at %v, want %v", cause, h.Heard, want)
		}
	}
}

// Every kind of event has words, and a topic that a filter offers.
func TestEveryEventHasALabel(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "../../../hbasemodel/event.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	kinds := 0
	ast.Inspect(file, func(n ast.Node) bool {
		spec, ok := n.(*ast.ValueSpec)
		if !ok || len(spec.Values) != 1 {
			return true
		}
		literal, ok := spec.Values[0].(*ast.BasicLit)
		if kind, is := spec.Type.(*ast.Ident); !ok || !is || kind.Name != "EventKind" {
			return true
		}
		text, err := strconv.Unquote(literal.Value)
		if err != nil {
			t.Fatal(err)
		}
		kinds++
		if got := labels[hbasemodel.EventKind(text)]; got.words == "" || !slices.Contains(Topics, got.topic) {
			t.Errorf("%s is told as %+v", text, got)
		}
		return true
	})
	if kinds != len(labels) || kinds < 30 {
		t.Errorf("%d kinds, %d tellings", kinds, len(labels))
	}
}

func TestTableStatesBecomeRows(t *testing.T) {
	for _, c := range []struct {
		states string // "-" is no znode
		step   time.Duration
		rows   string
	}{
		{"- ENABLING ENABLED", time.Second, "00:01 Table created"},
		{"ENABLED DISABLING DISABLED", time.Second, "00:01 Table disabled"},
		{"ENABLED DISABLING DISABLED", time.Minute, "00:00 Table; 01:00 Table disabled"},
		{"ENABLED DISABLING ENABLED", 10 * time.Minute, "00:00 Table; 10:00 Table enabled"},
		{"DISABLED -", 0, "00:00 Table dropped"},
		{"ENABLING -", 0, "00:00 Table's znode removed"},
		{"ENABLING - ENABLED", time.Minute, "00:00 Table's znode removed; 01:00 Table's znode restored"},
		{"ENABLED - ENABLED", time.Minute, "00:00 Table's znode removed; 01:00 Table's znode restored"},
		{"DISABLED - DISABLED", time.Minute, "00:00 Table's znode removed; 01:00 Table's znode restored"},
		{
			"DISABLED - ENABLING ENABLED", time.Second,
			"00:00 Table dropped; 00:02 Table created",
		},
	} {
		all, last, states := []apitypes.DescribedEvent{}, map[string]int{},
			strings.Split(strings.ReplaceAll(c.states, "-", ""), " ")
		for n, state := range states[1:] {
			all = appendTableEvent(all, hbasemodel.Event{
				Kind: hbasemodel.TableState, Name: "z", Old: states[n], New: state,
				Time: time.Time{}.Add(time.Duration(n) * c.step), Origin: hbasemodel.Origin{Path: "/hbase/table/z"},
			}, last)
		}
		var rows []string
		for _, h := range all {
			rows = append(rows, h.Time.Format("04:05 ")+h.Words)
		}
		if got := strings.Join(rows, "; "); got != c.rows {
			t.Errorf("%s: got %q; want %q", c.states, got, c.rows)
		}
	}
}
