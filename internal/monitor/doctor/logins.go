package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

const loginAdvice = "Remove the cause that the message names before you start any server of HBase. hquorum reads " +
	"repaired keytabs and certificates by itself, and --kerberos-auth-to-local admits other realms. Then restart " +
	"the refused programs."

// loginRules are the rules about logins that concern the quorum itself.
var loginRules = []Rule{
	{
		ID: "Q21", Name: "logins-refused", Severity: Warning, outage: canCause,
		When: figures("hquorum has refused a login by SASL or TLS within %v, and Z3 does not report it. A client "+
			"without credentials counts only if it had a session, or keeps trying.", rejectionAge),
		Explanation: "A refused client cannot use the quorum, and Java's client does not repeat a login by SASL.",
		Advice:      loginAdvice + endsAfter(rejectionAge),
		look:        &look{check: refusedClients},
	},
	{
		ID: "Q22", Name: "doctor-credentials", Severity: Warning, outage: cannotCause,
		When:        "A member cannot read its keytab or certificates for HBase, or the KDC refuses its key.",
		Explanation: "The member serves its clients, but cannot check HBase's servers and regions.",
		Advice: "Repair the file that the message names. hquorum reads a keytab again by itself. After any other " +
			"repair, restart the member.",
		look: ofQuorum(eachMember(func(m membership.Member, _ time.Time) string { return m.CredentialsProblem })),
	},
}

// refusedClients reports all recent refusals as one finding.
func refusedClients(x *examination) {
	if all := x.refusedLogins(); len(all) > 0 {
		x.add(loginFinding(all, all, ""))
	}
}

// refusedLogins returns the recent refusals that are worth reporting.
func (x *examination) refusedLogins() []hbasemodel.RefusedLogin {
	if x.Traffic == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(x.Traffic.Logins), func(r hbasemodel.RefusedLogin) bool {
		return !x.recent(r.Last, rejectionAge) || serverstate.Casual(r) || !x.wants(r.Address)
	})
}

// refusedServers is like refusedClients, if servers of this cluster are among the clients.
func refusedServers(x *examination) {
	down := slices.Concat(x.down, serverstate.MissingMasters(x.Snapshot, x.Now))
	var names []string
	var theirs []hbasemodel.RefusedLogin
	for _, r := range x.Traffic.Logins {
		if victims := x.victims(r, down); len(victims) > 0 && x.wants(append(victims, r.Address)...) {
			names, theirs = append(names, victims...), append(theirs, r)
		}
	}
	if len(theirs) == 0 {
		return
	}
	slices.Sort(names)
	others := slices.DeleteFunc(x.refusedLogins(), func(r hbasemodel.RefusedLogin) bool {
		return slices.Contains(theirs, r)
	})
	x.add(loginFinding(append(others, theirs...), theirs, ", and so locked out "+some(slices.Compact(names))))
}

// victims returns the servers that are down because of a refusal, and the one whose session it is about to end.
func (x *examination) victims(r hbasemodel.RefusedLogin, down []*hbasemodel.Leaver) (names []string) {
	for _, l := range down {
		if lockedOut(l, r) {
			names = append(names, short(l.Name))
		}
	}
	s := x.sessions[r.Session]
	if s != nil && !s.Connected && x.sender(s.ID) != "" && x.recent(r.Last, x.lingers(s.ID)) {
		names = append(names, short(x.sender(s.ID)))
	}
	return names
}

// loginFinding counts all refusals, and gives the reason for the last of those that matter most.
func loginFinding(all, worst []hbasemodel.RefusedLogin, outcome string) finding {
	f := finding{subject: "logins", merged: true, since: all[0].First}
	var hosts []string
	for _, r := range all {
		f.extent, hosts = f.extent+r.Count, append(hosts, r.Address)
		if r.First.Before(f.since) {
			f.since = r.First
		}
	}
	slices.Sort(hosts)
	last := slices.MaxFunc(worst, func(a, b hbasemodel.RefusedLogin) int { return a.Last.Compare(b.Last) })
	f.summary = fmt.Sprintf("hquorum refused %s from %s%s",
		count(f.extent, "login", "logins"), some(slices.Compact(hosts)), outcome)
	f.detail = " The last reason: " + last.Why + "."
	return f
}

// lockedOut reports whether a refusal has cost a server its session. TLS refuses a client before it names its session,
// so it also counts if a server without a connection timed out while its machine was refused again and again.
func lockedOut(l *hbasemodel.Leaver, r hbasemodel.RefusedLogin) bool {
	// A session gets its full timeout again when another member takes it over.
	if l.Left.Sub(r.Last) > 2*millis(l.TimeoutMs) {
		return false
	}
	if r.Session != 0 {
		return r.Session == l.Session
	}
	expired := l.Cause == hbasemodel.CauseExpired || l.Cause == hbasemodel.CauseShimDied
	return expired && !l.Crashed && l.Connection != hbasemodel.ConnectionOpen &&
		cmp.Or(hostOf(l.Address), l.Server.Host) == r.Address && r.Count > 1 && r.First.Before(l.Left)
}

// loginsExplainLoss reports whether the server whose loss has caused a finding, the latest one, was locked out.
func loginsExplainLoss(x *examination, _, effect Anomaly) bool {
	down := x.down
	if effect.Rule == "M2" || effect.Rule == "M9" {
		down = serverstate.MissingMasters(x.Snapshot, x.Now)
	}
	return len(down) > 0 &&
		slices.ContainsFunc(x.Traffic.Logins, func(r hbasemodel.RefusedLogin) bool { return lockedOut(down[0], r) })
}

// loginsExplainSilence reports whether a finding names a server whose session was refused.
func loginsExplainSilence(x *examination, _, effect Anomaly) bool {
	return slices.ContainsFunc(x.Traffic.Logins, func(r hbasemodel.RefusedLogin) bool {
		return len(x.victims(r, nil)) > 0 && names(effect, x.sender(r.Session))
	})
}
