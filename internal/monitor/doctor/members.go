package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// This file has the rules about the quorum itself (Q1 to Q25). The checks of its storage are in storage.go, and the
// rules about logins in access.go.

const (
	// minDiskFreeBytes is the free space below which a member's disk counts as nearly full.
	minDiskFreeBytes = 1 << 30
	// certificateWarningInterval is how long before it expires a certificate is reported.
	certificateWarningInterval = 30 * 24 * time.Hour
	// lossInterval is how long lost writes are reported after they were noticed.
	lossInterval = 24 * time.Hour
	// maxClockDifference is how far apart the members' clocks may be.
	maxClockDifference = 2 * time.Second
)

// ofQuorum returns the check for a rule about the quorum itself.
func ofQuorum(find func(m *membership.Membership, now time.Time) []finding) *check {
	return &check{find: func(x *evaluation) {
		for _, f := range find(x.Members, x.Now) {
			x.add(f)
		}
	}}
}

var memberRules = slices.Concat([]Rule{
	{
		ID: "Q1", Name: "majority-lost", Severity: Critical, outage: canCause,
		When: "No majority of the voting members is up.",
		Explanation: "No client can write. Sessions do not expire meanwhile, but region servers with replication " +
			"peers abort after about 20 s.",
		Advice: "Start the missing members, or repair the network to them. " + lastResort,
		check:  ofQuorum(majorityLost),
	},
	{
		ID: "Q2", Name: "member-down", Severity: Warning, outage: canCause,
		When: "A member is down, or has sent its clients to the others because it is slow. The others still have a " +
			"majority.",
		Explanation: "The quorum still has its majority, but less to spare.",
		Advice: "Start the member, or replace its machine. If it has left for good, run `hquorum member remove`: " +
			"until then it counts as a voter. Restart no other member meanwhile.",
		check: ofQuorum(memberDown),
	},
	{
		ID: "Q3", Name: "settings-differ", Severity: Warning, outage: cannotCause,
		When:        "The members differ in an option that must be the same on all.",
		Explanation: "What a client may do then depends on the member that it happens to be connected to.",
		Advice:      "Use the same configuration file on all members, and restart them one at a time.",
		check:       ofQuorum(settingsDiffer),
	},
	{
		ID: "Q4", Name: "versions-differ", Severity: Info, outage: cannotCause,
		When:        "The members run different versions of hquorum.",
		Explanation: "That is normal during an upgrade.",
		Advice:      "Upgrade the remaining members, one at a time.",
		check:       ofQuorum(versionsDiffer),
	},
	{
		ID: "Q5", Name: "member-disk", Severity: Warning, outage: canCause,
		When:        fillIn("A member's disk is slow, or has less than %v GiB free.", minDiskFreeBytes>>30),
		Explanation: "Every write waits for the disks of a majority, and a member whose disk is full stops.",
		Advice:      "Keep other programs away from the disk of --data-dir, or give hquorum a better disk.",
		check:       ofQuorum(badDisks),
	},
	{
		ID: "Q6", Name: "certificate-ends", Severity: Warning, outage: canCause,
		When: fillIn("A certificate of a member or of etcd, or --etcd-cert, expires within %v.",
			certificateWarningInterval),
		Explanation: "Clients and other members refuse a certificate that has expired.",
		Advice: "Replace the certificate's file: that of the client port, --peer-cert, --etcd-cert or " +
			"--etcd-cacert. hquorum reads it again without a restart.",
		check: ofQuorum(eachServer(certificateProblem, "Replace the certificate's file of that etcd member.")),
	},
	{
		ID: "Q7", Name: "no-client-port", Severity: Critical, outage: canCause,
		When:        "A member cannot listen on its client port.",
		Explanation: "If a ZooKeeper has taken the port, the clients that connect there see old data.",
		Advice:      "Stop and disable the program that has the port: `ss -ltnp` names it.",
		check:       ofQuorum(eachMember(func(m membership.Member, _ time.Time) string { return m.PortProblem })),
	},
	{
		ID: "Q8", Name: "peer-port-open", Severity: Warning, outage: cannotCause,
		When: "The members are being switched to a shared secret, and one of them still accepts connections without " +
			"TLS at its peer port.",
		Explanation: "Anyone who can reach such a port can join the quorum and read everything.",
		Advice: "Finish the switch: restart each member with --members and --secret-file. Remove a member that " +
			"will never start with `hquorum member remove`.",
		check: ofQuorum(peerPortsOpen),
	},
	{
		ID: "Q9", Name: "weak-secret", Severity: Warning, outage: cannotCause,
		When:        "The quorum's secret is easy to guess, or every user can read its file.",
		Explanation: "Anyone who knows the secret can join the quorum and read everything.",
		Advice: "Change the secret to one that `hquorum secret` has made, and let only the server's user read the " +
			"file (chmod o-r).",
		check: ofQuorum(eachMember(func(m membership.Member, _ time.Time) string { return m.SecretProblem })),
	},
	{
		ID: "Q10", Name: "writes-lost", Severity: Critical, outage: canCause,
		When: "The quorum has restarted from older data, and lacks writes that it had acknowledged. It is also " +
			"reported after `hquorum member survive`, which may lose writes.",
		Explanation: "HBase has acted on writes that the quorum no longer has. The location of hbase:meta, the " +
			"states of tables and the list of servers may be stale. Replication queues may lack WALs, whose edits " +
			"then never reach the peers.",
		Advice: "Restart HBase's masters, and then its region servers. Check the tables with `hbase hbck`, and " +
			"replicated ones with VerifyReplication for that period. Repeat changes to peers and switches. This " +
			"problem is reported for 24 hours.",
		check: ofQuorum(writesLost),
	},
	{
		ID: "Q11", Name: "clocks-differ", Severity: Warning, outage: cannotCause,
		When:        fillIn("The clocks of two members are more than %v apart.", maxClockDifference),
		Explanation: "The times of znodes, of the history and of incidents come from the members' clocks.",
		Advice:      "Synchronize the clocks of all members, for example with chrony.",
		check:       ofQuorum(clocksDiffer),
	},
	{
		ID: "Q12", Name: "member-unlisted", Severity: Warning, outage: cannotCause,
		When:        "The quorum has a member that no other member lists in --members.",
		Explanation: "It still has a vote, so the majority is larger than the lists suggest.",
		Advice: "If it belongs to the quorum, add it to --members on all members, and restart them one at a time. " +
			"Otherwise remove it with `hquorum member remove`.",
		check: ofQuorum(unlisted),
	},
	{
		ID: "Q13", Name: "quorums-mixed", Severity: Critical, outage: canCause,
		When: "The servers that are listed as one quorum belong to different quorums.",
		Explanation: "Clients with this list see one tree or another, depending on the server that they reach. " +
			"HBase can then have two active masters.",
		Advice: "List the servers of one quorum only, for hquorum and in hbase.zookeeper.quorum. If they should be " +
			"one quorum, keep the one whose data HBase uses. Save a snapshot of the others, and then let their " +
			"servers join it with empty directories.",
		check: ofQuorum(quorumsMixed),
	},
	{
		ID: "Q14", Name: "wrong-checksum", Severity: Warning, outage: cannotCause,
		When: "A write was stored with a checksum that does not match its data.",
		Explanation: "The writer's memory has failed, or hquorum has a bug. Usually only the checksum was wrong, " +
			"but the data of that one write may be wrong, too.",
		Advice: "Test the memory of the member that led at that time, and look at `hquorum history` around it. " +
			"The problem is reported until the member that has noticed it restarts.",
		check: ofQuorum(eachMember(func(m membership.Member, _ time.Time) string { return m.ChecksumProblem })),
	},
	{
		ID: "Q15", Name: "storage-fails", Severity: Critical, outage: canCause,
		When: "etcd is full, has another alarm, or refuses hquorum's certificate or login. It is also reported if " +
			"the stored data is damaged, or if one server has seen writes that etcd no longer has.",
		Explanation: "Clients cannot write, or writes may be lost, or only the servers still have the tree.",
		Advice: "Do what the message says. If data is damaged, restart no server before you have run " +
			"`hquorum snapshot save --data-dir` on one that is running.",
		check: ofQuorum(storageFailing),
	},
	{
		ID: "Q16", Name: "member-not-ready", Severity: Warning, outage: canCause,
		When: "`hquorum health` fails on a member, for a reason that no other rule reports. It is critical if no " +
			"member is ready.",
		Explanation: "The member's clients wait, or go to other members.",
		Advice:      "Remove the cause that the message names. The member's log has the details.",
		check:       ofQuorum(notReady),
	},
	{
		ID: "Q17", Name: "database-nearly-full", Severity: Warning, outage: canCause,
		When:        "The database of an etcd member has reached 80% of its quota.",
		Explanation: "At the quota, etcd refuses all writes, and no client can connect.",
		Advice:      "For an embedded etcd, raise --etcd-quota. Your own needs more care. " + freeEtcd,
		check:       ofQuorum(nearlyFull),
	},
	{
		ID: "Q18", Name: "etcd-not-compacted", Severity: Warning, outage: cannotCause,
		When: "An external etcd has used half of its quota, and hquorum does not compact it.",
		Explanation: "etcd keeps every write until somebody compacts it, and takes none once it is full. A " +
			"compaction drops the history of all programs. So hquorum leaves it to etcd's owner, unless its own " +
			"revisions fill a quota that etcd reports. With authentication, recent releases let only root compact.",
		Advice: "If etcd needs all that data and history, raise its quota-backend-bytes. Otherwise, as root of etcd, " +
			"run `etcdctl compact` at the current revision. Then restart etcd's members one at a time with " +
			"auto-compaction-retention set to 1h" + etcdSetting,
		check: ofQuorum(notCompacted),
	},
	{
		ID: "Q19", Name: "endpoints-stale", Severity: Warning, outage: canCause,
		When: "--etcd-endpoints lacks a voting member of etcd, or has one that was removed. The address of a load " +
			"balancer does not count.",
		Explanation: "hquorum uses only the listed endpoints. It stops when the last of them is gone, even if etcd " +
			"is healthy.",
		Advice: listEtcd,
		check:  ofQuorum(endpointsStale),
	},
	{
		ID: "Q20", Name: "old-zookeeper-runs", Severity: Critical, outage: canCause,
		When: "A ZooKeeper that hquorum has replaced runs again.",
		Explanation: "With a majority, the old ZooKeepers are a second quorum. Their clients see old data, hquorum " +
			"never gets their writes, and HBase can have two active masters.",
		Advice: "Unless you went back to them on purpose, stop these ZooKeepers and whatever has started them. Then " +
			"restart the programs that connected to them. `hquorum status` has the steps. If another ensemble has " +
			"their ports, run `hquorum stay --for-good` instead.",
		check: ofQuorum(oldZooKeeperRuns),
	},
}, loginRules, []Rule{
	{
		ID: "Q23", Name: "history-unwritten", Severity: Warning, outage: cannotCause,
		When:        "A member cannot write its history.",
		Explanation: "Clients are served, but a tree that you save from that history lacks the latest writes.",
		Advice:      "Repair or free the directory that the message names. The member tries again every 10 s.",
		check:       ofQuorum(eachMember(func(m membership.Member, _ time.Time) string { return m.HistoryProblem })),
	},
	{
		ID: "Q24", Name: "no-admin-port", Severity: Warning, outage: cannotCause,
		When:        "Another program has a member's admin port.",
		Explanation: "Clients are served, but the member's dashboard, metrics and health checks are out of reach.",
		Advice: "Move or stop the program that has the port: `ss -ltnp` names it. The member then takes the port by " +
			"itself. Or restart it with another --admin-listen.",
		check: ofQuorum(eachMember(func(m membership.Member, _ time.Time) string { return m.AdminProblem })),
	},
	{
		ID: "Q25", Name: "restored-left-over", Severity: Warning, outage: cannotCause,
		When: "A member was started with --restored twice in a row. It is also reported after one such start if the " +
			"member has no data directory in which to record it.",
		Explanation: "That option is for one start. While it stays, a server may end all sessions without need, " +
			"or accept a loss of data that it would otherwise refuse.",
		Advice: "Remove --restored from the member's options, or HQUORUM_RESTORED from /etc/hquorum/hquorum.env. " +
			"The problem is reported until the member has restarted without it.",
		check: ofQuorum(eachMember(func(m membership.Member, _ time.Time) string { return m.RestoredProblem })),
	},
})

