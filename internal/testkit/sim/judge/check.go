package judge

import (
	"cmp"
	"fmt"
	"slices"
)

// Check returns what was broken, in the order in which it shows.
func Check(h *History) []Violation {
	j := paired(h)
	if j.replay() {
		j.acknowledge()
		j.floors()
		j.staleness()
		j.replies()
		j.pipelines()
		j.watches()
		j.sessions()
		j.denials()
		j.departures()
	}
	j.revivals()
	j.zxids()
	slices.SortStableFunc(j.violations, func(a, b Violation) int { return cmp.Compare(a.Seq, b.Seq) })
	return j.violations
}

// paired returns a court that has matched the requests of h with their replies.
func paired(h *History) *court {
	j := &court{h: h, tree: newTree(), lives: map[int64]*life{}}
	j.acked, j.pending = map[int64][]*call{}, map[int64][]*call{}
	j.pair()
	return j
}

// court holds what is known while a History is judged.
type court struct {
	h          *History
	violations []Violation

	calls   []*call           // all, in the order in which they were sent
	acked   map[int64][]*call // writes that were answered with OK, by zxid
	pending map[int64][]*call // writes that were not answered, by session, in the order in which they were sent

	acks []ack

	journal []txn // that the store does not have yet

	tree   *tree
	stamps []int64 // at which it changed, rising
	bounds []bound
	events []Event
	lives  map[int64]*life
}

func (j *court) find(v Violation, format string, args ...any) {
	v.Text = fmt.Sprintf(format, args...)
	j.violations = append(j.violations, v)
}

// blame is a violation that shows at a call.
func blame(property string, c *call) Violation {
	v := Violation{Property: property, Seq: c.sent.Seq, Path: c.op.Path, Conn: c.conn}
	if c.reply != nil {
		v.Seq = c.reply.Seq
	}
	return v
}
