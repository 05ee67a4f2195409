package cli

import (
	"cmp"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

func showServers(p *page, v *api.List[hbasemodel.RegionServer]) {
	t := newTable("SERVER", "REGIONS", "VERSION", "SINCE", "SESSION", "DRAINING", "META", "WEB UI", "PROBLEM")
	for _, s := range v.Rows {
		draining, meta := cell{}, ""
		if s.Draining {
			draining = cell{"draining", amber}
		}
		if s.CarriesMeta {
			meta = "hbase:meta"
		}
		regions := ""
		if s.Regions != nil {
			regions = textfmt.Number(*s.Regions)
		}
		t.row(s.Name, regions, s.Version, p.when(s.Since), s.Session, draining, meta,
			webUI(s.Server, s.InfoPort), broken(s.Origin))
	}
	p.rows(t, v.Keeping)
}

func showDead(p *page, v *api.List[hbasemodel.Leaver]) {
	t := newTable("SERVER", "ROLE", "LEFT", "UPTIME", "CAUSE", "FROM", "WHY")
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
	p.rows(t, v.Keeping)
}

func showMeta(p *page, v *api.List[hbasemodel.MetaLocation]) {
	t := newTable("REPLICA", "SERVER", "STATE", "SERVER STATUS", "SINCE", "WRITTEN BY", "PROBLEM")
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
		t.row(m.Replica, serverName(m.Server, m.Origin), state, up, p.when(m.Since), m.Origin.Writer, broken(m.Origin))
	}
	p.rows(t, v.Keeping)
}
