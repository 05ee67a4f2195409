package dashboard

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// This file lays out the timeline's chart: its time range, the lanes with graphs, the terms of the masters, the periods
// of findings, and the marks for events.

// laneWidth and laneHeight are the size of a lane in SVG units.
const laneWidth, laneHeight = 1000.0, 40.0

// chart is the timeline: a span of time with stacked lanes, and a cursor at the moment that is shown.
type chart struct {
	Span            string // the span's name; empty if the chart is zoomed
	Young           bool   // there is no data before From
	Latest          bool   // it ends now
	From, To        time.Time
	Step            int // the cursor's resolution, in seconds
	At              time.Time
	Oldest          time.Time // the oldest moment that can be shown; zero if unknown
	ZoomIn, ZoomOut string
	Lanes           []lane
	Terms           []stretch
	Vacancies       []stretch // without an active master
	Gaps            []stretch // in which this server was down
	Problems        []findingSpan
	Marks           []mark
	Ticks           []tick
}

// lane is the graph of one value over time.
type lane struct {
	Name       string
	Then, Most string // Then is the number at the moment that is shown
	Top        string // the number at the upper end of the axis
	Path       string // the SVG path
	// Points holds the same data for the script, as SECONDS:NUMBER pairs counted from the start of the chart.
	Points string
}

// stretch is a period within the chart.
type stretch struct {
	X, Width    float64
	From, Until time.Time
	Name        string
}

// tick is a label on the time axis. Percent is its position.
type tick struct {
	Percent float64
	Text    string
}

// point is a value that holds from at until the next point.
type point struct {
	at    time.Time
	value float64
}

// minChartInterval is the shortest span to which a chart with little data shrinks.
const minChartInterval = 10 * time.Minute

// end returns the latest time that the chart shows.
func (v *pageView) end() time.Time {
	return v.board.l.Latest().Now().Truncate(time.Minute).Add(time.Minute)
}

// Chart returns the chart, or nil if there is no cluster. Unless it is zoomed, it starts no earlier than the data does.
func (v *pageView) Chart() *chart {
	latest, s := v.board.l.Latest(), v.Snapshot
	if now := latest.Model().Clusters(); latest != v.board.l && len(now) > 0 {
		if current, err := latest.Model().Snapshot(cmp.Or(v.Cluster, v.Ask("cluster"), now[0].Parent)); err == nil {
			s = current // otherwise the cluster has been removed since
		}
	}
	if s == nil {
		return nil
	}
	c := &chart{At: v.end()}
	if v.IsPast() {
		c.At = v.now
	}
	v.setRange(c, v.end())
	if v.board.oldest != nil {
		c.Oldest = v.board.oldest()
	}
	alive := servers(s, c.From)
	var loads []sourceapi.Load
	if v.board.load != nil {
		loads = v.board.load(c.From.Add(-time.Minute))
		loads = slices.DeleteFunc(loads, func(l sourceapi.Load) bool { return l.At.After(c.To) })
	}
	begun := c.To.Add(-minChartInterval)
	if len(alive) > 0 && alive[0].at.Before(begun) {
		begun = alive[0].at
	}
	if len(loads) > 0 && loads[0].At.Before(begun) {
		begun = loads[0].At
	}
	if c.Young = c.Span != "" && begun.After(c.From); c.Young {
		c.From = begun
	}
	c.Step = max(int(c.To.Sub(c.From).Seconds())/1440, 1)
	c.ZoomIn, c.ZoomOut = v.zoom(c, 1.0/3, v.end()), v.zoom(c, 3, v.end())
	if v.board.down != nil {
		c.addGaps(v.board.down(c.From))
	}
	c.Lanes = append(c.Lanes, c.lane("Region servers", alive))
	if len(loads) > 0 {
		c.Lanes = append(c.Lanes,
			c.lane("Requests/s to hquorum", numbers(loads, func(l sourceapi.Load) float64 { return l.Requests })),
			c.lane("Slow requests/s to hquorum", numbers(loads, func(l sourceapi.Load) float64 { return l.Slow })))
	}
	c.addTerms(s.Terms.Rows)
	for _, l := range slices.Compact([]*monitor.Monitor{latest, v.board.l}) {
		if found, err := l.Anomalies(s.Cluster.Parent); err == nil { // otherwise the cluster did not exist then
			c.addFindings(found, l == latest)
		}
	}
	happened := clusterEvents(v.board.l, s.Cluster.Parent, time.Time{})
	if latest != v.board.l {
		happened = append(happened, clusterEvents(latest, s.Cluster.Parent, v.now)...)
	}
	c.Marks = marks(c, happened)
	c.Ticks = ticks(c)
	return c
}