// MemberRules returns the rules about the quorum itself, which belong to no cluster.
func MemberRules() []Rule {
	all := slices.Clone(memberRules)
	for i := range all {
		all[i].When, all[i].Advice = textfmt.ServeFlags(all[i].When), textfmt.ServeFlags(all[i].Advice)
	}
	return all
}

// EvaluateMembers returns the findings about the quorum itself, the worst first. Their Cluster is empty.
func EvaluateMembers(m *membership.Membership, now time.Time) []Anomaly {
	all := NewEvaluator(DefaultThresholds()).Evaluate(&Input{Now: now, Members: m}).Anomalies
	for i := range all {
		if all[i].Since.Equal(now) { // a single evaluation cannot know when it began
			all[i].Since = time.Time{}
		}
	}
	return all
}

// lastResort ends the advice for members that have lost their majority.
const lastResort = "Only if their disks are lost for good, stop all members, and run `hquorum member survive` on the " +
	"last one. That ends all sessions, so HBase must be restarted (docs/backups.md)."

// startEtcd is the advice if members of an external etcd are down. `hquorum member` does not manage those.
var startEtcd = "Start the missing members of your etcd or PD, or repair their disks or the network to " +
	"them. hquorum continues by itself. If they have been replaced, update --etcd-endpoints. If their data is " +
	"lost, rebuild etcd. If hquorum's servers keep no history in a --data-dir, stop none of them: Q15 will say " +
	"what to do. Otherwise " + fault.RescueSteps(fault.LostServer{History: "/var/lib/hquorum/history"}) + "."

