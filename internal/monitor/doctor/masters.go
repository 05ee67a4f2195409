package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the rules about the masters (M1 to M9), and recognizes a start of HBase that is under way or has
// failed.

// masters returns the rules about the election of the master (ActiveMasterManager).
func masters(t Thresholds) []Rule {
	return []Rule{
		{
			ID: "M1", Name: "master-znode-deleted-by-other", Severity: Critical, For: time.Second, outage: canCause,
			When: "Another client has deleted the active master's znode, and that master is still connected.",
			Explanation: "The active master sees that its znode is gone, but stays active: HBase only wakes up the " +
				"waiting masters (ActiveMasterManager.handleMasterNodeChange). The next one takes the lock, and then " +
				"there are two active masters.",
			Advice: "Stop the old master process now. The other one carries on. To find out who deleted the znode, " +
				"run `hquorum events`. `hquorum serve --guard` refuses such deletions.",
			check: &check{needs: departures | sessions, exceptJobs: true, find: masterDeleted},
		},
		{
			ID: "M2", Name: "no-master", Severity: Critical, For: t.NoMaster, outage: canCause,
			When: fillIn("No master is active, although HBase was not shut down, or a master has exited while it was "+
				"starting HBase. If a backup master is waiting after what may be a planned stop, this is a warning "+
				"for the first %v.",
				t.NoMaster),
			Explanation: "Without an active master, HBase cannot start, regions of crashed servers stay offline, and " +
				"nobody can create or change tables. Clients can still use the regions that are open. A failed " +
				"start is reported until a master is active, and for 24 hours at most.",
			Advice: "Start a master: `hbase-daemon.sh start master`. If it exits, search its log for \"ABORTING\". " +
				"If backup masters wait and none takes over, look for a stale lock (`hquorum znode " +
				"$PARENT/master`), and in their logs.",
			check: &check{find: noMaster},
		},
		{
			ID: "M3", Name: "master-without-session", Severity: Critical, outage: canCause,
			When: "The znode `master` does not belong to a live session. It is only a notice if the session is alive " +
				"but comes from another host than the one in the znode, and the master does not answer there.",
			Explanation: "The znode `master` is the lock of the election. HBase makes it ephemeral, so that it " +
				"disappears with its owner's session. Without a session it stays forever: no master can be elected, " +
				"and all clients talk to a master that may not exist.",
			Advice: "Make sure that no master process runs at the address in the znode. Then delete it: `hbase zkcli " +
				"delete $PARENT/master`. Find the tool that wrote it, because masters never make it persistent.",
			check: &check{find: masterUnowned},
		},
		{
			ID: "M4", Name: "master-data-malformed", Severity: Critical, outage: canCause,
			When: "The data of the znode `master` does not identify a master. If it only lacks HBase's header, this " +
				"is a warning.",
			Explanation: "All clients read the master's address from this znode. If its data is malformed, a backup " +
				"master retries without a pause and floods its log with stack traces. If its data is null, a " +
				"starting master dies of a stack overflow. If only HBase's header is missing, Java clients can still " +
				"read it, but gohbase and asynchbase cannot.",
			Advice: "To see the data, run `hquorum znode $PARENT/master`. Stop the process that owns it, or there " +
				"may be two active masters. If the znode stays, delete it: `hbase zkcli delete $PARENT/master`. If a " +
				"program of your own wrote it, let it write the header as well (payload.Encode). `hquorum serve " +
				"--guard` refuses such writes.",
			check: &check{find: masterMalformed},
		},
		{
			ID: "M5", Name: "old-master-zombie", Severity: Warning, outage: canCause,
			When: fillIn("A master reconnected with an expired session in the last %v, or is still connected "+
				"although a newer process has its address.", t.Recent),
			Explanation: "A master that has lost its session does not notice before it reaches the quorum again. " +
				"Until then it acts as the active master. HBase's fencing on HDFS prevents damage, but clients and " +
				"region servers may still talk to it.",
			Advice: "Check whether the old process still runs, and kill it if it does not exit by itself. The usual " +
				"reason is a long pause: look in its garbage collection log. Then start that master again.",
			check: &check{exceptJobs: true, find: zombies},
		},
		{
			ID: "M6", Name: "master-flapping", Severity: Warning, outage: cannotCause,
			When: fillIn("%v masters were elected within %v, each because the one before had failed. A master that "+
				"may have been stopped on purpose does not count, nor does one that left for an unknown reason.",
				t.Elections, t.ElectionsWithin),
			Explanation: "Several masters were elected within a few minutes. Each new one reads the state of the " +
				"cluster again and restarts unfinished work. Often the same fault kills one after the other.",
			Advice: "To see which masters were active and why each one left, run `hquorum masters`. Then look in " +
				"the log of the one that left last." + endsAfter(t.ElectionsWithin),
			check: &check{exceptJobs: true, find: flapping},
		},
		{
			ID: "M7", Name: "stale-backup-master", Severity: Info, For: t.StaleBackup, outage: cannotCause,
			When: fillIn("The active master, or an earlier process at a master's address, has been listed as a "+
				"backup master for %v.",
				t.StaleBackup),
			Explanation: "A master deletes its backup znode right after it has won the election. If the znode stays, " +
				"or belongs to an earlier process at the same address, it shows a backup master that does not exist.",
			Advice: "If the session of its owner is alive, look at that process. Otherwise the znode disappears when " +
				"the session expires. `hquorum sessions` shows the owner.",
			check: &check{find: staleBackups},
		},
		{
			ID: "M8", Name: "job-in-master-election", Severity: Critical, outage: canCause,
			When: "A Go program or `hquorum elect campaign` has won the master election of a Java HBase. While it " +
				"only waits as a backup master, this is a warning.",
			Explanation: "A job that campaigns under HBase's parent znode competes with HBase's masters. While it is " +
				"the active master, the backup masters keep waiting: regions of crashed servers stay offline, and " +
				"nobody can create or change tables.",
			Advice: "Stop the job, and make sure that one of HBase's masters runs. Then start the job with a parent " +
				"znode of its own: `hquorum elect campaign --cluster /my-job`, or Options.Parent in Go.",
			check: &check{find: jobsInElection},
		},
		{
			ID: "M9", Name: "no-backup-master", Severity: Warning, For: 30 * time.Second, outage: cannotCause,
			When: fillIn("A master has been down for 30 s, and no backup master is left. This is only a notice if "+
				"the master closed its session when it left. If it may have been stopped on purpose, it is a notice "+
				"for the first %v.",
				t.Recent),
			Explanation: "If the active master fails too, nothing takes over. The warning lasts for 24 hours, and " +
				"the notice for one.",
			Advice: "Check the log of the master that is down, and start it again: `hbase-daemon.sh start master`.",
			check:  &check{ifRunning: true, find: lastMaster},
		},
	}
}

