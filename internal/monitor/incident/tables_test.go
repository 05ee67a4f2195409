package incident

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
)

func TestStoryOfATable(t *testing.T) {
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
		all, last, states := []apitypes.DescribedEvent{}, map[string]int{}, strings.Split(strings.ReplaceAll(c.states, "-", ""), " ")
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
