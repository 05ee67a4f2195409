package zksource

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// No watch reports that a departure was corrected, as when the master tells of an abort. So a root is asked at each
// tick for busyTicks after its last news, and otherwise once in idleTicks.
const busyTicks, idleTicks = 30, 10

// inquiry is what a follower has asked about the departures below one root.
type inquiry struct {
	cursor   uint64
	refused  bool // the server does not tell, as ZooKeeper never does
	lastNews int  // the tick of the last answer with rows
}

// inquire tells the sink the departures below a root that it does not know yet.
func (f *follower) inquire(ctx context.Context, root *node) error {
	q := f.inquiries[root]
	if q == nil {
		q = &inquiry{refused: f.namesOnly, lastNews: -busyTicks}
		f.inquiries[root] = q
	}
	var news []hbasemodel.Departure
	for more := !q.refused; more; {
		answer, err := f.link.departures(ctx, q.cursor, root.path)
		if q.refused = errors.Is(err, proto.NoNode); err != nil && !q.refused {
			return err
		}
		news, q.cursor, more = append(news, answer.Rows...), answer.Cursor, answer.More
	}
	slices.SortStableFunc(news, func(a, b hbasemodel.Departure) int { return a.Left.Compare(b.Left) })
	for _, d := range news {
		f.sink.Departed(d)
		f.news, q.lastNews = true, f.ticks
	}
	return nil
}

// inquireNew asks about the roots that were told since the last call. Before the first Ready it asks about all,
// because the sink may remember servers that have left while the tree was read.
func (f *follower) inquireNew(ctx context.Context) error {
	for root, q := range f.inquiries {
		if q == nil || !f.ready {
			if err := f.inquire(ctx, root); err != nil {
				return err
			}
		}
	}
	return nil
}

// inquireDue asks about the roots whose turn it is at this tick.
func (f *follower) inquireDue(ctx context.Context) error {
	f.ticks++
	for root, q := range f.inquiries {
		if q != nil && (f.ticks-q.lastNews <= busyTicks || f.ticks%idleTicks == 0) {
			if err := f.inquire(ctx, root); err != nil {
				return err
			}
		}
	}
	return nil
}

// loses reports whether v shows that a znode is gone whose departure may have been recorded.
func (v *visit) loses() bool {
	if v.n.kind != shown || !v.n.told {
		return false
	}
	if v.missing || v.reborn() {
		return v.n.mayBeEphemeral() || len(v.n.children) > 0
	}
	if !v.listed {
		return false
	}
	lost := 0
	for _, child := range v.n.children {
		if child.mayBeEphemeral() {
			lost++
		}
	}
	for i := 0; i < len(v.names) && lost > 0; i++ {
		if child := v.n.children[v.names[i]]; child != nil && child.mayBeEphemeral() && !child.gone {
			lost--
		}
	}
	return lost > 0
}

func (n *node) mayBeEphemeral() bool { return n.hidden || n.stat.EphemeralOwner != 0 }

// root returns the highest znode above n that is shown.
func (n *node) root() *node {
	for n.depth > 0 {
		n = n.parent
	}
	return n
}

// departures reads one answer. The error matches proto.NoNode if the server does not tell.
func (l *link) departures(
	ctx context.Context, cursor uint64, root string,
) (answer proto.Departures[hbasemodel.Departure], err error) {
	data, _, err := l.Get(ctx, proto.DeparturesPath(cursor, znode.Path(root)), false)
	if errors.Is(err, proto.NoNode) || errors.Is(err, proto.BadArguments) { // other servers may check the path
		return answer, proto.NoNode
	}
	if err != nil {
		return answer, readError(root, err)
	}
	if err := json.Unmarshal(data, &answer); err != nil {
		return answer, fmt.Errorf("read the departures below %s: %w", root, err)
	}
	for i := range answer.Rows {
		d := &answer.Rows[i]
		for _, t := range []*time.Time{&d.Since, &d.Left, &d.Heard, &d.Returned, &d.MachineLost} {
			if !t.IsZero() {
				*t = t.Local() // like the times of znodes
			}
		}
	}
	l.told.Store(true)
	if answer.Withheld {
		l.withheld.Store(true)
	}
	return answer, nil
}

// keepsDepartures reports whether the server of the latest Follow has told all departures that it was asked for.
func (s *Source) keepsDepartures() bool {
	l := s.session.Load()
	return l != nil && l.told.Load() && !l.withheld.Load()
}

// Origins returns the host:port from which the sessions of masters and region servers last connected, as far as this
// client may read their znodes. It works while Follow runs. ZooKeeper does not tell: try Sessions there.
func (s *Source) Origins(ctx context.Context) (map[hbasemodel.SessionID]string, error) {
	l := s.session.Load()
	if l == nil {
		return nil, ErrLost
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	data, _, err := l.Get(ctx, proto.OriginsPath, false)
	var told proto.Origins
	if err == nil {
		err = json.Unmarshal(data, &told)
	}
	if err != nil {
		return nil, fmt.Errorf("read the servers' addresses: %w", err)
	}
	origins := make(map[hbasemodel.SessionID]string, len(told))
	for id, address := range told {
		origins[hbasemodel.SessionID(id)] = address
	}
	return origins, nil
}