func masterDeleted(x *evaluation) {
	active := x.Snapshot.Masters.Active
	for _, d := range x.Snapshot.Departures.Rows {
		switch {
		case d.Role != hbasemodel.RoleMaster || d.Cause != hbasemodel.CauseDeleted,
			x.liveSession(d.Session) == nil,
			active != nil && active.Session == d.Session, // it took the lock again
			x.restarted(d):
			continue
		}
		f := finding{subject: d.Name, since: d.Left, hold: x.expiryDelay(d.Session), znodes: []string{d.Path}}
		f.summary = fmt.Sprintf("The znode of %s was deleted by session %s%s, but its process is still alive",
			short(d.Name), d.By, from(d.ByAddress))
		if active != nil {
			f.detail = fmt.Sprintf(" %s is active now: there are two masters.", active.Server.Address())
		}
		x.add(f)
	}
}

// restarted reports whether a master's znode was deleted by its successor at the same address, which is how HBase's
// masters restart (ServerName.isSameAddress).
func (x *evaluation) restarted(d *hbasemodel.Leaver) bool {
	var next *hbasemodel.Term
	for _, term := range x.Snapshot.Terms.Rows { // the newest first
		if term.Since.Before(d.Left) {
			break
		}
		next = term
	}
	if next != nil && next.Server.SameAddress(d.Server) && next.Server != d.Server {
		return true
	}
	for _, b := range x.Snapshot.Masters.Backups {
		if b.Session == d.By && b.Server.SameAddress(d.Server) {
			return true
		}
	}
	return false
}

func from(address string) string {
	if address == "" {
		return ""
	}
	return " from " + address
}

const notShutDown = " HBase was not shut down."