// x returns the horizontal position of a time.
func (c *chart) x(t time.Time) float64 {
	return min(max(float64(t.Sub(c.From))/float64(c.To.Sub(c.From))*laneWidth, 0), laneWidth)
}

func (c *chart) stretch(from, until time.Time, name string) stretch {
	x := c.x(from)
	return stretch{x, c.x(until) - x, from, until, name}
}

// Here returns the position of the cursor.
func (c *chart) Here() float64 { return c.x(c.At) }

// addTerms adds the terms of the active masters, and the periods without one. terms has the latest first.
func (c *chart) addTerms(terms []*hbasemodel.Term) {
	next := c.To
	for _, t := range terms {
		until := t.Until
		if until.IsZero() {
			until = next
		} else if until.Before(c.To) && next.After(c.From) {
			c.Vacancies = append(c.Vacancies, c.stretch(until, next, "no active master"))
		}
		if until.After(c.From) && t.Since.Before(c.To) {
			c.Terms = append(c.Terms, c.stretch(t.Since, until, t.Server.Address()))
		}
		next = t.Since
	}
	slices.Reverse(c.Terms)
}

// Percent returns the position of the stretch's start, in percent.
func (s stretch) Percent() float64 { return s.X / laneWidth * 100 }

// Share returns the stretch's width, in percent.
func (s stretch) Share() float64 { return s.Width / laneWidth * 100 }

// addGaps adds the periods in which this server did not run. The other members may have served meanwhile.
func (c *chart) addGaps(down []incident.Absence) {
	for _, a := range down {
		if a.Until.After(c.From) && a.From.Before(c.To) {
			c.Gaps = append(c.Gaps, c.stretch(a.From, a.Until, "this hquorum server was down"))
		}
	}
}

// lane draws points, which are sorted, as steps.
func (c *chart) lane(name string, points []point) lane {
	points = slices.DeleteFunc(points, func(p point) bool { return p.at.After(c.To) })
	if len(points) == 0 {
		return lane{Name: name, Then: "–", Most: "–", Top: "1"}
	}
	most := slices.MaxFunc(points, func(a, b point) int { return cmp.Compare(a.value, b.value) }).value
	then := "–"
	var path, data strings.Builder
	fmt.Fprintf(&path, "M%.1f %.0f", c.x(points[0].at), laneHeight)
	for _, p := range points {
		fmt.Fprintf(&path, "H%.1fV%.1f", c.x(p.at), laneHeight-p.value/max(most, 1)*(laneHeight-2))
		fmt.Fprintf(&data, "%d:%s ", int(p.at.Sub(c.From).Seconds()), number(p.value))
		if !p.at.After(c.At) {
			then = number(p.value)
		}
	}
	fmt.Fprintf(&path, "H%.0fV%.0fZ", laneWidth, laneHeight)
	return lane{name, then, number(most), number(max(most, 1)), path.String(), strings.TrimSpace(data.String())}
}

func number(v float64) string {
	if v > 0 && v < 10 && v != float64(int(v)) {
		return fmt.Sprintf("%.1f", v)
	}
	return count(int(v + 0.5))
}

