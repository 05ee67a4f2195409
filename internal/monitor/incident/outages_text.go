package incident

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file describes an outage for users: a heading with what happened and for how long, and details with the cause
// and the cure.

// describeOutage returns the entry for an outage, with its events below it.
func (f *Facts) describeOutage(o *outage) apitypes.Outage {
	p := apitypes.Outage{
		Entry: apitypes.Entry{Time: o.from, Tone: apitypes.Bad, Severity: o.severity, Count: len(o.events)},
	}
	effect, cause := o.effect(), o.cause()
	mentioned := []event{effect, cause}
	p.Text, p.Details = f.heading(o, effect)
	if o.prelude != nil {
		p.Details = append(p.Details, "just before: "+f.entry(*o.prelude).Text)
	}
	p.Details = append(p.Details, f.describeCause(o, cause, cause.same(effect))...)
	if !o.until.Equal(forever) {
		p.Until, p.Details = o.until, append(p.Details, f.describeCure(o)...)
	}
	if o.cure != nil {
		mentioned = append(mentioned, *o.cure)
	}
	lost := slices.ContainsFunc(o.events, func(e event) bool { return e.left != nil })
	_, shown := split(o.events, func(e event) bool { // these are among the open findings, or other entries cover them
		a := e.finding()
		return a != nil &&
			(e.until.Equal(forever) || a.Severity != doctor.Critical && (a.Cause != "" || a.Rule == "R13" && lost))
	})
	for _, group := range fold(shown, anyPause) {
		e := f.entry(group...)
		e.Told = slices.ContainsFunc(mentioned, func(t event) bool {
			return slices.ContainsFunc(group, t.same) || group[0].restates(t)
		})
		p.Entries = append(p.Entries, e)
	}
	return p
}

// restates reports whether the event gives the same information as another one, from another source.
func (e event) restates(other event) bool {
	switch e.rule() {
	case "R13":
		return other.left != nil
	case "R6", "R11":
		return other.left != nil && other.left.Server.String() == e.finding().Subject
	}
	return e.gap == noMaster && other.rule() == "M2"
}

// group returns the outage's events that share an entry with e.
func (o *outage) group(e event) []event {
	key := e.groupKey()
	alike, _ := split(o.events, func(other event) bool { return key != "" && other.groupKey() == key })
	if len(alike) == 0 {
		return []event{e}
	}
	return alike
}

// heading describes what happened and for how long. The details have the rest of the doctor's message.
func (f *Facts) heading(o *outage, effect event) (text string, details []string) {
	group, until := o.group(effect), o.worstUntil()
	text, isState := f.describeFailures(group)
	length := o.atLeast() + f.length(o.from, until)
	throughout := effect.from.Sub(o.from) < time.Second && until.Sub(effect.until) < time.Second
	whole := ", with effects for " + length
	switch back := lastUntil(group); {
	case effect.left != nil && isState && back.Sub(until) >= time.Second: // it stayed down after the worst was over
		text, until = text+" for "+f.downtime(group)+", of which "+length+" were critical", back
	case effect.left != nil && isState && throughout && !o.unseen():
		text += " for " + f.downtime(group)
	case !until.After(o.from):
	case !isState && effect.member != nil && throughout: // its text includes the length
	case !isState:
		text += whole
	case throughout:
		text += " for " + length
	case len(group) > 1:
		text += whole
	default:
		text += " for " + f.length(effect.from, earlier(effect.until, f.To)) + whole
	}
	if o.until.Sub(until) > burstInterval {
		text += ", then a warning for " + f.length(until, o.until)
	}
	if o.severity != doctor.Critical {
		text = "Warning: " + text
	}
	if a := effect.finding(); a != nil && !effect.until.Equal(forever) {
		rest := strings.TrimLeft(strings.TrimPrefix(a.Message, clause(a)), ".:, ")
		rest = strings.TrimPrefix(rest, "although ")
		details = []string{strings.TrimSuffix("found by "+a.Rule+repeats(group, 1)+": "+rest, ": ")}
	}
	return text, details
}

func lastUntil(events []event) time.Time {
	return slices.MaxFunc(events, func(a, b event) int { return a.until.Compare(b.until) }).until
}

// downtime formats how long it took until the last server of a group of departures was back.
func (f *Facts) downtime(group []event) string {
	length := f.length(group[0].from, lastUntil(group))
	if l := group[0].left; serverstate.Restored(l) ||
		l.Cause == hbasemodel.CauseUnknown && group[0].from.Equal(l.Left) {
		return "at least " + length // nobody knows when it stopped working
	}
	return length
}

// measurable reports whether each server of a group of departures has one absence, whose end is known or still to come.
func measurable(group []event) bool {
	return !group[0].until.Equal(group[0].left.Left) && len(addresses(group)) == len(group)
}

// pastTense has the verbs with which the doctor describes a state.
var pastTense = [][2]string{
	{" is ", " was "}, {" are ", " were "}, {" hang ", " hung "}, {" keep ", " kept "}, {" does ", " did "},
	{" fail ", " failed "}, {" has no ", " had no "},
}