func noMaster(x *evaluation) {
	if f, failed := x.failedStart(); failed {
		x.add(f)
	}
	m := x.Snapshot.Masters
	if !x.Snapshot.Cluster.Up || m.Active != nil {
		return
	}
	f := finding{subject: x.path("master"), early: Critical, znodes: []string{x.path("master"), x.path("running")}}
	f.summary, f.detail = "No master is active", notShutDown
	switch n := len(m.Backups); {
	case m.BackupsHidden:
	case n == 0:
		f.summary = "No master is running"
		f.affected = 2 // the active master and its backup
	default:
		f.detail = " " + count(n, "backup master is waiting.", "backup masters are waiting.")
	}
	if terms := x.Snapshot.Terms.Rows; len(terms) > 0 {
		last := terms[0]
		left := serverstate.DepartureOfTerm(last)
		if !serverstate.Unplanned(left) && len(m.Backups) > 0 { // every planned failover passes through this state
			f.early = Warning
		}
		f.since = later(last.Until, x.Snapshot.Cluster.UpSince)
		f.detail += departed(left)
		if x.gaveUp(last) {
			f.detail += " It was active for only " + textfmt.Duration(last.Until.Sub(last.Since)) + "."
			f.advice = fixStart
		}
	}
	x.add(f)
}

func masterUnowned(x *evaluation) {
	a := x.Snapshot.Masters.Active
	if a == nil || a.Origin.Hidden || x.Snapshot.Cluster.ClientCopy {
		return
	}
	f := finding{subject: a.Origin.Path, znodes: []string{a.Origin.Path}}
	if a.Session == 0 {
		f.summary = fmt.Sprintf("%s of %s is not ephemeral: it belongs to no session and never disappears",
			a.Origin.Path, a.Server.Address())
		f.since = a.Since
		x.add(f)
		return
	}
	if x.lacks(sessions, "whether the owner's session exists") {
		return
	}
	owner := x.sessions[a.Session]
	if owner == nil {
		f.summary = fmt.Sprintf("%s of %s belongs to session %s, which the quorum does not list",
			a.Origin.Path, a.Server.Address(), a.Session)
		f.hold = x.t.NoOwner
		x.add(f)
		return
	}
	if fromOtherHost(owner, a.Server) && !x.answers(a.Server) {
		f.summary = fmt.Sprintf("%s names %s, but the session that owns it comes from %s",
			a.Origin.Path, a.Server.Address(), owner.Address)
		f.severity, f.advice = Info, checkAddress()
		x.add(f)
	}
}

func masterMalformed(x *evaluation) {
	a := x.Snapshot.Masters.Active
	if a == nil || a.Origin.Hidden {
		return
	}
	f := finding{subject: a.Origin.Path, since: a.Origin.Mtime, znodes: []string{a.Origin.Path}}
	switch o := a.Origin; {
	case o.Err != nil || o.Form == payload.FormNull || o.Form == payload.FormEmpty:
		f.summary = fmt.Sprintf("HBase finds no server in %s: %s",
			o.Path, strings.TrimPrefix(o.Problem, "payload: "))
	case o.Form == payload.FormLegacy:
		f.summary = fmt.Sprintf("%s holds %s as plain text, without the start code that tells one process from another",
			o.Path, a.Server.Address())
	case o.Writer == "":
		f.summary = fmt.Sprintf("The data of %s has no HBase header, so gohbase and asynchbase cannot find the master",
			o.Path)
		f.severity = Warning
	default:
		return
	}
	x.add(f)
}

func zombies(x *evaluation) {
	if !x.lacks(traffic, "whether a master reconnected after its session had expired") {
		gone := map[hbasemodel.SessionID]*hbasemodel.Leaver{}
		for _, d := range x.Snapshot.Departures.Rows {
			if d.Role == hbasemodel.RoleMaster || d.Role == hbasemodel.RoleBackupMaster {
				gone[d.Session] = d
			}
		}
		for _, r := range x.Traffic.Refused {
			if d := gone[r.Session]; d != nil && x.recent(r.Last, x.t.Recent) && !x.replaced([]string{d.Name}) {
				x.add(finding{
					subject: d.Name,
					summary: fmt.Sprintf("%s reconnected from %s after its session %s had expired",
						short(d.Name), r.Address, r.Session),
					detail: " It had been paused or cut off, and still acted as a master.",
					since:  r.Last, znodes: []string{d.Path},
				})
			}
		}
	}
	if x.lacks(sessions, "whether an earlier process is still connected") {
		return
	}
	for _, b := range x.Snapshot.Masters.Backups {
		if newer := x.newerMaster(b); newer != "" {
			if s := x.liveSession(b.Session); s != nil && s.Connected {
				x.add(finding{
					subject: b.Server.String(),
					summary: fmt.Sprintf("%s is still connected%s, although %s runs at the same address",
						b.Server, from(s.Address), newer),
					znodes: []string{b.Origin.Path},
				})
			}
		}
	}
}

