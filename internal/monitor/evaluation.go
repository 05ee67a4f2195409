package monitor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// This file runs the doctor on each cluster. An evaluation combines a snapshot of the model with the polled facts
// (facts.go), and stores the result as the cluster's assessment (assessment.go). On a large tree, evaluations are
// spaced further apart.

// evaluations holds the state of the doctor for all clusters.
type evaluations struct {
	// running is held during an evaluation, and guards the next three fields. It is locked before mu.
	running    sync.Mutex
	evaluators map[string]*doctor.Evaluator // by parent
	events     []hbasemodel.Event           // the latest events that rules need, at most maxRuleEvents
	lastEvent  uint64                       // the ID of the last event read

	// factsReady is closed when the first poll of the quorum has finished, or has taken too long. Evaluations wait for
	// it.
	factsReady     chan struct{}
	markFactsReady func() // closes factsReady; may be called repeatedly

	// mu guards the remaining fields.
	mu          sync.Mutex
	facts       facts                  // from the last poll
	assessments map[string]*assessment // by parent; a stored assessment is immutable
	// recalled holds, by parent, the findings that were open in an earlier process, until they are resolved.
	recalled map[string][]doctor.Anomaly
	// quorumEnded are the resolved findings about the quorum itself, the latest first, and at most MaxEnded. The slice
	// is immutable.
	quorumEnded []doctor.Ended
}

// maxRuleEvents bounds the events that are kept for the rules.
const maxRuleEvents = 256

func newEvaluations() *evaluations {
	factsReady := make(chan struct{})
	return &evaluations{
		evaluators: map[string]*doctor.Evaluator{}, assessments: map[string]*assessment{},
		recalled:   map[string][]doctor.Anomaly{},
		factsReady: factsReady, markFactsReady: sync.OnceFunc(func() { close(factsReady) }),
	}
}

// setFacts stores the quorum's latest answers.
func (c *evaluations) setFacts(f facts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.facts = f
	c.markFactsReady()
}

// latest returns the assessment from a cluster's last evaluation, or nil if there has been none.
func (c *evaluations) latest(parent string) *assessment {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.assessments[parent]
}

// hasFinding reports whether a rule has a current finding in any cluster.
func (c *evaluations) hasFinding(rule string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, found := range c.assessments {
		if slices.ContainsFunc(found.Rows, func(a doctor.Anomaly) bool { return a.Rule == rule }) {
			return true
		}
	}
	return false
}

// Reevaluate evaluates all clusters now. Call it after you have given the Model facts that do not come from the quorum.
func (l *Monitor) Reevaluate() {
	l.evaluateNow()
	l.changes.broadcast()
}

// evaluate evaluates every cluster, unless the quorum is unreachable.
func (l *Monitor) evaluate(ctx context.Context) {
	defer supervisor.Step(ctx)()
	c := l.evaluations
	c.running.Lock()
	defer c.running.Unlock()
	if !l.live.Load() {
		return
	}
	select {
	case <-c.factsReady:
	case <-ctx.Done():
	}
	c.readEvents(l.model)
	var parents []string
	exists := map[string]bool{}
	for _, cluster := range l.model.Clusters() {
		parents, exists[cluster.Parent] = append(parents, cluster.Parent), true
		l.cacheAncestors(cluster)
	}
	for parent := range c.evaluators {
		if !exists[parent] {
			delete(c.evaluators, parent)
			l.forgetRedaction(parent)
		}
	}
	c.mu.Lock()
	maps.DeleteFunc(c.assessments, func(parent string, _ *assessment) bool { return !exists[parent] })
	facts := c.facts
	c.mu.Unlock()
	changed := false
	for _, parent := range parents {
		changed = l.evaluateCluster(parent, parents, facts) || changed
	}
	if changed {
		l.changes.broadcast()
	}
}

// readEvents reads the new events, and keeps those that rules need.
func (c *evaluations) readEvents(m *hbasemodel.Model) {
	const most = 256
	for {
		events := m.Events(c.lastEvent, most).Events
		for _, e := range events {
			c.lastEvent = e.ID
			if doctor.UsesEvent(e.Kind) {
				c.events = append(c.events, e)
			}
		}
		if len(events) < most {
			break
		}
	}
	c.events = c.events[max(len(c.events)-maxRuleEvents, 0):]
}

