package dashboard

import (
	"github.com/hquorum/hquorum/hbasemodel"
)

// address gives host:port, or the name where it is none.
func address(r *hbasemodel.RegionServer) string {
	if r.Server.Host == "" {
		return r.Name
	}
	return r.Server.Address()
}

// serverRow is a region server with what is known of its session. N is its place
// in the grid.
type serverRow struct {
	*hbasemodel.RegionServer
	N       int
	Session *hbasemodel.Session
}

// Servers gives region servers one by one.
func (v *pageView) Servers() part[serverRow] {
	all := v.Snapshot.RegionServers
	place := make(map[*hbasemodel.RegionServer]int, len(all.Rows))
	for i, r := range all.Rows {
		place[r] = i
	}
	sought, only := v.sought(), v.Ask("only")
	found := partOf(v, "part", all, func(r *hbasemodel.RegionServer) bool {
		switch {
		case only == "draining" && !r.Draining, only == "meta" && !r.CarriesMeta:
			return false
		}
		return contains(r.Name+" "+r.Version, sought)
	})
	shown := make([]serverRow, 0, len(found.Rows))
	for _, r := range found.Rows {
		shown = append(shown, serverRow{r.Counted(v.Census()), place[r], v.Session(r.Session)})
	}
	return part[serverRow]{found.Keeping, shown, found.Paging}
}

// Draining gives who takes no more regions.
func (v *pageView) Draining() part[*hbasemodel.DrainingServer] {
	return partOf(v, "draining", v.Snapshot.Draining, nil)
}