// servers returns the number of live region servers over time.
func servers(s *hbasemodel.Snapshot, from time.Time) (points []point) {
	for _, n := range monitor.LiveServerCounts(s, from) {
		points = append(points, point{n.At, float64(n.Count)})
	}
	return points
}

func numbers(loads []sourceapi.Load, of func(sourceapi.Load) float64) (points []point) {
	for _, l := range loads {
		points = append(points, point{l.At, of(l)})
	}
	return points
}

// steps are the possible intervals between ticks.
var steps = []time.Duration{
	time.Minute, 5 * time.Minute, 15 * time.Minute, time.Hour, 3 * time.Hour, 6 * time.Hour, 24 * time.Hour,
}

// ticks returns the axis labels in UTC. The script replaces them with labels in the user's time zone.
func ticks(c *chart) (all []tick) {
	const most = 10
	step := steps[len(steps)-1]
	for _, s := range steps {
		if c.To.Sub(c.From)/s < most {
			step = s
			break
		}
	}
	form := "15:04"
	if step >= 24*time.Hour {
		form = "2 Jan"
	}
	for at := c.From.UTC().Truncate(step).Add(step); at.Before(c.To); at = at.Add(step) {
		all = append(all, tick{c.x(at) / laneWidth * 100, at.Format(form)})
	}
	return all
}

// spans are the preset lengths of the chart, by the value of the parameter span.
var spans = map[string]time.Duration{"hour": time.Hour, "day": 24 * time.Hour, "week": maxWindow}

const minWindow, maxWindow = 10 * time.Second, 7 * 24 * time.Hour

// setRange sets the chart's time range. The parameters from and to take precedence. Without them the span ends now, or
// is centred on the moment that is shown if that is earlier. end is the latest time that can be shown.
func (v *pageView) setRange(c *chart, end time.Time) {
	from, wrongFrom := strconv.ParseInt(v.Ask("from"), 10, 64)
	to, wrongTo := strconv.ParseInt(v.Ask("to"), 10, 64)
	if wrongFrom == nil && wrongTo == nil && 0 < from && from < to && from < end.Unix() {
		c.To = time.Unix(min(to, end.Unix()), 0)
		c.From = c.To.Add(-min(max(c.To.Sub(time.Unix(from, 0)), minWindow), maxWindow))
		c.Latest = c.To.Equal(end)
		return
	}
	if c.Span = v.Ask("span"); spans[c.Span] == 0 {
		c.Span = "day"
	}
	length := spans[c.Span]
	c.To = end
	if c.Latest = !c.At.Before(end.Add(-length)); !c.Latest {
		c.To = c.At.Truncate(time.Minute).Add(length / 2)
	}
	c.From = c.To.Add(-length)
}

// zoom returns a link to the chart with its length multiplied by factor, around the moment that is shown if that
// is in the chart. end is as for setRange.
func (v *pageView) zoom(c *chart, factor float64, end time.Time) string {
	length := min(max(time.Duration(float64(c.To.Sub(c.From))*factor), minWindow), maxWindow)
	middle := c.At
	if middle.Before(c.From) || middle.After(c.To) {
		middle = c.From.Add(c.To.Sub(c.From) / 2)
	}
	to := middle.Add(length / 2)
	if to.After(end) {
		to = end
	}
	return v.To("timeline", "from", to.Add(-length).Unix(), "to", to.Unix())
}

// mark is a symbol in the chart for events that happened at about the same time.
type mark struct {
	Percent float64
	At      time.Time // the time of the first event
	Tone    apitypes.Tone
	Words   string
}

const (
	// maxMarks is how many marks fit across the chart.
	maxMarks = 100
	// maxMarkEvents is how many events a mark describes. It only counts the rest.
	maxMarkEvents = 3
)

