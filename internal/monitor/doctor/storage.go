package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/hquorum/hquorum/api/membership"
)

// This file has the checks of the quorum's disks, of its etcd and of its members' readiness. members.go declares their
// rules.

// These are the remedies for an external etcd, which only its administrator can apply.
const (
	freeEtcd = "Run `etcdctl compact` at the current revision, and `etcdctl defrag` on one member at a time. Before " +
		"the leader's turn, run `etcdctl move-leader`. If that frees too little, raise quota-backend-bytes" +
		etcdSetting
	etcdSetting = " (a flag of etcd, and a key in PD's TOML file)."
	listEtcd    = "Set --etcd-endpoints to the client URLs in `etcdctl member list`, and restart the hquorum servers " +
		"one at a time."
)

// storageFailing makes one finding, because servers on one etcd usually agree.
func storageFailing(m *membership.Membership, _ time.Time) []finding {
	var names []string
	f := finding{subject: "quorum"}
	for _, member := range m.Members {
		switch problem := member.StorageProblem; {
		case problem == "":
		case f.summary == "", f.summary == problem:
			f.summary, names = problem, append(names, member.Name)
		default:
			f.detail += " On " + member.Name + ", " + problem + "."
		}
	}
	if names == nil {
		return nil
	}
	cause, cure, has := strings.Cut(f.summary, "; ")
	if has {
		f.detail = " What to do: " + cure + "." + f.detail
	}
	f.summary = "On " + strings.Join(names, ", ") + ", " + cause
	return []finding{f}
}

// notReady reports the failures of `hquorum health` whose cause no other rule names.
func notReady(m *membership.Membership, _ time.Time) (all []finding) {
	ready := func(m membership.Member) bool { return m.Up && !m.Condition.Has(membership.Unready) }
	slowEtcd := slices.ContainsFunc(m.Etcd, func(e membership.EtcdMember) bool { return e.DiskProblem != "" })
	for _, member := range m.Members {
		// On slow disks, late answers come and go. They are not reported until the member disconnects its clients.
		c := member.Condition
		onlySlow := (slowEtcd || c.Has(membership.BadDisk)) && c.State == membership.Serving &&
			!c.Has(membership.Standby)
		if !c.Has(membership.Unexplained) || !member.Up || m.Survives < 0 || onlySlow {
			continue
		}
		f := finding{subject: member.Name, summary: member.Name + " is " + member.Unready}
		switch {
		case c.Has(membership.Standby):
			f.severity, f.advice = Info, "That is normal until `hquorum move`, and after `hquorum leave`."
		case !slices.ContainsFunc(m.Members, ready):
			f.severity = Critical
		}
		all = append(all, f)
	}
	return all
}

// badDisks advises freeing space only where it is short.
func badDisks(m *membership.Membership, now time.Time) []finding {
	all := eachServer(diskProblem, "Keep other programs away from the disk of that etcd member, or replace it. If "+
		"the member leads, run `etcdctl move-leader` first.")(m, now)
	for i, f := range all {
		needsSpace := func(m membership.Member) bool { return m.Name == f.subject && lowOnSpace(m) }
		if slices.ContainsFunc(m.Members, needsSpace) {
			all[i].advice = "Free some space on the disk of --data-dir, but delete nothing below etcd/."
		}
	}
	return all
}

// lowOnSpace reports whether a member is short of space. A DiskFree of 0 may also mean that it is not known.
func lowOnSpace(m membership.Member) bool {
	return m.DiskFree > 0 && m.DiskFree < minDiskFreeBytes || m.Condition.Has(membership.DiskFull)
}

func diskProblem(m membership.Member, _ time.Time) string {
	if m.DiskFree > 0 && m.DiskFree < minDiskFreeBytes {
		short := fmt.Sprintf("the disk has only %d MiB free", m.DiskFree>>20)
		return strings.TrimSuffix(short+", and "+m.DiskProblem, ", and ")
	}
	return m.DiskProblem
}

func nearlyFull(m *membership.Membership, _ time.Time) (all []finding) {
	add := func(subject, name string, d membership.Database, advice string) {
		f := finding{subject: subject, advice: advice, summary: "The database of " + name + " has " + fullness(d)}
		if d.QuotaAssumed {
			f.detail = " etcd does not report its quota, so the default is assumed."
		}
		if d.NearlyFull() {
			all = append(all, f)
		}
	}
	for _, member := range m.Members {
		add(member.Name, member.Name, member.Database, "Restart the members one at a time with a larger --etcd-quota.")
	}
	for _, e := range m.Etcd {
		add(e.Endpoint, "etcd at "+e.Endpoint, e.Database, freeEtcd)
	}
	return all
}

func fullness(d membership.Database) string {
	return humanize.IBytes(uint64(d.Size)) + " of its quota of " + humanize.IBytes(uint64(d.Quota))
}

func notCompacted(m *membership.Membership, _ time.Time) []finding {
	for _, e := range m.Etcd {
		if d := e.Database; d.CompactionProblem != "" {
			return []finding{{subject: "etcd", detail: " The reason: " + d.CompactionProblem + ".",
				summary: "hquorum does not compact etcd, whose database has " + fullness(d)}}
		}
	}
	return nil
}

func endpointsStale(m *membership.Membership, _ time.Time) []finding {
	var faults []string
	for _, e := range m.Etcd {
		if e.Removed {
			faults = append(faults, e.Endpoint+" "+cmp.Or(e.Problem, "is not a member"))
		}
	}
	for _, address := range m.EtcdUnlisted {
		faults = append(faults, address+" is not listed")
	}
	if faults == nil {
		return nil
	}
	return []finding{{subject: "etcd",
		summary: "--etcd-endpoints does not match etcd's members: " + strings.Join(faults, ", ")}}
}

// eachServer is like eachMember, but also checks the members of an external etcd. advice applies to those.
func eachServer(
	problem func(membership.Member, time.Time) string, advice string,
) func(*membership.Membership, time.Time) []finding {
	return func(m *membership.Membership, now time.Time) []finding {
		all := eachMember(problem)(m, now)
		for _, e := range m.Etcd {
			text := problem(membership.Member{DiskProblem: e.DiskProblem, CertificateEnds: e.CertificateEnds}, now)
			if text != "" {
				all = append(all, finding{
					subject: e.Endpoint, summary: "On etcd at " + e.Endpoint + ", " + text, advice: advice,
				})
			}
		}
		return all
	}
}
