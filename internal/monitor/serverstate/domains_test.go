package serverstate

import (
	"fmt"
	"slices"
	"testing"
)

// fleet returns 20 racks of 50 servers, whose sessions are spread over three members.
func fleet(name string) (all []Placement) {
	for i := range 1000 {
		all = append(all, Placement{
			Host:    fmt.Sprintf(name, i/50, i%50),
			Address: fmt.Sprintf("10.20.%d.%d:40000", i/50, i%50), Member: string(rune('a' + i%3)),
		})
	}
	return all
}

func TestSharedDomainsDescribeTheFailedServers(t *testing.T) {
	racks := fleet("hb-r%02d-n%02d.dc.example")
	unaddressed := func(name string) []Placement {
		all := fleet(name)
		for i := range all {
			all[i].Address = ""
		}
		return all
	}
	partly := slices.Clone(racks)
	partly[0].Address = ""
	rack7 := func(i int) bool { return i >= 350 && i < 380 }
	for _, c := range []struct {
		name    string
		servers []Placement
		fails   func(i int) bool
		want    string
	}{
		{"a part of a rack", racks, rack7, "30 of the 50 servers in 10.20.7.0/24 (hb-r07-*)"},
		{"a rack", racks, func(i int) bool { return i/50 == 7 }, "all 50 servers in 10.20.7.0/24 (hb-r07-*)"},
		{
			"a rack and one more", racks, func(i int) bool { return rack7(i) || i == 0 },
			"31 servers, 30 of them in 10.20.7.0/24 (hb-r07-*),",
		},
		{"an address is not known", partly, rack7, "30 servers in 10.20.7.0/24 (hb-r07-*)"},
		{"names without dashes", unaddressed("r%dn%d"), rack7, "30 of the 50 servers named r7*"},
		{"a domain", unaddressed("n%[2]d.rack%[1]d.example"), rack7, "30 of the 50 servers named *.rack7.example"},
		{"IP addresses as names", unaddressed("10.1.%d.%d"), rack7, "30 of the 50 servers in 10.1.7.0/24"},
		{"IPv6", unaddressed("fd00:0:0:%d::%d"), rack7, "30 of the 50 servers in fd00:0:0:7::/64"},
		{"a member", racks, func(i int) bool { return i%3 == 1 }, "all 333 servers connected to hquorum member b"},
		{"two of one member, by chance", racks, func(i int) bool { return i == 0 || i == 300 }, "2 servers"},
		{"here and there", racks, func(i int) bool { return i%100 == 0 }, "10 servers"},
		{"all", racks, func(int) bool { return true }, "1,000 servers"},
		{
			"a host", []Placement{{Host: "a-1"}, {Host: "a-1"}, {Host: "b-1"}}, func(i int) bool { return i < 2 },
			"both servers on a-1",
		},
		{
			"what all have", []Placement{{Host: "rs-1.x"}, {Host: "rs-2.x"}, {Host: "rs-3.x"}},
			func(i int) bool { return i < 2 }, "2 servers",
		},
	} {
		var affected, others []Placement
		for i, s := range c.servers {
			if c.fails(i) {
				affected = append(affected, s)
			} else {
				others = append(others, s)
			}
		}
		if got := FindSharedDomains(affected, others).Describe(len(affected), "servers"); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestPartitionFindsRacks(t *testing.T) {
	for want, server := range map[string]func(rack, n int) Placement{
		"hb-r07-*": func(r, n int) Placement {
			return Placement{Host: fmt.Sprintf("hb-r%02d-n%02d.example", r, n)}
		},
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
