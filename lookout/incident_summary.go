package lookout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/base/english"
	"github.com/hquorum/hquorum/internal/hbase/condition"
)

// maxLossSentences is how many losses get a sentence of their own in the summary.
const maxLossSentences = 5

// summarize says what was lost, what is still down, for how long HBase could not work, and what to do next.
func (i *Incident) summarize(s *hbasemodel.Snapshot, lost []*Loss, problems []doctor.Anomaly) {
	shutDown := i.shutDowns()
	problems = slices.DeleteFunc(slices.Clone(problems), func(a doctor.Anomaly) bool {
		return a.Severity == doctor.Info || a.Cause != ""
	})
	paragraphs := [][]string{
		append(shutDown, i.describeTotal(s, lost)...),
		describeLosses(lost),
		{i.describeMasterGaps(s), i.describeMetaGaps(s)},
		{i.describeResolved()},
		i.describeMoves(),
		append(i.describeTables(), i.describeOthers()...),
		{i.describeEnd(problems), describeProblems(problems)},
	}
	if i.Verdict.Advice != "" {
		paragraphs = append(paragraphs, []string{"What to do: " + i.Verdict.Advice})
	}
	if len(lost) == 0 && len(shutDown) == 0 {
		paragraphs[0] = []string{"No server was lost."}
		if i.unwatched {
			paragraphs[0] = []string{"It is not known whether a server was lost before " + stamp(i.Known) + "."}
		}
	}
	for _, sentences := range paragraphs {
		if sentences = slices.DeleteFunc(sentences, func(s string) bool { return s == "" }); len(sentences) > 0 {
			i.Summary = append(i.Summary, strings.Join(sentences, " "))
		}
	}
}

// times returns when the events of a kind happened.
func (i *Incident) times(kind hbasemodel.EventKind) (all []string) {
	for _, h := range i.Rows {
		if h.Kind == kind {
			all = append(all, stamp(h.Time))
		}
	}
	return all
}

func (i *Incident) shutDowns() []string {
	if at := i.times(hbasemodel.ClusterDown); len(at) > 0 {
		return []string{"HBase was shut down at " + list(at) + "."}
	}
	return nil
}

// describeTotal counts the servers that were lost, and names those that are not back.
func (i *Incident) describeTotal(s *hbasemodel.Snapshot, lost []*Loss) []string {
	if len(lost) == 0 {
		return nil
	}
	from, until, isDown := lastSign(lost[0].Leavers[0]), lost[0].Until, condition.Down(s)
	byRole := map[hbasemodel.Role]map[string]bool{}
	var down []string
	servers, unknown := map[string]bool{}, false
	for _, loss := range slices.Backward(lost) {
		if byRole[loss.Role] == nil {
			byRole[loss.Role] = map[string]bool{}
		}
		for _, l := range slices.Backward(loss.Leavers) {
			byRole[loss.Role][address(l)] = true
			servers[address(l)], unknown = true, unknown || nameless(l)
			from = slices.MinFunc([]time.Time{from, lastSign(l)}, time.Time.Compare)
			if isDown[l] {
				down = append(down, address(l))
			}
		}
	}
	var parts []string
	switch n, of := len(byRole[hbasemodel.RoleRegionServer]), peak(Living(s, i.From)); {
	case n == 0:
	case n < of:
		parts = append(parts, english.Number(n)+" of its "+english.Number(of)+" region servers")
	case n == 2 && of == 2:
		parts = append(parts, "both region servers")
	case n == of && n > 1:
		parts = append(parts, "all "+english.Number(n)+" region servers")
	default:
		parts = append(parts, count(n, "region server", "region servers"))
	}
	if n := len(byRole[hbasemodel.RoleMaster]); n == 1 {
		parts = append(parts, "its active master")
	} else if n > 1 {
		parts = append(parts, fmt.Sprintf("%d active masters", n))
	}
	if n := len(byRole[hbasemodel.RoleBackupMaster]); n > 0 {
		parts = append(parts, count(n, "backup master", "backup masters"))
	}
	when := "Between " + stamp(from) + " and " + stamp(until)
	if stamp(from) == stamp(until) {
		when = "At " + stamp(from)
	}
	sentences := []string{when + " the cluster lost " + list(parts) + "."}
	if len(down) == 0 && unknown {
		return sentences
	}
	return append(sentences, describeReturns(len(servers), down))
}