// isJob reports whether a candidate is an instance of a Go job that elects a leader, and not a master of HBase.
func (x *evaluation) isJob(m *hbasemodel.Master) bool { return m.Go && !x.Snapshot.Cluster.HasHBase() }

// newerMaster returns a later process at the address of a backup master, or "".
func (x *evaluation) newerMaster(b *hbasemodel.Master) string {
	if x.isJob(b) { // copies of a job may share an address
		return ""
	}
	for _, m := range x.masters {
		if m.Server.SameAddress(b.Server) && m.Server.StartCode > b.Server.StartCode {
			return m.Server.String()
		}
	}
	return ""
}

func flapping(x *evaluation) {
	var servers []string
	var last time.Time
	terms := x.Snapshot.Terms.Rows // the newest first
	for i, term := range terms {
		if x.recent(term.Since, x.t.ElectionsWithin) && (i+1 == len(terms) || x.endedUnplanned(terms[i+1])) {
			servers = append(servers, term.Server.String())
			last = term.Since
		}
	}
	if len(servers) >= x.t.Elections {
		elected := fmt.Sprint(len(servers))
		if x.Snapshot.Terms.Keeping.Reason != "" && last.Equal(terms[len(terms)-1].Since) { // the list is cut
			elected = "At least " + elected
		}
		x.add(finding{
			subject: x.path("master"), since: last, znodes: []string{x.path("master")}, affected: len(servers),
			summary: fmt.Sprintf("%s masters were elected within %s, none of them after an orderly exit",
				elected, textfmt.Duration(x.t.ElectionsWithin)),
			detail: " The latest first: " + listSome(servers) + ".",
		})
	}
}

// endedUnplanned reports whether a master's term is known not to have ended with a normal stop.
func (x *evaluation) endedUnplanned(t *hbasemodel.Term) bool {
	return slices.ContainsFunc(x.Snapshot.Departures.Rows, func(l *hbasemodel.Leaver) bool {
		return l.Role == hbasemodel.RoleMaster && l.Czxid == t.Epoch && l.Since.Equal(t.Since) &&
			l.Cause != hbasemodel.CauseUnknown && serverstate.Unplanned(l)
	})
}

func staleBackups(x *evaluation) {
	for _, b := range x.Snapshot.Masters.Backups {
		f := finding{subject: b.Server.String(), znodes: []string{b.Origin.Path}}
		switch newer := x.newerMaster(b); {
		case b.AlsoActive:
			f.summary = fmt.Sprintf("%s is the active master, but is still listed as a backup", b.Server.Address())
		case newer != "":
			f.summary = fmt.Sprintf("%s belongs to an earlier process than %s at the same address", b.Server, newer)
			f.hold = x.expiryDelay(b.Session)
		default:
			continue
		}
		x.add(f)
	}
}

// jobsInElection finds Go candidates among Java servers. A candidate that has answered a call as the active master is
// not a job.
func jobsInElection(x *evaluation) {
	if !x.Snapshot.Cluster.Java {
		return
	}
	for _, m := range x.masters {
		if answer := x.probes.Master; !m.Go || m.AlsoActive || answer != nil && answer.Epoch == m.Epoch {
			continue
		}
		const is = " is a Go program or `hquorum elect campaign`, "
		f := finding{subject: m.Server.String(), since: m.Since, znodes: []string{m.Origin.Path}}
		f.summary = "The active master " + m.Server.Address() + is + "and has not answered as an HBase master"
		if m != x.Snapshot.Masters.Active {
			f.severity = Warning
			f.summary = "Backup master " + m.Server.Address() + is + "and may take over at the next failover"
		}
		x.add(f)
	}
}

