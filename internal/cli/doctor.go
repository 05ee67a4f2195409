package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/report"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file has the doctor command. It collects the findings about the quorum and about each cluster from the API, adds
// its own check that the servers in --zk form one quorum, and derives the exit code from the worst severity.

// ExitCode is an error that only sets the exit code: the command has already printed everything. For example, doctor
// returns one if it has findings, and elect campaign and rs register pass on the code of their child command.
type ExitCode int

// The exit codes of doctor. It exits with 0 for no findings or only notices, and with 1 for an error.
const (
	Warnings ExitCode = 2
	Critical ExitCode = 3
)

// Error implements error.
func (v ExitCode) Error() string { return fmt.Sprintf("exit code %d", int(v)) }

func doctorCommand(e environment) *cobra.Command {
	var rules, all bool
	cmd := &cobra.Command{
		Use: "doctor", Short: "Explain each problem of HBase or the quorum, and what to do",
		Long: `Lists problems, the worst first, with why each matters and what to do. Then it lists the problems
that were resolved in the last 24 hours. Without --cluster it checks all HBase clusters.

Exit code: 0 no problems, or only notices; 1 the check failed; 2 warnings; 3 something critical.`,
		Example: `  hquorum doctor
  hquorum doctor --rules                  # all checks; needs no server
  hquorum doctor -o json | jq .rows[].message
  hquorum doctor >/dev/null; test $? -lt 3 || page-somebody`,
	}
	cmd.Flags().BoolVar(&all, "all", false, "show consequences in full, and every server that a problem affects")
	cmd.Flags().BoolVar(&rules, "rules", false, "list the checks, without asking a server")
	o := &options{givesVerdict: true}
	check := e.apiCommand(cmd, o, func(ctx context.Context, j *job, _ []string) error {
		return runDoctor(ctx, j, all)
	}).RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !rules {
			return check(cmd, args)
		}
		j := &job{options: o, page: e.newPage(cmd.OutOrStdout())}
		return printResult(j, &api.Rules{Rows: doctor.AllRules()}, showRules)
	}
	return cmd
}

func showRules(p *page, list *api.Rules) {
	t := newTable("RULE", "SEVERITY", "NAME", "WHEN").withMinor("SEVERITY")
	for _, r := range list.Rows {
		t.row(r.ID, severity(r.Severity), r.Name, r.When)
	}
	p.print(t, "")
}

// doctorResult is the output of doctor: the findings of all clusters.
type doctorResult struct {
	State       hbasemodel.State     `json:"state"`
	Rows        []doctor.Anomaly     `json:"rows"`
	Pending     []doctor.Anomaly     `json:"pending"`
	NotExamined []doctor.NotExamined `json:"notExamined"`
	Ended       []doctor.Ended       `json:"ended"`
	EndedCut    time.Time            `json:"endedCut,omitzero"`
	Examined    time.Time            `json:"examined,omitzero"`
	Silenced    []doctor.Anomaly     `json:"silenced,omitempty"`
	// Verdicts is keyed by cluster.
	Verdicts map[string]doctor.Verdict `json:"verdicts,omitempty"`
}