// describeResolved describes the critical problems that are over. Regions can be offline without any loss of a server.
func (i *Incident) describeResolved() string {
	over := slices.DeleteFunc(slices.Clone(i.Rows), func(h Happening) bool {
		return h.Kind != hbasemodel.AnomalyRaised || h.New != string(doctor.Critical) || h.Over.IsZero() ||
			h.isConsequence()
	})
	if len(over) == 0 {
		return ""
	}
	h := slices.MaxFunc(over, func(a, b Happening) int { return cmp.Compare(a.Over.Sub(a.Time), b.Over.Sub(b.Time)) })
	which := "A critical problem"
	if len(over) > 1 {
		which = english.Number(len(over)) + " critical problems were resolved. The longest"
	}
	return which + " lasted from " + stamp(h.Time) + " to " + stamp(h.Over) + ": “" + h.Note + "”"
}

// describeEnd gives the verdict's headline, or sums up the servers if a problem follows.
func (i *Incident) describeEnd(problems []doctor.Anomaly) string {
	state := i.Verdict.Headline
	if len(problems) > 0 {
		state = i.Verdict.Text
	}
	return "At the end: " + state + "."
}

// describeReturns says which of the servers that were lost are not back.
func describeReturns(lost int, down []string) string {
	switch {
	case len(down) > 0:
		return fmt.Sprintf("%s still down: %s.", count(len(down), "server is", "servers are"), list(down))
	case lost == 1:
		return "It is back."
	}
	return "All are back."
}

// describeLosses describes the worst losses, in chronological order.
func describeLosses(lost []*Loss) (sentences []string) {
	weight := func(l *Loss) int {
		if l.Failed() {
			return l.Count + 1<<20
		}
		return l.Count
	}
	worst := slices.SortedStableFunc(slices.Values(lost), func(a, b *Loss) int { return weight(b) - weight(a) })
	rest := 0
	for _, l := range worst[min(len(worst), maxLossSentences):] {
		rest += l.Count
	}
	worst = worst[:min(len(worst), maxLossSentences)]
	slices.SortFunc(worst, func(a, b *Loss) int { return a.Time.Compare(b.Time) })
	for _, l := range worst {
		sentences = append(sentences, l.Sentence())
	}
	if rest > 0 {
		sentences = append(sentences, count(rest, "more departure", "more departures")+" happened at other times.")
	}
	return sentences
}

// describeOthers describes trouble with the quorum, and gaps in the history.
func (i *Incident) describeOthers() (sentences []string) {
	var outages, troubles []string
	for _, h := range i.Rows {
		switch h.Kind {
		case hbasemodel.OutageSeen:
			outages = append(outages, h.Note+" at "+stamp(h.Time))
		case hbasemodel.QuorumTrouble:
			troubles = append(troubles, stamp(h.Time))
		default:
		}
	}
	if len(troubles) > 0 {
		sentences = append(sentences, "The quorum had trouble at "+list(troubles)+".")
	}
	if len(outages) > 0 {
		sentences = append(sentences, "The history has gaps: "+list(outages)+".")
	}
	return sentences
}

// describeProblems counts the open problems, and names the worst.
func describeProblems(open []doctor.Anomaly) string {
	switch len(open) {
	case 0:
		return ""
	case 1:
		return "One problem is open: " + open[0].Message
	}
	return fmt.Sprintf("%d problems are open. The worst: %s", len(open), open[0].Message)
}