// adviceFor returns the advice for a member of m that is not up, or "" if the rule's own advice applies.
func adviceFor(m *membership.Membership, member membership.Member) string {
	switch c := member.Condition; {
	case c.Has(membership.DatabaseHangs):
		return "Restart this member, and no other. Wait only if its log says that it is still defragmenting, or if " +
			"it is catching up on a database of several GiB."
	case c.State == membership.Slow:
		return "The other members serve, so this is not urgent. Check this machine's disk, network, CPU and memory. " +
			"It returns by itself when it is fast again, or is needed. If you restart another member " +
			"meanwhile, writes may become as slow as this one."
	case c.Has(membership.Unready):
		return "The member runs, and serves again by itself when the cause is gone. Check its log, disk, network, " +
			"CPU and memory. Restart no other member until it is back."
	case len(m.Etcd) > 0: // it has no vote to remove
		return "Start the member, or replace its machine. Restart no other member until it is back."
	}
	return ""
}

// absentMembers returns a finding for each server that is down, or has stepped aside. Its detail is a single clause.
func absentMembers(m *membership.Membership) (all []finding) {
	for _, member := range m.Members {
		if !member.Up {
			f := finding{subject: member.Name, since: member.Since, advice: adviceFor(m, member)}
			f.summary, f.detail = "Member "+member.Name+" is out of service", member.Name+" "+member.Problem
			if member.Condition.State == membership.Down {
				f.summary = "Member " + member.Name + " is down"
			}
			all = append(all, f)
		}
	}
	for _, e := range m.Etcd {
		f := finding{subject: e.Endpoint, advice: startEtcd}
		f.summary, f.detail = "etcd at "+e.Endpoint+" is out of service", "etcd at "+e.Endpoint+" "+e.Problem
		if e.Refuses {
			f.advice = "Check that this member of etcd has a valid certificate, and trusts --etcd-cert."
		}
		if !e.Up && (!e.Removed || m.Survives < 0) && (!e.Refuses || !m.Refused()) { // Q19 and Q15 report those
			all = append(all, f)
		}
	}
	return all
}

