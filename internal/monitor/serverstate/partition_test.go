package serverstate

import (
	"fmt"
	"testing"
)

func TestPartition(t *testing.T) {
	for want, server := range map[string]func(rack, n int) Placement{
		"hb-r07-*":     func(r, n int) Placement { return Placement{Host: fmt.Sprintf("hb-r%02d-n%02d.example", r, n)} },
		"*.r7.example": func(r, n int) Placement { return Placement{Host: fmt.Sprintf("n%d.r%d.example", n, r)} },
		"10.0.7.0/24": func(r, n int) Placement {
			return Placement{Host: fmt.Sprintf("n%d", r*50+n), Address: fmt.Sprintf("10.0.%d.%d:1", r, n)}
		},
		"h7":   func(r, _ int) Placement { return Placement{Host: fmt.Sprintf("h%d", r)} },
		"none": func(r, n int) Placement { return Placement{Host: fmt.Sprintf("n%d.example", r*50+n)} },
	} {
		var servers []Placement
		for i := range 1000 {
			servers = append(servers, server(i/50, i%50))
		}
		got := "none"
		if names := Partition(servers); names != nil {
			got = names[7*50+3]
		}
		if got != want {
			t.Errorf("%+v is in the group %q, want %q", servers[7*50+3], got, want)
		}
	}
}
