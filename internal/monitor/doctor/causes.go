package doctor

import (
	"cmp"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file links each finding to its root cause, so that the operator gets one piece of advice for one fault.

// link states that the findings of one rule explain those of other rules.
type link struct {
	cause   string
	effects []string
	// when is a further condition, or nil.
	when func(x *evaluation, cause, effect Anomaly) bool
}

// links are tried in order. They form no cycle.
var links = []link{
	{"Z3", []string{"R5", "R13", "M2", "M9"}, loginsExplainLoss},
	{"Z3", []string{"R6"}, loginsExplainSilence},
	{"B4", []string{"R5", "R13"}, refusalsExplainExits},
	{"M2", []string{"R5", "R8", "R13"}, blocksServers},
	{"R2", []string{"R13"}, coversAllDown},
	{"R12", []string{"R13"}, coversAllDown},
	{"R5", []string{"R13"}, func(x *evaluation, _, _ Anomaly) bool {
		return len(x.expiredTogether(x.down)) == len(x.down)
	}},
	{"R13", []string{"R8"}, nil},
	{"C4", []string{"R8"}, func(x *evaluation, _, _ Anomaly) bool { return x.excludedClient() != "" }},
	{"R8", []string{"A1", "A2", "A3", "A4", "A5", "A7", "T1", "T2", "T3", "T4", "S1", "S2", "P1", "P3"}, nil},
	{"P1", []string{"P3"}, unclaimedIsBehind},
	{"R13", []string{"A5", "A7", "T1", "T2"}, followsAbort},
	{"M2", []string{"A2", "A3", "A4", "A5", "A7", "T1", "T2", "T3", "T4", "S1", "P1"}, nil},
	// Without an abort, a recovery that takes too long has a cause of its own.
	{"R13", []string{"A5", "T1", "T2"}, func(x *evaluation, _, effect Anomaly) bool {
		return effect.Early && effect.Since.Sub(x.down[0].Left) < maxProcedureStep
	}},
	{"A1", []string{"A5", "T1", "T2"}, func(_ *evaluation, cause, effect Anomaly) bool {
		return !cause.Early || effect.Early
	}},
	{"A1", []string{"T5"}, func(x *evaluation, _, _ Anomaly) bool {
		return len(x.servers) > 0 && x.metaOfFormerRoot()
	}},
	{"R11", []string{"C1", "C2"}, sameServers},
	{"R6", []string{"C1", "C2"}, sameServers},
	{"C1", []string{"A5"}, carriesMeta},
	{"C2", []string{"A5"}, carriesMeta},
	{"R6", []string{"A5"}, carriesMeta},
	{"R11", []string{"A5"}, carriesMeta},
	{"C5", []string{"C1"}, func(x *evaluation, _, effect Anomaly) bool {
		hung := func(h hbasemodel.HungWrites) bool { return hasSubject(effect, h.Server.String()) }
		return slices.ContainsFunc(x.probes.Hung, hung)
	}},
	// These rules report the same stuck region or recovery from different angles.
	{"A5", []string{"T1", "T2"}, func(_ *evaluation, cause, _ Anomaly) bool { return cause.Subject == metaTable }},
	{"A5", []string{"A2", "A7"}, func(_ *evaluation, cause, effect Anomaly) bool {
		return cause.Since.Sub(effect.Since).Abs() < maxProcedureStep
	}},
}

// hasSubject reports whether a finding, or one of its instances, has the given subject.
func hasSubject(a Anomaly, subject string) bool {
	return a.Subject == subject || slices.ContainsFunc(a.Instances, func(i Instance) bool {
		return i.Subject == subject
	})
}

func sameServers(_ *evaluation, cause, effect Anomaly) bool {
	other := func(i Instance) bool { return !hasSubject(cause, i.Subject) }
	return hasSubject(cause, effect.Subject) && !slices.ContainsFunc(effect.Instances, other)
}

// followsAbort reports whether a finding began when a server aborted. What made it abort often blocks its recovery.
func followsAbort(x *evaluation, _, effect Anomaly) bool {
	return slices.ContainsFunc(x.down, func(l *hbasemodel.Leaver) bool {
		return l.AbortReason != "" && effect.Since.Sub(l.Left).Abs() < maxProcedureStep
	})
}

func carriesMeta(x *evaluation, cause, effect Anomaly) bool {
	meta := serverstate.Meta(x.Snapshot)
	return effect.Subject == metaTable && meta != nil && hasSubject(cause, meta.Server.String())
}

func coversAllDown(x *evaluation, cause, _ Anomaly) bool {
	other := func(l *hbasemodel.Leaver) bool {
		return !hasSubject(cause, l.Name) && !hasSubject(cause, l.Server.Address())
	}
	return !slices.ContainsFunc(x.down, other)
}

// rootCause follows the links from a finding to their end. It returns effect itself if nothing explains it.
func (x *evaluation) rootCause(all []Anomaly, effect *Anomaly) *Anomaly {
	// After a deletion, the advice of any other rule could start a master too early. One that follows a shutdown does
	// not explain why the next start fails.
	startsOver := (effect.Rule == "M2" || effect.Rule == "A1") && !x.Snapshot.Cluster.Unplanned
	if i := slices.IndexFunc(all, x.needsRestore); i >= 0 && !startsOver {
		return &all[i]
	}
	for _, l := range links {
		if !slices.Contains(l.effects, effect.Rule) {
			continue
		}
		for i, cause := range all {
			if cause.Rule == l.cause && !cause.Stale && (l.when == nil || l.when(x, cause, *effect)) {
				return x.rootCause(all, &all[i])
			}
		}
	}
	return effect
}

// link gives each consequence its cause and the cause's advice, makes a cause as severe as its worst consequence, and
// sorts all findings. Among equally severe ones, the one that explains the most comes first.
func (x *evaluation) link(all []Anomaly) {
	weight := map[identity]int{}
	for i := range all {
		a := &all[i]
		if a.Stale {
			weight[identity{a.Rule, a.Subject}]--
		}
		if cause := x.rootCause(all, a); cause != a {
			a.Cause, a.CauseSubject, a.Advice = cause.Rule, cause.Subject, cause.Advice
			if worst(*a, *cause) < 0 {
				cause.Severity = a.Severity
			}
			weight[identity{a.Rule, a.Subject}] -= len(all)
			weight[identity{cause.Rule, cause.Subject}]++
		}
	}
	slices.SortStableFunc(all, func(a, b Anomaly) int {
		return cmp.Or(worst(a, b), weight[identity{b.Rule, b.Subject}]-weight[identity{a.Rule, a.Subject}])
	})
}