func majorityLost(m *membership.Membership, _ time.Time) []finding {
	if m.Survives >= 0 {
		return nil
	}
	// Members that come back are absent for a moment, too. The resolved finding names those that were down.
	down := namesOf(m, func(o membership.Member) bool { return o.Condition.State == membership.Down })
	lost := finding{subject: "quorum", affected: len(down)}
	var parts []string
	for _, f := range absentMembers(m) {
		parts = append(parts, f.detail)
		if f.since.After(lost.since) {
			lost.since = f.since
		}
	}
	lost.summary, lost.detail = "The quorum has lost its majority", " "+strings.Join(parts, ", and ")+"."
	with := func(c membership.Causes) string {
		return strings.Join(namesOf(m, func(o membership.Member) bool { return o.Condition.Has(c) }), " and ")
	}
	switch locked, stalled := with(membership.DatabaseHangs), with(membership.DiskHangs); {
	case locked != "":
		lost.advice = "Restart " + locked + ", and start any member that is missing."
	case stalled != "":
		lost.advice = "Repair the disks that hang, on " + stalled + ", and start any member that is missing. " +
			lastResort
	case len(m.EtcdUnlisted) > 0: // those may well have a majority
		lost.summary, lost.advice = "No endpoint of etcd works", listEtcd
	case len(m.Etcd) > 0:
		lost.advice = startEtcd
	}
	return []finding{lost}
}

