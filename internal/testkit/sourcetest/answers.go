package sourcetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/timeouts"
)

var errBroke = errors.New("the stream broke")

// Question is what a quorum is asked besides Follow.
type Question string

// All questions.
const (
	AskAbout    Question = "about"
	AskRead     Question = "read"
	AskSessions Question = "sessions"
	AskWatches  Question = "watches"
	AskTraffic  Question = "traffic"
)

// set changes what the quorum answers.
func (q *Quorum) set(change func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	change()
}

// Refuse makes why the answer to questions; nil ends that.
func (q *Quorum) Refuse(why error, questions ...Question) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, question := range questions {
		q.refused[question] = why
	}
}

// Conceal makes the quorum one that keeps for itself what its clients do, and why they
// left; nil ends that.
func (q *Quorum) Conceal(why error) {
	q.Refuse(why, AskSessions, AskWatches, AskTraffic)
	q.set(func() { q.about.KeepsDepartures = why == nil })
}

// Asked counts how often a question was asked.
func (q *Quorum) Asked(question Question) int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.asked[question]
}

// Slow lets the answer to Sessions take so long.
func (q *Quorum) Slow(d time.Duration) { q.set(func() { q.slow = d }) }

// SetAbout says what answers.
func (q *Quorum) SetAbout(a hbasemodel.About) { q.set(func() { q.about = a }) }

// SetWatches makes w the watches that there are, whatever the sessions say.
func (q *Quorum) SetWatches(w hbasemodel.Watches) { q.set(func() { q.watches = &w }) }

// SetTraffic makes tr what clients did that HBase's own never do.
func (q *Quorum) SetTraffic(tr hbasemodel.Traffic) { q.set(func() { q.traffic = tr }) }

// Meet makes sessions known. Their Ephemerals are the znodes that they own.
func (q *Quorum) Meet(all ...hbasemodel.Session) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, s := range all {
		q.sessions[s.ID] = &s
	}
}

// Hear says that all sessions but these were heard just now.
func (q *Quorum) Hear(except ...hbasemodel.SessionID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for id, s := range q.sessions {
		if slices.Contains(except, id) {
			continue
		}
		s.Heard = q.now()
		s.Expires = s.Heard.Add(time.Duration(s.TimeoutMs) * time.Millisecond)
	}
}

// ask counts a question, and gives the error that is its answer.
func (q *Quorum) ask(question Question) error {
	q.asked[question]++
	if q.away != nil {
		return q.away
	}
	return q.refused[question]
}

// answer answers a question, unless the answer is an error.
func answer[A any](q *Quorum, question Question, give func() A) (a A, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if err = q.ask(question); err == nil {
		a = give()
	}
	return a, err
}

// About implements hbasemodel.Quorum.
func (q *Quorum) About(context.Context) (hbasemodel.About, error) {
	return answer(q, AskAbout, func() hbasemodel.About { return q.about })
}

// Read implements hbasemodel.Quorum.
func (q *Quorum) Read(_ context.Context, p string) (hbasemodel.Znode, []string, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if err := q.ask(AskRead); err != nil {
		return hbasemodel.Znode{}, nil, err
	}
	if !strings.HasPrefix(p, "/") || path.Clean(p) != p {
		return hbasemodel.Znode{}, nil, fmt.Errorf("%w: %q", hbasemodel.ErrBadPath, p)
	}
	z, ok := q.nodes[p]
	if !ok {
		return hbasemodel.Znode{}, nil, fmt.Errorf("%w: %s", hbasemodel.ErrNoZnode, p)
	}
	if z.Hidden {
		return hbasemodel.Znode{}, nil, fmt.Errorf("%w: %s", hbasemodel.ErrHidden, p)
	}
	children := []string{}
	for other := range q.nodes {
		if other != "/" && path.Dir(other) == p {
			children = append(children, path.Base(other))
		}
	}
	slices.Sort(children)
	z.Stat.NumChildren = int32(len(children))
	return z, children, nil
}

// Sessions implements hbasemodel.Quorum.
func (q *Quorum) Sessions(ctx context.Context) ([]*hbasemodel.Session, error) {
	q.mu.Lock()
	err := q.ask(AskSessions)
	slow := q.slow
	q.mu.Unlock()
	if err != nil {
		return nil, err
	}
	if err := timeouts.Sleep(ctx, slow); err != nil {
		return nil, err
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	owned := map[hbasemodel.SessionID][]string{}
	for p, z := range q.nodes {
		if id := hbasemodel.SessionID(z.Stat.EphemeralOwner); id != 0 {
			owned[id] = append(owned[id], p)
		}
	}
	all := []*hbasemodel.Session{}
	for _, id := range slices.Sorted(maps.Keys(q.sessions)) {
		s := *q.sessions[id] // the reader fills in who it is
		s.Ephemerals = slices.Sorted(slices.Values(owned[id]))
		all = append(all, &s)
	}
	return all, nil
}

// Watches implements hbasemodel.Quorum.
func (q *Quorum) Watches(context.Context) (*hbasemodel.Watches, error) {
	return answer(q, AskWatches, func() *hbasemodel.Watches {
		if q.watches != nil {
			w := *q.watches
			return &w
		}
		w := &hbasemodel.Watches{}
		for _, id := range slices.Sorted(maps.Keys(q.sessions)) {
			n := q.sessions[id].Watches
			w.Total += n
			w.BySession = append(w.BySession, hbasemodel.SessionCount{Session: id, Count: n})
		}
		for _, p := range []string{"/hbase", "/hbase/master", "/hbase/rs", "/hbase/running"} {
			w.ByPath = append(w.ByPath, hbasemodel.PathCount{Path: p, Count: len(q.sessions)})
		}
		return w
	})
}

// Traffic implements sourceapi.TrafficRecorder.
func (q *Quorum) Traffic(context.Context) (*hbasemodel.Traffic, error) {
	return answer(q, AskTraffic, func() *hbasemodel.Traffic { tr := q.traffic; return &tr })
}
