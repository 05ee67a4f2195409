package cli

import (
	"fmt"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

func showProcedures(p *page, v *api.Procedures) (all []section) {
	if v.Master != nil {
		t := newTable("BEGAN", "PROCEDURE")
		for _, r := range v.Master.Rows {
			t.row(p.ago(r.Since), r.String())
		}
		text := "the master has " + textfmt.Count(v.Master.Count, "unfinished procedure", "unfinished procedures")
		all = []section{{"Procedures of the master", t, []string{p.withAge(text, "listed", v.Listed)}}}
		if len(v.Rows) == 0 && !v.Keeping.Hidden {
			return all
		}
	}
	t := newTable("KIND", "NAME", "TABLE", "BEGAN", "JOINED", "DONE", "STATE", "PROBLEM")
	for _, r := range v.Rows {
		state := cell{text: "running"}
		if r.Aborted {
			state = cell{"aborted: " + r.Reason, red}
		}
		t.row(r.Kind, r.Name, r.Table, p.ago(r.Since), len(r.Acquired),
			fmt.Sprintf("%d of %d", len(r.Reached), len(r.Acquired)), state, problemCell(r.Origin))
	}
	return append(all, listSection("", t, v.Keeping))
}

func showSwitches(p *page, s *api.Switches) []section {
	t := newTable("SWITCH", "STATE", "WHY", "SET", "BY", "PROBLEM").withMinor("BY")
	for _, r := range s.Rows {
		is := cell{"on", green}
		switch {
		case r.Keeping.Availability == hbasemodel.NotKept:
			is = cell{"n/a", faint}
		case r.Origin != nil && r.Origin.Problem != "":
			is = cell{"unreadable", red}
		case r.Origin == nil && !r.Keeping.Reported:
			is = cell{"on", plain} // HBase's default
		case !r.On:
			is = cell{"off", amber}
		}
		if r.Origin == nil {
			t.row(r.Name, is, r.Keeping.Reason)
			continue
		}
		t.row(r.Name, is, r.Keeping.Reason, p.ago(r.Origin.Mtime), r.Origin.Writer, problemCell(*r.Origin))
	}
	return []section{{table: t}}
}