func runDoctor(ctx context.Context, j *job, all bool) error {
	quorumFindings, silenced, err := j.quorumFindings(ctx)
	if err != nil {
		return err
	}
	for _, a := range j.checkZKList(ctx) {
		if doctor.SilencedBy(j.silence, a.Rule, a.Name).Has(a.Subject) {
			silenced = append(silenced, a)
		} else {
			quorumFindings = slices.Insert(quorumFindings, 0, a)
		}
	}
	clusters, err := j.selectedClusters(ctx)
	// The quorum's findings are worth showing even without an HBase, and a critical one explains why none is readable.
	none := errors.Is(err, errNoCluster) || errors.Is(err, errNotVisible)
	if err != nil && doctor.Count(quorumFindings).Critical == 0 && (len(quorumFindings)+len(silenced) == 0 || !none) {
		return err
	}
	found := doctorResult{Rows: append([]doctor.Anomaly{}, quorumFindings...), Pending: []doctor.Anomaly{},
		NotExamined: []doctor.NotExamined{}, Ended: []doctor.Ended{}}
	found.Silenced, found.Verdicts = silenced, map[string]doctor.Verdict{}
	for _, cluster := range clusters {
		one, err := j.clusterFindings(ctx, cluster)
		if err != nil {
			return err
		}
		found.Rows = append(found.Rows, one.Rows...)
		found.Silenced = append(found.Silenced, one.Silenced...)
		if one.Verdict.State != "" {
			found.Verdicts[cluster] = one.Verdict
		}
		found.Pending = append(found.Pending, one.Pending...)
		found.Ended = append(found.Ended, slices.DeleteFunc(one.Ended, func(e doctor.Ended) bool {
			return e.Cluster == "" && cluster != clusters[0] // each cluster repeats the quorum's findings
		})...)
		if one.EndedCut.After(found.EndedCut) {
			found.EndedCut = one.EndedCut
		}
		for _, n := range one.NotExamined {
			if !slices.Contains(found.NotExamined, n) {
				found.NotExamined = append(found.NotExamined, n)
			}
		}
		found.State, found.Examined = one.State, one.Examined
	}
	slices.SortStableFunc(found.Ended, func(a, b doctor.Ended) int { return b.Over.Compare(a.Over) })
	slices.SortStableFunc(found.Rows, func(a, b doctor.Anomaly) int { return a.Severity.Rank() - b.Severity.Rank() })
	var staleErr error
	switch {
	case found.State.Phase == monitor.Gone:
		who, how := j.describeOutage(found.State)
		staleErr = fmt.Errorf("cannot check %s, because its %s has been %s: %s", j.source, who, how,
			found.State.Problem)
	case found.State.Stale:
		staleErr = fmt.Errorf("cannot check %s: %s", j.source, found.State.Problem)
	}
	err = printResult(j, &found, func(p *page, f *doctorResult) { showFindings(p, f, staleErr != nil, all) })
	if err != nil {
		return err
	}
	switch n := doctor.Count(found.Rows); {
	case n.Critical > 0:
		return Critical
	case n.Warning > 0:
		return Warnings
	}
	return staleErr
}

// clusterFindings returns the findings of a cluster.
func (j *job) clusterFindings(ctx context.Context, cluster string) (*api.Anomalies, error) {
	return getEvaluated(ctx, j, clusterPath(cluster, "/anomalies"), nil, func(found *api.Anomalies) bool {
		return !found.Examined.IsZero() || found.State.Phase == monitor.Gone || found.State.Stale
	})
}

// getEvaluated repeats a request until evaluated accepts the response. A monitor that has just loaded the tree has not
// evaluated the doctor's rules yet.
func getEvaluated[T any](
	ctx context.Context, j *job, path string, query url.Values, evaluated func(*T) bool,
) (*T, error) {
	ctx, cancel := context.WithTimeout(ctx, j.timeout)
	defer cancel()
	for {
		found := new(T)
		if err := getJSON(ctx, j, path, query, found); err != nil {
			return nil, err
		}
		if evaluated(found) {
			return found, nil
		}
		if err := timeouts.Sleep(ctx, 20*time.Millisecond); err != nil {
			return nil, j.explain(err)
		}
	}
}