// evaluateCluster evaluates one cluster, and reports whether its findings have changed. The caller holds
// evaluations.running.
func (l *Monitor) evaluateCluster(parent string, parents []string, known facts) (changed bool) {
	snapshot, err := l.model.Snapshot(parent)
	if err != nil { // the cluster has just been removed
		return false
	}
	c, now := l.evaluations, l.o.Now()
	x := &doctor.Input{Now: now, Snapshot: snapshot, Parents: parents, Silence: l.o.Silence, Restore: l.o.Restore}
	for _, e := range c.events {
		if e.Cluster == parent && now.Sub(e.Time) <= doctor.EventWindow {
			x.Events = append(x.Events, e)
		}
	}
	known.addTo(x)
	x.DownSinks = l.downSinks(x)
	if l.IsPast() {
		x.MissingReasons.Probes = "the history does not record what HBase answered"
	} else if l.hasProber() {
		x.MissingReasons.Probes = "HBase's servers have not been called yet"
	}
	if c.evaluators[parent] == nil {
		c.evaluators[parent] = doctor.NewEvaluator(*l.o.Thresholds)
	}
	report := c.evaluators[parent].Evaluate(x)
	evidence := notEvaluated
	if !l.IsPast() || l.o.Past.ReachedPoint() { // a replay needs only the findings on its way
		evidence = gather(x)
	}
	found := &assessment{evidence: evidence, Anomalies: doctor.Anomalies{
		Cluster: parent, Rows: report.Anomalies, Pending: report.Pending, NotExamined: report.NotExamined,
		Examined: now,
		Silenced: report.Silenced,
	}}
	before := c.latest(parent)
	l.extendTimeline(found, cmp.Or(before, found), x, report)
	c.mu.Lock()
	c.addEnded(found, before, report.Cleared)
	c.mu.Unlock()
	l.redact(*x, report, found)
	c.mu.Lock()
	c.assessments[parent] = found
	c.mu.Unlock()
	l.addEvents(hbasemodel.AnomalyCleared, report.Cleared, now)
	l.addEvents(hbasemodel.AnomalyDoubtful, report.Doubtful, now)
	l.addEvents(hbasemodel.AnomalyRaised, report.Raised, now)
	return !found.looksSame(before)
}

// extendTimeline appends an evaluation to the cluster's past. A replay collects the resolved findings. A live Monitor
// extends the verdict's timeline, logs what has changed, and writes to the finding log.
func (l *Monitor) extendTimeline(found, before *assessment, x *doctor.Input, report *doctor.Report) {
	if l.IsPast() {
		found.outline, found.replayed = outlineOf(x.Snapshot), before.replayed
		for _, a := range report.Cleared {
			found.replayed = append(found.replayed, incident.Problem{Anomaly: a, Over: x.Now})
		}
		return
	}
	verdict := decide(l.markStale(found.evidence), found.Rows)
	found.timeline = before.timeline.extended(verdict.State, x.Now, l.State().Since)
	found.logged = l.logChanges(before.logged, found.Rows, x.Now)
	l.recordCluster(x, verdict, report)
}

const (
	// The doctor evaluates at most this many clusters, or this many znodes, per minInterval.
	clustersPerInterval, znodesPerInterval = 50, 25_000
	// maxSlowdown keeps the findings recent, however large the tree is.
	maxSlowdown = 60
)

// slowdownFor returns the factor by which the pause between evaluations grows for these clusters.
func slowdownFor(clusters []*hbasemodel.Cluster) int {
	znodes := 0
	for _, c := range clusters {
		znodes += c.Counts.Znodes
	}
	return min(1+len(clusters)/clustersPerInterval+znodes/znodesPerInterval, maxSlowdown)
}

// evaluationPause returns the pause between two evaluations.
func (l *Monitor) evaluationPause() time.Duration {
	return time.Duration(l.slowdown.Load()) * minInterval
}

// slowdownNote returns a note for users if the doctor runs noticeably less often than usual, and otherwise "".
func (l *Monitor) slowdownNote() string {
	switch {
	case l.evaluationPause() < 2*tickInterval:
		return ""
	case l.IsPast():
		return "There are so many clusters or znodes that short problems may be missing"
	}
	return fmt.Sprintf("hquorum's doctor looks only every %.0f s, because there are so many clusters or znodes",
		l.evaluationPause().Seconds())
}

// evaluateTimeout is how long a caller waits for an evaluation that it has requested.
const evaluateTimeout = 3 * time.Second

// viewParts are the supervised parts on which the view of HBase depends, with what each of them provides.
var viewParts = map[string]string{
	"model":   "its view of HBase is",
	"doctor":  "its findings are",
	"members": "its findings about the quorum are",
	"prober":  "its checks of HBase's servers are",
}

// failedParts describes the viewParts that have failed. It returns "" if all work.
func (l *Monitor) failedParts() string {
	var all []string
	for _, part := range l.parts.Load().States() {
		provides := viewParts[part.Name]
		if !part.Failed || provides == "" {
			continue
		}
		how := "has failed"
		if part.Hangs {
			how = "hangs"
		}
		all = append(all, "hquorum's "+part.Name+" "+how+" (see its log), so "+provides+" missing or old")
	}
	return strings.Join(all, "; ")
}

// evaluateNow evaluates every cluster, and shields the caller from a doctor that panics or hangs. A large tree is left
// to the next regular evaluation.
func (l *Monitor) evaluateNow() {
	if l.slowdownNote() != "" {
		return
	}
	supervisor.Call(l.parts.Load().Part("doctor"), evaluateTimeout, func() any {
		l.base.evaluate(context.Background())
		return nil
	})
}

// hasProber reports whether a part of this process calls HBase's servers.
func (l *Monitor) hasProber() bool {
	return slices.ContainsFunc(l.parts.Load().States(), func(s supervisor.State) bool { return s.Name == "prober" })
}
