package monitor

import (
	"context"
	"errors"
	"path"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

const (
	// maxSearched bounds how many znodes are searched.
	maxSearched = 5000
	// maxSearchDepth is the greatest depth at which a program's root is found, as in /infra/kafka/prod.
	maxSearchDepth = 3
)

// Others searches the tree for other programs, level by level. The error matches ErrAway, or says why the quorum could
// not answer.
func (l *Monitor) Others(ctx context.Context) (*apitypes.Others, error) {
	if err := l.away(); err != nil {
		return nil, err
	}
	r := &reader{survey: l.patientSurvey(ctx)}
	found := &apitypes.Others{Rows: []*apitypes.Other{}}
	clusters := map[string][]string{} // their names, by the znode above them
	for _, c := range l.model.Clusters() {
		clusters[path.Dir(c.Parent)] = append(clusters[path.Dir(c.Parent)], path.Base(c.Parent))
	}
	room := maxSearched - 1 // beside the root
	deadline, bounded := ctx.Deadline()
	enough := deadline.Add(-time.Until(deadline) / 4) // leave time to send the answer
	for level, depth := []string{"/"}, 0; len(level) > 0 && r.err == nil; depth++ {
		var next []string
		for i, at := range level {
			if bounded && time.Now().After(enough) {
				found.Unsearched += len(level) - i + len(next)
				return found, r.err
			}
			for _, name := range l.searchAt(r, at, found) {
				switch {
				case depth == maxSearchDepth || slices.Contains(clusters[at], name):
				case room == 0:
					found.Unsearched++
				default:
					next, room = append(next, path.Join(at, name)), room-1
				}
			}
		}
		level = next
	}
	return found, r.err
}

// searchAt adds the programs that keep their znodes at a path, and returns the names of the other children.
func (l *Monitor) searchAt(r *reader, at string, found *apitypes.Others) []string {
	r.hidden = false
	names := r.children(at)
	if r.hidden && l.visitor {
		found.Note = "Protected znodes were not searched; " + textfmt.VisitorAdvice()
	}
	own := []string{"zookeeper"}
	for _, p := range knownPrograms {
		if !p.is(at, names) {
			continue
		}
		r.hidden = false
		o := &apitypes.Other{Program: p.name, Path: at, Office: p.leaderTitle, Members: []string{}}
		p.look(r, o)
		o.Hidden = r.hidden
		switch {
		case o.Hidden:
			o.Problem = ""
		case o.Office != "" && o.Leader == "":
			o.Problem = "there is no " + o.Office
		}
		found.Rows = append(found.Rows, o)
		if at != "/" {
			return nil
		}
		own = slices.Concat(own, p.marks, p.root)
	}
	if at != "/" {
		return names
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(own, name) })
}

// reader reads znodes until the first error. It treats a missing or hidden znode as empty.
type reader struct {
	*survey
	err error
	// hidden is set when a znode exists but may not be read, or may not be shown to everyone.
	hidden bool
}

func (r *reader) read(path string) (hbasemodel.Znode, []string) {
	if r.err != nil {
		return hbasemodel.Znode{}, nil
	}
	z, names, err := r.survey.read(path)
	switch {
	case errors.Is(err, hbasemodel.ErrHidden):
		r.hidden = true
	case err != nil && !errors.Is(err, hbasemodel.ErrNoZnode):
		r.err = err
	}
	return z, names
}

func (r *reader) children(path string) []string {
	_, names := r.read(path)
	return names
}

// data returns a znode's data, or nil if the user may not see it.
func (r *reader) data(path string) []byte {
	z, _ := r.read(path)
	if z.Path != "" && !r.l.showsData(&z) {
		r.hidden = true
		return nil
	}
	return z.Data
}

// leader returns the server that a lock names. A lock with unreadable data still has a holder.
func (r *reader) leader(path string, name func([]byte) string) string {
	data := r.data(path)
	if leader := name(data); leader != "" || len(data) == 0 {
		return leader
	}
	return "(name unreadable)"
}
