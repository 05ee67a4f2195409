package dashboard

import (
	"slices"
	"strings"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file supplies the list of region servers, the servers that left, and the page of one server. That page is about
// an address, so it follows a server through its restarts.

// address returns a server's host:port, or its znode's name if that cannot be parsed.
func address(r *hbasemodel.RegionServer) string {
	if r.Server.Host == "" {
		return r.Name
	}
	return r.Server.Address()
}

// serverRow is a live region server. N is its index in the grid. Session is nil if it is not known.
type serverRow struct {
	*hbasemodel.RegionServer
	N       int
	Session *hbasemodel.Session
	Trouble serverstate.Trouble
}

func (v *pageView) serverRow(r *hbasemodel.RegionServer, n int) serverRow {
	row := serverRow{new(*r.Counted(v.Census())), n, v.Session(r.Session), v.Troubles()[r.Name]}
	if reports := v.Reports(); reports != nil {
		if load, known := reports.Servers[r.Name]; known {
			row.Load = &load
		}
	}
	return row
}

// Servers returns a page of the region servers that match the filters, the hurt ones first.
func (v *pageView) Servers() part[serverRow] {
	all := *v.Snapshot.RegionServers
	place := make(map[*hbasemodel.RegionServer]int, len(all.Rows))
	for i, r := range all.Rows {
		place[r] = i
	}
	all.Rows = firstThose(all.Rows, func(r *hbasemodel.RegionServer) bool { return v.Troubles()[r.Name] != "" })
	sought, only := v.sought(), v.Ask("only")
	found := partOf(v, "part", &all, func(r *hbasemodel.RegionServer) bool {
		switch {
		case only == "draining" && !r.Draining, only == "meta" && !r.CarriesMeta:
			return false
		}
		return sought == "" || contains(r.Name+" "+r.Version, sought)
	})
	shown := make([]serverRow, 0, len(found.Rows))
	for _, r := range found.Rows {
		shown = append(shown, v.serverRow(r, place[r]))
	}
	return part[serverRow]{found.Keeping, shown, found.Paging}
}

// Draining returns a page of the servers that take no more regions.
func (v *pageView) Draining() part[*hbasemodel.DrainingServer] {
	return partOf(v, "draining", v.Snapshot.Draining, nil)
}

// departuresPerPage is how many groups of departures a list shows at once.
const departuresPerPage = 8

// Departures returns groups of servers that left together. The page of the region servers has no masters.
func (v *pageView) Departures() part[*apitypes.Loss] {
	all := v.Snapshot.Departures
	departed := all.Rows
	if sought := v.sought(); v.Page.path == "servers" {
		departed = slices.DeleteFunc(slices.Clone(departed), func(l *hbasemodel.Leaver) bool {
			return l.Role != hbasemodel.RoleRegionServer || !contains(l.Name, sought)
		})
	}
	rows, p := pagedBy(v, "left", departuresPerPage, incident.Losses(v.Snapshot, departed, v.knownSessions()), nil)
	return part[*apitypes.Loss]{all.Keeping, rows, p}
}

// ServerAddress returns host:port of the requested server. The parameter may also be its full name.
func (v *pageView) ServerAddress() string { return short(strings.TrimSpace(v.Ask("name"))) }

// liveRegionServer returns the latest region server that has a znode for the requested address, or nil.
func (v *pageView) liveRegionServer() (latest *hbasemodel.RegionServer) {
	is := hasAddress(v.ServerAddress())
	for _, r := range v.Snapshot.RegionServers.Rows {
		if is(r.Server, r.Name) && (latest == nil || latest.Server.StartCode < r.Server.StartCode) {
			latest = r
		}
	}
	return latest
}

// predecessors returns the servers that have left the requested address, the latest first.
func (v *pageView) predecessors() (all []*hbasemodel.Leaver) {
	is := hasAddress(v.ServerAddress())
	for _, l := range v.Snapshot.Departures.Rows {
		if is(l.Server, l.Name) {
			all = append(all, l)
		}
	}
	return all
}

// Predecessors returns a page of the servers that have left the requested address.
func (v *pageView) Predecessors() part[*hbasemodel.Leaver] {
	rows, p := pagedBy(v, "left", departuresPerPage, v.predecessors(), nil)
	return part[*hbasemodel.Leaver]{v.Snapshot.Departures.Keeping, rows, p}
}

// serverCard is the process at an address. If it has no znode, then RegionServer and Master are both nil.
type serverCard struct {
	RegionServer *serverRow
	Master       *masterTile
	Session      *hbasemodel.Session
	// Left is the last departure from the address, or nil.
	Left *hbasemodel.Leaver
	// Problems are the warnings and critical findings that name the address.
	Problems []doctor.Anomaly
}

// Server returns the card of the requested server.
func (v *pageView) Server() (c serverCard) {
	is := hasAddress(v.ServerAddress())
	for _, m := range v.Masters() {
		if m.Master != nil && c.Master == nil && is(m.Server, "") {
			c.Master, c.Session = &m, v.Session(m.Session)
		}
	}
	if r := v.liveRegionServer(); r != nil {
		c.RegionServer = new(v.serverRow(r, 0))
		c.Session = c.RegionServer.Session
	}
	v.shownSessions = []*hbasemodel.Session{c.Session}
	if left := v.predecessors(); len(left) > 0 {
		c.Left = left[0]
	}
	isHere := func(name string) bool { return strings.EqualFold(short(name), v.ServerAddress()) }
	names := func(message string) bool { return slices.ContainsFunc(codeOrServer.FindAllString(message, -1), isHere) }
	for _, a := range v.assessment().Rows {
		if i := slices.IndexFunc(a.Instances, func(i doctor.Instance) bool { return names(i.Message) }); i >= 0 {
			a.Severity, a.Message = a.Instances[i].Severity, a.Instances[i].Message
		}
		if a.Severity != doctor.Info && a.Cause == "" && names(a.Message) {
			c.Problems = append(c.Problems, a)
		}
	}
	return c
}

// ServerRegions returns a page of the requested server's regions, the busiest first.
func (v *pageView) ServerRegions() (regionLoads, error) {
	all, err := v.regionLoads(sourceapi.RegionFilter{Servers: []string{v.liveRegionServer().Name}})
	if err != nil {
		return regionLoads{}, err
	}
	l := regionLoads{part: partOf(v, "part", all, nil)}
	if len(all.Rows) > 0 {
		l.Most = all.Rows[0].Rates.Total()
	}
	return l, nil
}

// regionLoads is a page of regions. Most is the requests per second of the busiest.
type regionLoads struct {
	part[*hbasemodel.RegionLoad]
	Most float64
}

func (v *pageView) regionLoads(f sourceapi.RegionFilter) (*hbasemodel.View[hbasemodel.RegionLoad], error) {
	ctx, cancel := v.withQueryTimeout(v.ctx)
	defer cancel()
	return asCardError(v.board.l.RegionLoads(ctx, v.Cluster, f))
}
