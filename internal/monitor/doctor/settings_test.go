package doctor

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
)

func TestOrderOfAListIsNoDifference(t *testing.T) {
	for other, want := range map[string]int{"L3,P6": 0, "P6": 1} {
		m := &membership.Membership{Members: []membership.Member{
			{Settings: map[string]string{"silence": "P6,L3"}}, {Settings: map[string]string{"silence": other}},
		}}
		if got := settingsDiffer(m, time.Time{}); len(got) != want {
			t.Errorf("P6,L3 and %s: got %v; want %d findings", other, got, want)
		}
	}
}
