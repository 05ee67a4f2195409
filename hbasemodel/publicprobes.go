package hbasemodel

import (
	"cmp"
	"fmt"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// withoutNames returns the servers, states and counts of p, which may be nil, but no table, region, file or step. It
// copies field by field, so that a new field is hidden until it is listed here.
func (p *Probes) withoutNames() *Probes {
	if p == nil {
		return nil
	}
	names := aliases{}
	shown := &Probes{
		Failures: p.Failures, Strays: names.regions(p.Strays), Unread: p.Unread, Hung: p.Hung,
		HungUnknown: p.HungUnknown, FaultsOmitted: textfmt.Withhold(p.FaultsOmitted), Requests: p.Requests,
		Answered: p.Answered,
	}
	if m := p.Master; m != nil {
		shown.Master = &MasterProbe{
			Server: m.Server, Epoch: m.Epoch, At: m.At, Readiness: m.Readiness, Step: names.of(m.Step),
			Advancing: m.Advancing, Transitions: names.regions(m.Transitions), Unlisted: m.Unlisted, Ghosts: m.Ghosts,
			Cleared: m.Cleared, RefusesAt: m.RefusesAt, Version: m.Version, ProceduresPaused: m.ProceduresPaused,
			MaintenanceMode: m.MaintenanceMode, Coprocessor: m.Coprocessor,
		}
		if m.Procedures != nil {
			shown.Master.Procedures = &MasterProcedures{Count: m.Procedures.Count}
			for _, row := range m.Procedures.Rows {
				shown.Master.Procedures.Rows = append(shown.Master.Procedures.Rows, *names.procedure(&row))
			}
		}
	}
	if c := p.Census; c != nil {
		shown.Census = &Census{
			At: c.At, Expires: c.Expires, Counts: c.Counts, Servers: c.Servers,
			Unconfirmed: textfmt.Withhold(c.Unconfirmed),
		}
		for _, g := range c.Unavailable {
			shown.Census.Unavailable = append(shown.Census.Unavailable, RegionGroup{
				Table: names.of(g.Table), Fault: g.Fault, Count: g.Count, Names: []string{hiddenName},
				Server: g.Server, Since: g.Since, Abandoned: g.Abandoned,
			})
		}
	}
	for _, f := range p.Faults {
		shown.Faults = append(shown.Faults, ServerFault{
			Server: f.Server, Kind: f.Kind, Table: names.of(f.Table), Region: names.of(f.Region),
			Exception: names.of(f.Exception), Since: f.Since,
		})
	}
	return shown
}

const hiddenName = "(hidden)"

// aliases replace names. Different names get different aliases, so that they can still be counted.
type aliases map[string]string

func (a aliases) of(name string) string {
	if name == "" || name == "hbase:meta" {
		return name
	}
	a[name] = cmp.Or(a[name], fmt.Sprintf("(hidden %d)", len(a)+1))
	return a[name]
}

func (a aliases) regions(all []ProbedRegion) (shown []ProbedRegion) {
	for _, r := range all {
		shown = append(shown, ProbedRegion{
			Table: a.of(r.Table), Encoded: a.of(r.Encoded), State: r.State, Server: r.Server, Since: r.Since,
		})
	}
	return shown
}

func (a aliases) procedure(p *MasterProcedure) *MasterProcedure {
	if p == nil {
		return nil
	}
	return &MasterProcedure{
		ID: p.ID, Class: p.Class, State: p.State, Since: p.Since, Table: a.of(p.Table), Region: a.of(p.Region),
		Server: p.Server, WAL: a.of(p.WAL), WaitsFor: a.procedure(p.WaitsFor),
	}
}
