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

// serverName names a server, by its znode where the data do not tell.
func serverName(s payload.ServerName, o hbasemodel.Origin) string {
	if s == (payload.ServerName{}) {
		return o.Path
	}
	return s.Address()
}

// webUI gives the address of a server's own page, "" where it has none.
func webUI(s payload.ServerName, port int32) string {
	if s.Host == "" || port <= 0 {
		return ""
	}
	return "http://" + s.At(port)
}

// broken is the cell of a znode that means nothing.
func broken(o hbasemodel.Origin) cell {
	return cell{o.Problem, red}
}

func zxid(n int64) string { return fmt.Sprintf("0x%x", n) }

func showMasters(p *page, m *api.Masters) {
	t := newTable("ROLE", "SERVER", "SINCE", "STATE", "EPOCH", "SESSION", "WEB UI", "PROBLEM")
	add := func(role cell, m *hbasemodel.Master) {
		t.row(role, serverName(m.Server, m.Origin), p.when(m.Since), readiness(m.Readiness),
			zxid(m.Epoch), m.Session, webUI(m.Server, m.InfoPort), broken(m.Origin))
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
	p.print(t, "")
	noteHiddenBackups(p, m)
	showTerms(p, m.Terms)
}

func noteHiddenBackups(p *page, m *api.Masters) {
	if m.BackupsHidden {
		p.note("ACLs hide the backup masters; log in as HBase's user, for example with --zk-sasl-keytab.")
	}
}

// readiness says when an active master was ready. The cell is empty if that is not known.
func readiness(r *hbasemodel.Readiness) cell {
	if r != nil && r.State != hbasemodel.MasterReady {
		return cell{r.String(), red}
	}
	return cell{text: r.String()}
}

func showTerms(p *page, terms *hbasemodel.View[hbasemodel.Term]) {
	if terms == nil || len(terms.Rows) == 0 {
		return
	}
	p.line("")
	p.heading("Master history, the latest first")
	t := newTable("SERVER", "EPOCH", "BEGAN", "STATE", "LASTED", "FAILOVER", "END", "WHY")
	names := newServerNames(terms.Rows, func(term *hbasemodel.Term) payload.ServerName { return term.Server })
	for _, term := range terms.Rows {
		lasted := textfmt.Duration(term.Until.Sub(term.Since))
		end, why := causeCells(serverstate.EndOf(term))
		switch {
		case term.Until.IsZero():
			lasted, end = p.lasted(term.Since), cell{"active", green}
		case term.Since.IsZero():
			lasted = ""
		}
		t.row(cmp.Or(names.of(term.Server), "unknown"), epoch(term.Epoch), p.when(term.Since),
			term.Readiness.String(), lasted, millis(term.TakeoverMs), end, why)
	}
	p.rows(t, terms.Keeping)
}

// epoch is the transaction of a term, "" where it is not known.
func epoch(czxid int64) string {
	if czxid == 0 {
		return ""
	}
	return zxid(czxid)
}

// causeCells returns why a server left, and the explanation without a repetition of those words.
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
