package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

const (
	// minDiskFreeBytes is the free space below which a member's disk counts as nearly full.
	minDiskFreeBytes = 1 << 30
	// certificateWarningInterval is how long before it expires a certificate is reported.
	certificateWarningInterval = 30 * 24 * time.Hour
)

// memberRule is a rule about the quorum itself.
type memberRule struct {
	Rule
	find func(m *hbasemodel.Membership, now time.Time) []finding
}

var memberRules = []memberRule{
	{Rule{
		ID: "Q1", Name: "majority-lost", Severity: Critical,
		Explanation: "No client can write. Sessions do not expire meanwhile, but region servers with replication " +
			"peers abort after about 20 s.",
		Advice: "Start the missing members. If their disks are lost, run `hquorum member survive` on the last one.",
	}, majorityLost},
	{Rule{
		ID: "Q2", Name: "member-down", Severity: Warning,
		Explanation: "HBase works, but the quorum has less to spare.",
		Advice:      "Start the member, or replace its machine. Restart no other member until it is back.",
	}, memberDown},
	{Rule{
		ID: "Q3", Name: "settings-differ", Severity: Warning,
		Explanation: "What a client may do then depends on the member that it happens to be connected to.",
		Advice:      "Use the same configuration file on all members, and restart them one at a time.",
	}, settingsDiffer},
	{Rule{
		ID: "Q4", Name: "versions-differ", Severity: Info,
		Explanation: "That is normal during an upgrade.",
		Advice:      "Upgrade the remaining members, one at a time.",
	}, versionsDiffer},
	{Rule{
		ID: "Q5", Name: "member-disk", Severity: Warning,
		Explanation: "Every write waits for the disks of a majority, and a member whose disk is full stops.",
		Advice:      "Free some space, and keep other programs away from the disk of --data-dir.",
	}, eachMember(diskProblem)},
	{Rule{
		ID: "Q6", Name: "certificate-ends", Severity: Warning,
		Explanation: "Clients and other members refuse a certificate that has expired.",
		Advice:      "Replace the certificate's file. hquorum reads it again without a restart.",
	}, eachMember(certificateProblem)},
	{Rule{
		ID: "Q7", Name: "no-client-port", Severity: Critical,
		Explanation: "If a ZooKeeper has taken the port, the clients that connect there see old data.",
		Advice:      "Stop and disable the program that has the port: `ss -ltnp` names it.",
	}, eachMember(func(m hbasemodel.Member, _ time.Time) string { return m.PortProblem })},
	{Rule{
		ID: "Q8", Name: "peer-port-open", Severity: Warning,
		Explanation: "Anyone who can reach such a port can join the quorum and read everything.",
		Advice: "Finish the switch: restart each member with --members and --secret-file. Remove a member that " +
			"will never start with `hquorum member remove`.",
	}, peerPortsOpen},
	{Rule{
		ID: "Q9", Name: "weak-secret", Severity: Warning,
		Explanation: "Anyone who knows the secret can join the quorum and read everything.",
		Advice: "Change the secret to one that `hquorum secret` has made, and let only the server's user read the " +
			"file (chmod o-r).",
	}, eachMember(func(m hbasemodel.Member, _ time.Time) string { return m.SecretProblem })},
}

// MemberRules returns the rules about the quorum itself, which belong to no cluster.
func MemberRules() []Rule {
	rules := make([]Rule, len(memberRules))
	for i, r := range memberRules {
		rules[i] = r.Rule
	}
	return rules
}

// AllRules returns the rules about a cluster, followed by those about the quorum itself.
func AllRules() []Rule { return append(Rules(), MemberRules()...) }

// ExamineMembers returns the problems of the quorum itself, the worst first. Their Cluster is empty.
func ExamineMembers(m *hbasemodel.Membership, now time.Time) []Anomaly {
	all := []Anomaly{}
	for _, r := range memberRules {
		for _, f := range r.find(m, now) {
			all = append(all, Anomaly{
				Rule: r.ID, Name: r.Name, Severity: r.Severity, Explanation: r.Explanation,
				Advice:  cmp.Or(f.advice, r.Advice),
				Subject: f.subject, Message: f.message, Since: f.since,
			})
		}
	}
	slices.SortStableFunc(all, func(a, b Anomaly) int { return a.Severity.Rank() - b.Severity.Rank() })
	return all
}

