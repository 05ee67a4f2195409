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

// checkup looks for anomalies in all clusters.
type checkup struct {
	running   sync.Mutex                   // held during an examination; guards the next three fields
	examiners map[string]*doctor.Evaluator // by parent
	events    []hbasemodel.Event           // the events that rules need
	lastEvent uint64                       // the ID of the last event read

	// answered is closed when the quorum has answered the first round of questions, or has taken too long.
	answered chan struct{}
	proceed  func() // closes answered

	mu        sync.Mutex
	facts     facts                  // the last answers
	anomalies map[string]*assessment // the values are immutable
	// recalled holds, by parent, the anomalies that an earlier process last found, until they are resolved.
	recalled map[string][]doctor.Anomaly
	// ownEnded are the resolved problems of the quorum itself, the latest first. The slice is immutable.
	ownEnded []doctor.Ended
}

// maxRuleEvents bounds the events that are kept for the rules.
const maxRuleEvents = 256

func newCheckup() *checkup {
	answered := make(chan struct{})
	return &checkup{
		examiners: map[string]*doctor.Evaluator{}, anomalies: map[string]*assessment{},
		recalled: map[string][]doctor.Anomaly{},
		answered: answered, proceed: sync.OnceFunc(func() { close(answered) }),
	}
}

// set stores the quorum's latest answers.
func (c *checkup) set(f facts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.facts = f
	c.proceed()
}

// latest returns the anomalies of a cluster's last examination, or nil if there has been none.
func (c *checkup) latest(parent string) *assessment {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.anomalies[parent]
}

// finds reports whether a rule has a current finding in any cluster.
func (c *checkup) finds(rule string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, found := range c.anomalies {
		if slices.ContainsFunc(found.Rows, func(a doctor.Anomaly) bool { return a.Rule == rule }) {
			return true
		}
	}
	return false
}

// Reevaluate looks for problems now. Call it after you have given the Model facts that do not come from the quorum.
func (l *Monitor) Reevaluate() {
	l.examineNow()
	l.changes.add()
}

// examine examines every cluster, unless the quorum is unreachable.
func (l *Monitor) examine(ctx context.Context) {
	defer supervisor.Step(ctx)()
	c := l.checkup
	c.running.Lock()
	defer c.running.Unlock()
	if !l.live.Load() {
		return
	}
	select {
	case <-c.answered:
	case <-ctx.Done():
	}
	c.readEvents(l.model)
	var parents []string
	exists := map[string]bool{}
	for _, cluster := range l.model.Clusters() {
		parents, exists[cluster.Parent] = append(parents, cluster.Parent), true
		l.noteAncestors(cluster)
	}
	for parent := range c.examiners {
		if !exists[parent] {
			delete(c.examiners, parent)
			l.forgetWords(parent)
		}
	}
	c.mu.Lock()
	maps.DeleteFunc(c.anomalies, func(parent string, _ *assessment) bool { return !exists[parent] })
	facts := c.facts
	c.mu.Unlock()
	changed := false
	for _, parent := range parents {
		changed = l.examineOne(parent, parents, facts) || changed
	}
	if changed {
		l.changes.add()
	}
}

// readEvents reads the new events, and keeps those that rules need.
func (c *checkup) readEvents(m *hbasemodel.Model) {
	const most = 256
	for {
		events := m.Events(c.lastEvent, most).Events
		for _, e := range events {
			c.lastEvent = e.ID
			if doctor.Remembers(e.Kind) {
				c.events = append(c.events, e)
			}
		}
		if len(events) < most {
			break
		}
	}
	c.events = c.events[max(len(c.events)-maxRuleEvents, 0):]
}