// namesOf returns the names of the members for which fits is true.
func namesOf(m *membership.Membership, fits func(membership.Member) bool) (names []string) {
	for _, member := range m.Members {
		if fits(member) {
			names = append(names, member.Name)
		}
	}
	return names
}

func memberDown(m *membership.Membership, _ time.Time) []finding {
	if m.Survives < 0 {
		return nil
	}
	all := absentMembers(m)
	for i := range all {
		all[i].detail = " " + all[i].detail + "."
	}
	for _, member := range m.Members {
		if member.CutFrom != "" {
			all = append(all, finding{
				subject: member.Name, summary: "Member " + member.Name + " cannot reach " + member.CutFrom,
				advice: "Repair the network between the two. Restart no member until then.",
			})
		}
	}
	for i := range all {
		if m.Present() < len(m.Members) {
			all[i].detail += fmt.Sprintf(" That leaves %d of %d members.", m.Present(), len(m.Members))
		}
		if m.Survives == 0 {
			all[i].detail += " The quorum survives no further failure."
		}
	}
	return all
}

// differences lists each member's value, or returns "" if all that report one agree.
func differences(m *membership.Membership, value func(membership.Member) (string, bool)) string {
	values, parts := map[string]bool{}, []string{}
	for _, member := range m.Members {
		if v, known := value(member); known {
			items := slices.Compact(slices.Sorted(strings.SplitSeq(v, ","))) // the order of a list means nothing
			values[strings.Join(items, ",")] = true
			parts = append(parts, fmt.Sprintf("%q on %s", v, member.Name))
		}
	}
	if len(values) < 2 {
		return ""
	}
	return strings.Join(parts, ", ")
}

func settingsDiffer(m *membership.Membership, _ time.Time) (all []finding) {
	options := map[string]string{}
	for _, member := range m.Members {
		maps.Copy(options, member.Settings)
	}
	for _, option := range slices.Sorted(maps.Keys(options)) {
		list := differences(m, func(member membership.Member) (string, bool) {
			v, known := member.Settings[option]
			return v, known
		})
		if list != "" {
			all = append(all, finding{subject: option, summary: "--" + option + " differs: " + list})
		}
	}
	return all
}

func versionsDiffer(m *membership.Membership, _ time.Time) []finding {
	list := differences(m, func(member membership.Member) (string, bool) {
		return member.Version,
			member.Version != ""
	})
	if list == "" {
		return nil
	}
	return []finding{{subject: "version", summary: "The versions differ: " + list}}
}

