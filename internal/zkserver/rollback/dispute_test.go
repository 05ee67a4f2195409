package rollback

import (
	"slices"
	"testing"
	"time"
)

func TestDisputants(t *testing.T) {
	now := time.Now()
	got := Disputants(map[string]Dispute{
		"open":     {Loss{After: 6, Noticed: now.Add(-time.Hour)}},
		"accepted": {Loss{After: 5, Noticed: now}},
		"gone":     {Loss{After: 6, Noticed: now.Add(-25 * time.Hour)}},
	}, []Loss{{After: 5}}, now)
	if want := []string{"open"}; !slices.Equal(got, want) {
		t.Errorf("Disputants = %q; want %q", got, want)
	}
}