// maxFailedStartAge is how long a failed start is reported, unless a master becomes active.
const maxFailedStartAge = 24 * time.Hour

// fixStart is the advice for a master that gives up at its start. The quorum does not learn why.
const fixStart = "Search the master's log for \"Failed to become active master\", or else for its last exception. " +
	"The usual causes are, in this order: HDFS is not running; hbase.rootdir has the wrong address; that folder is " +
	"not writable for HBase's user; its file system lacks hsync (for a trial without HDFS, set " +
	"hbase.unsafe.stream.capability.enforce to false). Fix the cause, and start the master again."

// comingUp reports whether HBase is in an ordinary start: its first master is not known to be ready, no region
// server has left, and nobody has deleted the location of hbase:meta.
func (x *evaluation) comingUp() bool {
	c, active := x.Snapshot.Cluster, x.Snapshot.Masters.Active
	if active == nil || wasReady(active.Readiness) || !x.recent(active.Since, x.t.Starting) || x.metaDeleted() {
		return false
	}
	return (!c.Up || !c.UpSince.Before(active.Since)) && !x.lastServerLeft().After(active.Since)
}

// wasReady reports whether a master has answered that it is ready. r may be nil.
func wasReady(r *hbasemodel.Readiness) bool { return r != nil && r.State == hbasemodel.MasterReady }

// lastServerLeft returns when a region server last left, or the zero time.
func (x *evaluation) lastServerLeft() time.Time {
	if l := x.lastServer(); l != nil {
		return l.Left
	}
	return time.Time{}
}

// lastServer returns the region server that left last, or nil.
func (x *evaluation) lastServer() *hbasemodel.Leaver {
	left := x.Snapshot.Departures.Rows // the newest first
	at := slices.IndexFunc(left, func(l *hbasemodel.Leaver) bool { return l.Role == hbasemodel.RoleRegionServer })
	if at < 0 {
		return nil
	}
	return left[at]
}

// failedStart returns the finding for a master that was started while HBase was down, and left without bringing it up.
func (x *evaluation) failedStart() (f finding, failed bool) {
	c, terms := x.Snapshot.Cluster, x.Snapshot.Terms.Rows
	if c.Up || !c.Java || x.Snapshot.Masters.Active != nil {
		return f, false
	}
	f = finding{subject: x.path("master"), early: Critical, advice: fixStart, znodes: []string{x.path("master")}}
	if len(terms) == 0 { // no election was seen, but a master that never got as far as hbase:meta leaves few znodes
		f.since, f.hold, f.early = c.JavaSince, x.t.NotReady, ""
		if c.IDOrigin != nil { // each master writes it
			f.since, f.hold = later(f.since, c.IDOrigin.Mtime), time.Second
		}
		f.summary = "A master has been started, but HBase has never come up"
		traces := c.Counts.MetaReplicas + c.Counts.Tables + len(x.masters) + len(x.servers) + len(c.Hidden)
		return f, c.Ended == nil && traces == 0 && x.recent(f.since, maxFailedStartAge)
	}
	last, stopped := terms[0], x.lastServerLeft()
	if c.Ended != nil {
		stopped = c.Ended.Time
	}
	f.since, f.hold = last.Since, time.Second
	f.summary = "The master " + last.Server.Address() + " left before it had started HBase"
	f.detail = " It was active for " + textfmt.Duration(last.Until.Sub(last.Since)) + "."
	return f, last.Server.StartTime().After(stopped) && x.recent(last.Until, maxFailedStartAge)
}

// gaveUp reports whether a master exited on its own before it was ready. A master that was never probed counts if it
// left soon after its election.
func (x *evaluation) gaveUp(t *hbasemodel.Term) bool {
	unready := t.Readiness != nil || t.Until.Sub(t.Since) < x.t.NotReady
	return unready && !wasReady(t.Readiness) && !serverstate.DepartureOfTerm(t).Failed()
}

// blocksServers reports whether the last master gave up after all region servers had left. None can join without one.
func blocksServers(x *evaluation, _, _ Anomaly) bool {
	terms := x.Snapshot.Terms.Rows
	return len(x.servers) == 0 && len(terms) > 0 && x.gaveUp(terms[0]) && terms[0].Since.After(x.lastServerLeft())
}