// showFinding prints a finding with its advice, and its consequences under it.
func showFinding(p *page, a report.Problem, all bool) {
	s, where := severity(a.Severity), cmp.Or(a.Cluster, "the quorum")
	if !a.Since.IsZero() {
		where += ", for " + p.lasted(a.Since)
	}
	label, indent := p.paint(s)+"  "+p.paint(cell{Clean(a.Rule), bold})+"  ", len(s.text)+len(a.Rule)+4
	for _, line := range wrap(Clean(report.Message(a.Anomaly)+" ("+where+")"), p.sentenceWidth()-indent) {
		p.line("%s%s", label, line)
		label = strings.Repeat(" ", indent)
	}
	showInstances(p, a.Instances, all)
	p.wrapped("why: ", a.Explanation)
	p.wrapped("do:  ", a.Advice)
	p.wrapped("see: ", strings.Join(a.Znodes[:min(len(a.Znodes), maxInstances)], " "))
	for _, c := range a.Consequences {
		if all {
			p.wrapped("so:  ", c.Rule+" "+report.Message(c))
			showInstances(p, c.Instances, all)
		} else {
			p.wrapped("so:  ", c.Rule+" "+c.Summary+".")
		}
	}
	p.line("")
}

// showBriefly lists findings that do not affect the verdict, such as silenced ones. It prints the heading only if there
// are any.
func showBriefly(p *page, heading string, found []doctor.Anomaly, all bool) {
	if len(found) > 0 {
		p.heading(heading)
	}
	for _, a := range found {
		p.wrapped(Clean(a.Rule)+"  ", report.Message(a)+" ("+cmp.Or(a.Cluster, "the quorum")+")")
		showInstances(p, a.Instances, all)
	}
}

// showFindings prints the findings. stale means that they may be out of date.
func showFindings(p *page, found *doctorResult, stale, all bool) {
	for _, a := range report.Problems(found.Rows) {
		showFinding(p, a, all)
	}
	if len(found.Rows) == 0 && !stale {
		text := "No problems found."
		if n := doctor.Blind(found.NotExamined); n > 0 {
			text += " " + textfmt.Count(n, "check was", "checks were") + " skipped."
		}
		p.line("%s", p.paint(cell{text, green}))
	}
	for _, cluster := range slices.Sorted(maps.Keys(found.Verdicts)) {
		if v := found.Verdicts[cluster]; v.State == monitor.Unchecked && !stale {
			how := " are not fully checked: "
			if v.Regions == nil {
				how = " are not checked: "
			}
			p.paragraph("", cell{text: "The regions of " + cluster + how + v.Unchecked + "."})
		}
	}
	showUnmatchedSilences(p, found.Rows)
	showBriefly(p, "Silenced", found.Silenced, all)
	showResolved(p, slices.DeleteFunc(found.Ended, func(e doctor.Ended) bool { return e.Cause != "" && !all }))
	if !found.EndedCut.IsZero() {
		p.note("Only the latest %d resolved problems of a cluster are kept.", monitor.MaxEnded)
	}
	showBriefly(p, "Not a problem yet", found.Pending, all)
	for _, cluster := range slices.Sorted(maps.Keys(found.Verdicts)) {
		v := found.Verdicts[cluster]
		showSkippedTables(p, cluster, v.LeftAlone)
		if v.Omitted != "" {
			p.note("Not checked in %s: %s", cluster, v.Omitted)
		}
	}
	for _, g := range doctor.Gaps(found.NotExamined) {
		p.note("Skipped %s: %s", g, g.Reason)
	}
}

// showSkippedTables lists the tables of a cluster that the checks do not read. reasons is keyed by table.
func showSkippedTables(p *page, cluster string, reasons map[string]string) {
	if len(reasons) == 0 {
		return
	}
	tables := map[string][]string{}
	for _, table := range slices.Sorted(maps.Keys(reasons)) {
		tables[reasons[table]] = append(tables[reasons[table]], table)
	}
	p.heading("Tables of " + Clean(cluster) + " that the checks do not read")
	for _, reason := range slices.Sorted(maps.Keys(tables)) {
		p.paragraph("", cell{text: strings.Join(tables[reason], ", ") + ": " + reason + "."})
	}
}

// showUnmatchedSilences warns about each entry of --silence whose rule fires, but whose subject matches nothing.
func showUnmatchedSilences(p *page, found []doctor.Anomaly) {
	named := map[string]bool{}
	for _, a := range found {
		for _, entry := range a.Unmatched {
			if !named[entry] {
				text := fmt.Sprintf("The silence %s matches nothing in %s. The subject of %s there is %q.",
					entry, cmp.Or(a.Cluster, "the quorum"), a.Rule, a.Subject)
				p.paragraph("", cell{text, amber})
			}
			named[entry] = true
		}
	}
}