func eachMember(problem func(membership.Member, time.Time) string) func(*membership.Membership, time.Time) []finding {
	return func(m *membership.Membership, now time.Time) (all []finding) {
		for _, member := range m.Members {
			if text := problem(member, now); text != "" {
				all = append(all, finding{subject: member.Name, summary: "On " + member.Name + ", " + text})
			}
		}
		return all
	}
}

func certificateProblem(m membership.Member, now time.Time) string {
	if m.CertificateEnds.IsZero() || m.CertificateEnds.Sub(now) > certificateWarningInterval {
		return ""
	}
	return "a certificate is valid only until " + m.CertificateEnds.UTC().Format(time.DateOnly)
}

func peerPortsOpen(m *membership.Membership, _ time.Time) []finding {
	names := namesOf(m, func(o membership.Member) bool { return o.PeerPortOpen })
	if len(names) == 0 {
		return nil
	}
	return []finding{{subject: "quorum", summary: "The switch to the secret is unfinished: the peer port is open, " +
		"without TLS, on " + strings.Join(names, ", ")}}
}

func writesLost(m *membership.Membership, now time.Time) []finding {
	lost, periods, proved := finding{subject: "quorum"}, []string(nil), false
	for _, e := range m.Losses {
		if now.Sub(e.Time).Abs() < lossInterval { // the clock that noted it may have been ahead
			const form = "2006-01-02 15:04:05 MST"
			lost.since, proved = cmp.Or(lost.since, e.Time), proved || e.Command == ""
			periods = append(periods, "between "+e.From.UTC().Format(form)+" and "+e.To.UTC().Format(form))
		}
	}
	if periods == nil {
		return nil
	}
	lost.summary = "The quorum went back in time: the writes " + strings.Join(periods, ", and ") + " are lost"
	if !proved {
		lost.summary = "The quorum has gone on from one member: writes " + strings.Join(periods, ", and ") +
			" may be lost"
	}
	return []finding{lost}
}

// clocksDiffer names the members with the earliest and the latest clock, because it cannot tell which one is wrong.
func clocksDiffer(m *membership.Membership, _ time.Time) []finding {
	up := slices.DeleteFunc(slices.Clone(m.Members), func(m membership.Member) bool { return m.Version == "" })
	if len(up) == 0 {
		return nil
	}
	byClock := func(a, b membership.Member) int { return cmp.Compare(a.ClockAheadMs, b.ClockAheadMs) }
	first, last := slices.MinFunc(up, byClock), slices.MaxFunc(up, byClock)
	apart := time.Duration(last.ClockAheadMs-first.ClockAheadMs) * time.Millisecond
	if apart <= maxClockDifference {
		return nil
	}
	return []finding{{subject: "quorum", summary: fmt.Sprintf("The clock of %s is %s ahead of the clock of %s",
		last.Name, textfmt.Duration(apart), first.Name)}}
}

func unlisted(m *membership.Membership, _ time.Time) (all []finding) {
	for _, name := range namesOf(m, func(o membership.Member) bool { return o.Unlisted }) {
		summary := name + " is a member, but no other member has it in its list"
		all = append(all, finding{subject: name, summary: summary})
	}
	return all
}

func quorumsMixed(m *membership.Membership, _ time.Time) []finding {
	if len(m.Apart) < 2 {
		return nil
	}
	var groups []string
	for _, servers := range m.Apart {
		groups = append(groups, strings.Join(servers, ", "))
	}
	return []finding{{subject: "quorum", summary: fmt.Sprintf("The servers belong to %d different quorums: %s",
		len(groups), strings.Join(groups, "; "))}}
}

func oldZooKeeperRuns(m *membership.Membership, _ time.Time) []finding {
	if m.Move == nil || len(m.Move.Rivals) == 0 {
		return nil
	}
	return []finding{{
		subject: "quorum", summary: "The old ZooKeeper runs again at " + strings.Join(m.Move.Rivals, ", "),
	}}
}