// marks returns the chart's marks for events that are sorted by time.
func marks(c *chart, all []apitypes.DescribedEvent) (marks []mark) {
	all = slices.DeleteFunc(all, func(h apitypes.DescribedEvent) bool {
		return h.Time.Before(c.From) || h.Time.After(c.To)
	})
	for len(all) > 0 {
		until := all[0].Time.Add(c.To.Sub(c.From) / maxMarks)
		count := slices.IndexFunc(all, func(h apitypes.DescribedEvent) bool { return h.Time.After(until) })
		if count < 0 {
			count = len(all)
		}
		marks = append(marks, newMark(c, all[:count]))
		all = all[count:]
	}
	return marks
}

func newMark(c *chart, together []apitypes.DescribedEvent) mark {
	m := mark{Percent: c.x(together[0].Time) / laneWidth * 100, At: together[0].Time, Tone: apitypes.Plain}
	var words []string
	for _, h := range together {
		if h.Tone == apitypes.Bad || m.Tone == apitypes.Plain {
			m.Tone = h.Tone
		}
	}
	slices.SortStableFunc(together, func(a, b apitypes.DescribedEvent) int { return rank(a) - rank(b) })
	for _, h := range together[:min(len(together), maxMarkEvents)] {
		words = append(words, h.String())
	}
	if more := len(together) - maxMarkEvents; more > 0 {
		words = append(words, fmt.Sprintf("and %d more", more))
	}
	m.Words = strings.Join(words, "; ")
	return m
}

// rank sorts bad events first.
func rank(h apitypes.DescribedEvent) int {
	if h.Tone == apitypes.Bad {
		return 0
	}
	return 1
}

// clusterEvents returns a cluster's events after a time.
func clusterEvents(l *monitor.Monitor, cluster string, after time.Time) (all []apitypes.DescribedEvent) {
	m := l.Model()
	for _, e := range m.Events(0, math.MaxInt).Events {
		if e.Cluster == cluster && e.Time.After(after) {
			h := incident.Describe(e)
			if e.Kind == hbasemodel.AnomalyRaised && e.New == string(doctor.Info) {
				h.Tone, h.Words = apitypes.Plain, "Notice"
			}
			all = append(all, h)
		}
	}
	for _, e := range l.MemberEntries(after, l.Now()) {
		all = append(all, apitypes.DescribedEvent{
			Event: hbasemodel.Event{Time: e.Time}, Topic: apitypes.TopicQuorum, Tone: e.Tone, Words: e.Text,
		})
	}
	slices.SortStableFunc(all, func(a, b apitypes.DescribedEvent) int { return a.Time.Compare(b.Time) })
	return all
}

// minFindingWidth keeps a short finding visible in a long chart. It is in the units of laneWidth.
const minFindingWidth = 4

// findingSpan is the period in which a finding lasted.
type findingSpan struct {
	stretch
	Severity doctor.Severity
	id       string
}

// addFindings adds the warning and critical findings that the chart does not have yet. An open finding lasts to the end
// of the chart if found is the latest evaluation, and otherwise until the time of that evaluation.
func (c *chart) addFindings(found *doctor.Anomalies, latest bool) {
	add := func(a doctor.Anomaly, until time.Time) {
		id := a.Rule + " " + a.Subject
		same := func(p findingSpan) bool { return p.id == id && p.From.Before(until) && a.Since.Before(p.Until) }
		outside := until.Before(c.From) || a.Since.After(c.To)
		if a.Severity == doctor.Info || outside || slices.ContainsFunc(c.Problems, same) {
			return
		}
		s := c.stretch(a.Since, until, textfmt.Capitalize(string(a.Severity))+": "+a.Message)
		s.Width = max(s.Width, minFindingWidth)
		s.X = min(s.X, laneWidth-s.Width)
		c.Problems = append(c.Problems, findingSpan{s, a.Severity, id})
	}
	end := found.Examined
	if latest {
		end = c.To
	}
	for _, a := range found.Rows {
		add(a, end)
	}
	for _, e := range found.Ended {
		add(e.Anomaly, e.Over)
	}
}