// examineOne examines a cluster, and reports whether the findings have changed.
func (l *Monitor) examineOne(parent string, parents []string, known facts) (changed bool) {
	snapshot, err := l.model.Snapshot(parent)
	if err != nil { // the cluster has just been removed
		return false
	}
	c, now := l.checkup, l.o.Now()
	x := &doctor.Input{Now: now, Snapshot: snapshot, Parents: parents, Silence: l.o.Silence, Restore: l.o.Restore}
	for _, e := range c.events {
		if e.Cluster == parent && now.Sub(e.Time) <= doctor.Memory {
			x.Events = append(x.Events, e)
		}
	}
	known.add(x)
	if l.IsPast() {
		x.Untold.Probes = "the history does not record what HBase answered"
	} else if l.hasProber() {
		x.Untold.Probes = "HBase's servers have not been called yet"
	}
	if c.examiners[parent] == nil {
		c.examiners[parent] = doctor.NewEvaluator(*l.o.Thresholds)
	}
	report := c.examiners[parent].Evaluate(x)
	found := &assessment{evidence: gather(x), Anomalies: doctor.Anomalies{
		Cluster: parent, Rows: report.Anomalies, Pending: report.Pending, NotExamined: report.NotExamined,
		Examined: now,
		Silenced: report.Silenced,
	}}
	before := c.latest(parent)
	l.carryOn(found, cmp.Or(before, found), x, report)
	c.mu.Lock()
	c.remember(found, before, report.Cleared)
	c.mu.Unlock()
	l.reword(*x, report, found)
	c.mu.Lock()
	c.anomalies[parent] = found
	c.mu.Unlock()
	l.report(hbasemodel.AnomalyCleared, report.Cleared, now)
	l.report(hbasemodel.AnomalyDoubtful, report.Doubtful, now)
	l.report(hbasemodel.AnomalyRaised, report.Raised, now)
	return !found.same(before)
}

// carryOn adds an examination to what is known about the time before it.
func (l *Monitor) carryOn(found, before *assessment, x *doctor.Input, report *doctor.Report) {
	if l.IsPast() {
		found.outline, found.replayed = outlineOf(x.Snapshot), before.replayed
		for _, a := range report.Cleared {
			found.replayed = append(found.replayed, incident.Problem{Anomaly: a, Over: x.Now})
		}
		return
	}
	verdict := decide(l.aged(found.evidence), found.Rows)
	found.course = before.course.extended(verdict.State, x.Now, l.State().Since)
	found.announced = l.announce(before.announced, found.Rows, x.Now)
	l.recordCluster(x, verdict, report)
}

const (
	// The doctor examines at most so many clusters, or so many znodes, in each pace.
	clustersPerPace, znodesPerPace = 50, 25_000
	// maxEffort keeps the findings recent, however large the tree is.
	maxEffort = 60
)

// effortOf returns how many times less often than usual the doctor examines these clusters.
func effortOf(clusters []*hbasemodel.Cluster) int {
	znodes := 0
	for _, c := range clusters {
		znodes += c.Counts.Znodes
	}
	return min(1+len(clusters)/clustersPerPace+znodes/znodesPerPace, maxEffort)
}

// rest returns the pause between two examinations.
func (l *Monitor) rest() time.Duration { return time.Duration(l.effort.Load()) * pace }

// slowed says that the doctor works noticeably less often than usual. Otherwise it returns "".
func (l *Monitor) slowed() string {
	switch {
	case l.rest() < 2*period:
		return ""
	case l.IsPast():
		return "There are so many clusters or znodes that short problems may be missing"
	}
	return fmt.Sprintf("hquorum's doctor looks only every %.0f s, because there are so many clusters or znodes",
		l.rest().Seconds())
}

// examineTimeout is how long a caller waits for an examination that it has asked for.
const examineTimeout = 3 * time.Second

// viewParts are the supervised parts on which the view of HBase depends, with what each of them provides.
var viewParts = map[string]string{
	"model":   "its view of HBase is",
	"doctor":  "its findings are",
	"members": "its findings about the quorum are",
	"prober":  "its checks of HBase's servers are",
}

// failed says which parts have failed on which the view depends. It returns "" if all work.
func (l *Monitor) failed() string {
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

// examineNow examines every cluster for a caller that must not fail or hang with the doctor. It leaves a large
// tree to the next regular examination.
func (l *Monitor) examineNow() {
	if l.slowed() != "" {
		return
	}
	supervisor.Call(l.parts.Load().Part("doctor"), examineTimeout, func() any {
		l.whole.examine(context.Background())
		return nil
	})
}

// hasProber reports whether a part of this process calls HBase's servers.
func (l *Monitor) hasProber() bool {
	return slices.ContainsFunc(l.parts.Load().States(), func(s supervisor.State) bool { return s.Name == "prober" })
}