// maxInstances is how many subjects of a finding are shown without --all.
const maxInstances = 3

// showInstances lists the subjects of a finding except the first, which its message names.
func showInstances(p *page, instances []doctor.Instance, all bool) {
	for i := 1; i < len(instances); i++ {
		if i == maxInstances && !all {
			p.wrapped("and: ", fmt.Sprintf("%d more; --all lists them.", len(instances)-i))
			return
		}
		p.wrapped("and: ", instances[i].Message)
	}
}

// showResolved lists the findings that were resolved in the last 24 hours, the latest first.
func showResolved(p *page, all []doctor.Ended) {
	if len(all) == 0 {
		return
	}
	p.heading("Resolved in the last 24 hours")
	t := newTable("SEVERITY", "RULE", "CLUSTER", "BEGAN", "RESOLVED", "PROBLEM").withMinor("BEGAN", "SEVERITY")
	for _, e := range all {
		t.row(severity(e.Severity), e.Rule, cmp.Or(e.Cluster, "the quorum"), p.clock(e.Since), p.clock(e.Over),
			e.Message)
	}
	p.print(t, "")
}

func severity(s doctor.Severity) cell {
	text := strings.ToUpper(string(s))
	switch s {
	case doctor.Critical:
		return cell{text, red}
	case doctor.Warning:
		return cell{text, amber}
	}
	return cell{text, faint}
}

// wrapped prints an indented paragraph.
func (p *page) wrapped(label, text string) { p.paragraph("    "+label, cell{text: text}) }

// groupingTimeout is how long the doctor waits for a session with each server of --zk.
const groupingTimeout = 2 * time.Second

// checkZKList returns findings if the servers in --zk belong to different quorums. It ignores servers that do not
// serve.
func (j *job) checkZKList(ctx context.Context) []doctor.Anomaly {
	if len(j.zk) < 2 {
		return nil
	}
	timeout := min(j.timeout, groupingTimeout)
	sessions := make([]*zkclient.Session, len(j.zk))
	var connecting sync.WaitGroup
	for i := range j.zk {
		connecting.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			sessions[i], _ = zkclient.Connect(ctx, j.credentials.ClientOptions(j.zk[i:i+1], timeout))
		})
	}
	connecting.Wait()
	var groups [][]string
	var firsts []*zkclient.Session // the first session of each group
	for i, s := range sessions {
		if s == nil {
			continue
		}
		defer s.Close()
		at := slices.IndexFunc(firsts, func(first *zkclient.Session) bool { return !inDifferentQuorums(ctx, first, s) })
		if at < 0 {
			at, groups, firsts = len(groups), append(groups, nil), append(firsts, s)
		}
		groups[at] = append(groups[at], j.zk[i])
	}
	return doctor.EvaluateMembers(&membership.Membership{Apart: groups}, time.Now())
}

// inDifferentQuorums reports whether two sessions are known to be connected to different quorums. It syncs them in turn
// and compares their zxids: after a sync, a server is never behind a zxid that another server of its quorum has
// returned. That holds for ZooKeeper too, and it even distinguishes a quorum from its clone.
func inDifferentQuorums(ctx context.Context, a, b *zkclient.Session) bool {
	const turns = 7 // with two quorums, the one with the lower zxid is behind in every other turn
	behind, last := 0, znode.Zxid(0)
	for turn := range turns {
		s := [2]*zkclient.Session{a, b}[turn%2]
		if s.Sync(ctx, znode.Root) != nil {
			return false
		}
		if _, err := s.Exists(ctx, znode.Root, false); err != nil {
			return false
		}
		if s.LastZxid() < last {
			behind++
		}
		last = s.LastZxid()
	}
	return behind > 1 // a ZooKeeper's change of leader can cause a single one
}
