package doctor

import (
	"cmp"
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// titles go before the address of a server at the start of a sentence.
var titles = map[hbasemodel.Role]string{
	hbasemodel.RoleMaster: "The active master ", hbasemodel.RoleBackupMaster: "Backup master ",
}

func nearExpiry(x *examination) {
	heard := false
	for _, s := range x.Sessions {
		heard = heard || !s.Heard.IsZero()
		last := cmp.Or(s.Heard, s.SilentSince)
		if s.Cluster != x.parent || last.IsZero() || s.Role == hbasemodel.RoleTool || s.Role == hbasemodel.RoleClient {
			continue
		}
		silent, timeout := x.Asked.Sub(last), millis(s.TimeoutMs)
		near := float64(silent) > x.t.NearExpiry*float64(timeout)
		dead := serverstate.SeemsDead(x.Snapshot, s)
		if timeout == 0 || !near && !dead && s.SilentSince.IsZero() {
			continue
		}
		if !s.MachineLost.IsZero() || !s.Connected && x.replaced(s.Servers) {
			continue
		}
		f := finding{subject: s.ID.String(), since: last, znodes: few(s.Ephemerals)}
		if !near {
			f.severity = Info
		}
		who := "A " + string(s.Role)
		if len(s.Servers) > 0 {
			f.subject, who = s.Servers[0], titles[s.Role]+short(s.Servers[0])
		}
		if s.Paused {
			who += " is paused: its machine answers, but the process"
		}
		f.summary = fmt.Sprintf("%s has been silent for %s, and its session timeout is %s",
			who, textfmt.Duration(silent), textfmt.Duration(timeout))
		if s.Told() && !s.Connected {
			f.detail += " It has no connection."
		}
		if dead {
			presumeDead(&f, s)
		}
		x.add(f)
	}
	if !heard && len(x.Sessions) > 0 && x.Traffic == nil { // a running member also knows who is silent at the others
		x.skip("", "the quorum does not report when it last heard from its clients")
	}
}

// presumeDead rewords the finding about a silent server whose port accepts no connection.
func presumeDead(f *finding, s *hbasemodel.Session) {
	f.severity = Critical
	if s.Role == hbasemodel.RoleBackupMaster { // no client needs it
		f.severity = Warning
	}
	f.summary, f.together = titles[s.Role]+short(f.subject)+" has probably died", "have probably died"
	f.detail = fmt.Sprintf(" Its connection has ended, and its port accepts no new ones. Its session expires after "+
		"%s of silence.", textfmt.Duration(millis(s.TimeoutMs)))
	f.advice = "Check whether the process runs (`jps`). If not, look at the end of its log, and in `dmesg` for the " +
		"OOM killer, and start it again. If it does, check its network."
}
