package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file prints the tables about HBase's servers: the masters and their terms, the live region servers, the departed
// servers, and the location of hbase:meta.

// serverName returns the address of a server, or the path of its znode if the data does not name it.
func serverName(s payload.ServerName, o hbasemodel.Origin) string {
	if s == (payload.ServerName{}) {
		return o.Path
	}
	return s.Address()
}

// webUI returns the URL of a server's web UI, or "" if it has none.
func webUI(s payload.ServerName, port int32) string {
	if s.Host == "" || port <= 0 {
		return ""
	}
	return "http://" + s.At(port)
}

// problemCell returns the cell that explains why a znode cannot be decoded. It is empty for a valid znode.
func problemCell(o hbasemodel.Origin) cell {
	return cell{o.Problem, red}
}

func zxid(n int64) string { return fmt.Sprintf("0x%x", n) }

func showMasters(p *page, m *api.Masters) []section {
	t := newTable("ROLE", "SERVER", "SINCE", "STATE", "EPOCH", "SESSION", "WEB UI", "PROBLEM").
		withMinor("SESSION", "EPOCH", "WEB UI", "SINCE")
	add := func(role cell, m *hbasemodel.Master) {
		t.row(role, serverName(m.Server, m.Origin), p.when(m.Since), readiness(m.Readiness),
			zxid(m.Epoch), m.Session, webUI(m.Server, m.InfoPort), problemCell(m.Origin))
	}
	if m.Active != nil {
		add(cell{"active", green}, m.Active)
	} else {
		t.row(cell{"active", red}, cell{"none", red})
	}
	for _, b := range m.Backups {
		role := "backup"
		if b.AlsoActive {
			role = "backup, just elected"
		}
		add(cell{text: role}, b)
	}
	all := []section{{table: t}}
	if m.BackupsHidden {
		all[0].notes = []string{hiddenBackups}
	}
	if m.Terms != nil && len(m.Terms.Rows) > 0 {
		all = append(all, termsSection(p, m.Terms))
	}
	return all
}

const hiddenBackups = "ACLs hide the backup masters; log in as HBase's user, for example with --zk-sasl-keytab."

// readiness returns the cell that shows whether an active master has become ready. It is empty if that is not known.
func readiness(r *hbasemodel.Readiness) cell {
	if r != nil && r.State != hbasemodel.MasterReady {
		return cell{r.String(), red}
	}
	return cell{text: r.String()}
}

func termsSection(p *page, terms *hbasemodel.View[hbasemodel.Term]) section {
	t := newTable("SERVER", "EPOCH", "BEGAN", "STATE", "LASTED", "FAILOVER", "END", "WHY").
		withMinor("EPOCH", "STATE", "FAILOVER", "LASTED", "WHY")
	names := newServerNames(terms.Rows, func(term *hbasemodel.Term) payload.ServerName { return term.Server })
	for _, term := range terms.Rows {
		lasted := textfmt.Duration(term.Until.Sub(term.Since))
		end, why := causeCells(serverstate.DepartureOfTerm(term))
		switch {
		case term.Until.IsZero():
			lasted, end = p.lasted(term.Since), cell{"active", green}
		case term.Since.IsZero():
			lasted = ""
		}
		t.row(cmp.Or(names.of(term.Server), "unknown"), epoch(term.Epoch), p.when(term.Since),
			term.Readiness.String(), lasted, millis(term.TakeoverMs), end, why)
	}
	return listSection("Master history, the latest first", t, terms.Keeping)
}

// epoch formats the epoch of a term, which is the czxid of its master znode. It returns "" if that is not known.
func epoch(czxid int64) string {
	if czxid == 0 {
		return ""
	}
	return zxid(czxid)
}

// causeCells returns the cause of a departure, and the explanation without the prefix that repeats the cause.
func causeCells(d *hbasemodel.Leaver) (cause cell, why string) {
	why = strings.TrimPrefix(d.Explanation, d.Words()+": ")
	switch {
	case d.Cause == hbasemodel.CauseUnknown, d.Cause == "":
		return cell{"unknown", faint}, why
	case serverstate.Unplanned(d):
		return cell{d.Words(), red}, why
	}
	return cell{d.Words(), plain}, why
}

func showServers(p *page, v *api.RegionServers) []section {
	t := newTable("SERVER", "REGIONS", "REQUESTS/S", "SIZE", "VERSION", "SINCE", "SESSION", "DRAINING", "META",
		"WEB UI", "PROBLEM").withMinor("SESSION", "WEB UI", "VERSION", "SINCE", "SIZE", "META")
	for _, s := range v.Rows {
		draining, meta := cell{}, ""
		if s.Draining {
			draining = cell{"draining", amber}
		}
		if s.CarriesMeta {
			meta = "hbase:meta"
		}
		regions, requests, size := loadCells(s.Load)
		if s.Regions != nil { // as in status
			regions = textfmt.Number(*s.Regions)
		}
		t.row(s.Name, regions, requests, size, s.Version, p.when(s.Since), s.Session, draining, meta,
			webUI(s.Server, s.InfoPort), problemCell(s.Origin))
	}
	return []section{withBusiest(listSection("", t, v.Keeping), v.Busiest)}
}

func showDead(p *page, v *api.List[hbasemodel.Leaver]) []section {
	t := newTable("SERVER", "ROLE", "LEFT", "UPTIME", "CAUSE", "FROM", "WHY").
		withMinor("FROM", "UPTIME", "ROLE")
	names := newServerNames(v.Rows, func(d *hbasemodel.Leaver) payload.ServerName { return d.Server })
	for _, d := range v.Rows {
		name := cmp.Or(names.of(d.Server), d.Name)
		lived := ""
		if !d.Since.IsZero() && !d.Left.IsZero() {
			lived = textfmt.Duration(d.Left.Sub(d.Since))
		}
		cause, why := causeCells(d)
		t.row(name, d.Role, p.when(d.Left), lived, cause, d.Address, why)
	}
	return []section{listSection("", t, v.Keeping)}
}

func showMeta(p *page, v *api.List[hbasemodel.MetaLocation]) []section {
	t := newTable("REPLICA", "SERVER", "STATE", "SERVER STATUS", "SINCE", "WRITTEN BY", "PROBLEM").
		withMinor("WRITTEN BY", "SINCE")
	for _, m := range v.Rows {
		up := cell{"up", green}
		if m.ServerUnknown {
			up = cell{text: "unknown"}
		} else if !m.ServerLives {
			up = cell{"down", red}
		}
		state := cell{text: m.State.String()}
		if m.State.String() != "OPEN" {
			state.hue = amber
		}
		t.row(m.Replica, serverName(m.Server, m.Origin), state, up, p.when(m.Since), m.Origin.Writer,
			problemCell(m.Origin))
	}
	return []section{listSection("", t, v.Keeping)}
}

// serverNames chooses the shortest unambiguous names for the servers in one table. It holds the addresses that appear
// with more than one start code.
type serverNames map[string]bool

func newServerNames[T any](rows []T, server func(T) payload.ServerName) serverNames {
	shared, seen := serverNames{}, map[string]payload.ServerName{}
	for _, row := range rows {
		s := server(row)
		if earlier, ok := seen[s.Address()]; ok && earlier != s {
			shared[s.Address()] = true
		}
		seen[s.Address()] = s
	}
	return shared
}

// of returns host:port, or the full name if only the start code tells two servers apart. It returns "" if s is empty.
func (shared serverNames) of(s payload.ServerName) string {
	switch {
	case s.Host == "":
		return ""
	case shared[s.Address()]:
		return s.String()
	}
	return s.Address()
}