// inPast puts a clause into the past tense if it describes one state, which a length can follow.
func inPast(clause string) (text string, isState bool) {
	if strings.Contains(clause, " and ") || strings.Count(clause, ", ") > strings.Count(clause, ", but ") {
		return clause, false
	}
	for _, verb := range pastTense {
		if subject, rest, found := strings.Cut(clause+" ", verb[0]); found {
			return strings.TrimSpace(subject + verb[1] + rest), true
		}
	}
	return clause, false
}

// clause returns the first statement of a finding, which has no quotation from HBase.
func clause(a *doctor.Anomaly) string {
	text := cmp.Or(a.Summary, a.Message)
	for _, end := range []string{": ", " (one of ", ", although "} {
		text, _, _ = strings.Cut(text, end)
	}
	return text
}

// describeFailures describes a group of failures. isState means that the text describes a state, and not an event.
func (f *Facts) describeFailures(group []event) (text string, isState bool) {
	switch e := group[0]; {
	case e.finding() != nil:
		return inPast(strings.Replace(clause(e.finding()), " of table ", " of ", 1))
	case e.left != nil:
		names, verb := addresses(group), " was"
		if len(names) > 1 {
			verb = " were"
		}
		if !measurable(group) {
			return f.who(group) + verb + " lost" + repeats(group, len(names)), false
		}
		return f.who(group) + verb + " down", true
	case e.member.Kind == membership.MemberDown:
		return "Quorum member " + e.member.Member + " was out of service", true
	default:
		return f.entry(e).Text, false
	}
}

// who names the servers of a group of departures, for the start of a line.
func (f *Facts) who(group []event) string {
	var departed []*hbasemodel.Leaver
	for _, e := range slices.Backward(group) {
		departed = append(departed, e.left)
	}
	return textfmt.Capitalize(who(f.Snapshot, departed, f.Sessions))
}

// describeCause describes the cause of an outage. named means that the heading already names its subject.
func (f *Facts) describeCause(o *outage, cause event, named bool) []string {
	switch e, group := cause, o.group(cause); {
	case e.left != nil:
		return f.describeLoss(group, o.from, named)
	case named && e.member != nil && e.member.Kind == membership.MemberDown && e.member.Reason != "":
		return []string{"cause: " + e.member.Reason}
	case named:
		return nil
	case e.finding() != nil:
		return []string{"cause: " + e.finding().Message + " (" + e.rule() + ")"}
	default:
		return []string{"cause: " + f.entry(e).Text}
	}
}

func (f *Facts) describeLoss(group []event, start time.Time, named bool) []string {
	first, subject := group[0], "it"
	switch {
	case !named:
		subject = f.who(group)
	case len(addresses(group)) > 1:
		subject = "they"
	}
	lines := []string{"cause: " + subject + " " + f.describeDeparture(group[len(group)-1].left)}
	if !named && measurable(group) {
		lines = append(lines, "down for "+f.downtime(group))
	}
	if !first.left.Crashed && first.from.Before(first.left.Left) {
		lines = append(lines, "check the log at the last heartbeat"+after(first.from.Sub(start)))
	}
	return lines
}

// after describes a moment by its offset from the start of an outage.
func after(start time.Duration) string {
	if start < time.Second {
		return ", when this began"
	}
	return ", " + textfmt.Duration(start) + " after this began"
}

// describeDeparture describes how a server left, as the predicate of a sentence.
func (f *Facts) describeDeparture(l *hbasemodel.Leaver) string {
	quotes := func(p Problem) bool { return strings.Contains(p.Message, l.AbortReason) }
	verb := "left"
	switch {
	case l.AbortReason != "" && slices.ContainsFunc(f.open(), quotes):
		return "aborted, for the reason above"
	case l.Exit == hbasemodel.ExitAborted, serverstate.Restored(l), strings.HasPrefix(l.Explanation, "paused"):
		return l.Explanation
	case l.Crashed:
		verb = l.Words()
	case l.Cause == hbasemodel.CauseExpired && l.Returned.IsZero():
		verb = "fell silent"
	}
	return verb + " (" + strings.TrimPrefix(l.Explanation, l.Words()+": ") + ")"
}

func addresses(departures []event) []string {
	return distinct(departures, func(e event) string { return address(e.left) })
}

// endsAbsence reports whether the event is nothing but the return of the member whose failure down is.
func (e event) endsAbsence(down event) bool {
	return e.member != nil && e.member.Kind == membership.MemberUp && !e.member.Replaced &&
		down.member != nil && down.member.Kind == membership.MemberDown && down.member.Member == e.member.Member
}

func (f *Facts) describeCure(o *outage) []string {
	switch {
	case o.unseen():
		return []string{"cure: not known, because this server did not see the end"}
	case o.cure == nil:
		return []string{"cure: not recorded by the quorum"}
	case o.cure.endsAbsence(o.effect()):
		return nil // the heading says that, with the same length
	}
	cure := f.entry(o.group(*o.cure)...)
	return append([]string{"cure: probably “" + cure.Text + "”"}, cure.Details...)
}