// startEtcd is the advice if members of an external etcd are down. `hquorum member` does not manage those.
const startEtcd = "Start the missing members of your etcd or PD, or repair the network to them. hquorum " +
	"continues by itself. If their data is lost, recover them with the tools of etcd or PD."

// absentees returns a finding for each server that is down.
func absentees(m *hbasemodel.Membership) (all []finding) {
	for _, member := range m.Members {
		if !member.Up {
			all = append(all, finding{subject: member.Name, message: member.Name + " " + member.Problem, since: member.Since})
		}
	}
	for _, e := range m.Etcd {
		if !e.Up {
			all = append(all, finding{
				subject: e.Endpoint, message: "etcd at " + e.Endpoint + " " + e.Problem, advice: startEtcd,
			})
		}
	}
	return all
}

func majorityLost(m *hbasemodel.Membership, _ time.Time) []finding {
	if m.Survives >= 0 {
		return nil
	}
	lost := finding{subject: "quorum"}
	var parts []string
	for _, f := range absentees(m) {
		if parts = append(parts, f.message); f.since.After(lost.since) {
			lost.since = f.since
		}
	}
	lost.message = "The quorum has lost its majority: " + strings.Join(parts, ", and ") + "."
	if len(m.Etcd) > 0 {
		lost.advice = startEtcd
	}
	return []finding{lost}
}

func memberDown(m *hbasemodel.Membership, _ time.Time) []finding {
	if m.Survives < 0 {
		return nil
	}
	all := absentees(m)
	for i := range all {
		if all[i].message = "Member " + all[i].message + "."; m.Survives == 0 {
			all[i].message += " The quorum survives no further failure."
		}
	}
	return all
}

// differences lists each member's value, or returns "" if all that report one agree.
func differences(m *hbasemodel.Membership, value func(hbasemodel.Member) (string, bool)) string {
	values, parts := map[string]bool{}, []string{}
	for _, member := range m.Members {
		if v, known := value(member); known {
			values[v], parts = true, append(parts, fmt.Sprintf("%q on %s", v, member.Name))
		}
	}
	if len(values) < 2 {
		return ""
	}
	return strings.Join(parts, ", ")
}

func settingsDiffer(m *hbasemodel.Membership, _ time.Time) (all []finding) {
	options := map[string]string{}
	for _, member := range m.Members {
		maps.Copy(options, member.Settings)
	}
	for _, option := range slices.Sorted(maps.Keys(options)) {
		list := differences(m, func(member hbasemodel.Member) (string, bool) {
			v, known := member.Settings[option]
			return v, known
		})
		if list != "" {
			all = append(all, finding{subject: option, message: "--" + option + " differs: " + list + "."})
		}
	}
	return all
}

func versionsDiffer(m *hbasemodel.Membership, _ time.Time) []finding {
	list := differences(m, func(member hbasemodel.Member) (string, bool) { return member.Version, member.Version != "" })
	if list == "" {
		return nil
	}
	return []finding{{subject: "version", message: "The versions differ: " + list + "."}}
}

func eachMember(problem func(hbasemodel.Member, time.Time) string) func(*hbasemodel.Membership, time.Time) []finding {
	return func(m *hbasemodel.Membership, now time.Time) (all []finding) {
		for _, member := range m.Members {
			if text := problem(member, now); text != "" {
				all = append(all, finding{subject: member.Name, message: "On " + member.Name + ", " + text + "."})
			}
		}
		return all
	}
}

func diskProblem(m hbasemodel.Member, _ time.Time) string {
	if m.DiskProblem == "" && m.DiskFree > 0 && m.DiskFree < minDiskFreeBytes {
		return fmt.Sprintf("the disk has only %d MiB free", m.DiskFree>>20)
	}
	return m.DiskProblem
}

func certificateProblem(m hbasemodel.Member, now time.Time) string {
	if m.CertificateEnds.IsZero() || m.CertificateEnds.Sub(now) > certificateWarningInterval {
		return ""
	}
	return "a certificate is valid only until " + m.CertificateEnds.UTC().Format(time.DateOnly)
}

func peerPortsOpen(m *hbasemodel.Membership, _ time.Time) []finding {
	var names []string
	for _, member := range m.Members {
		if member.PeerPortOpen {
			names = append(names, member.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []finding{{subject: "quorum", message: "The switch to the secret is unfinished: the peer port is open, " +
		"without TLS, on " + strings.Join(names, ", ") + "."}}
}
