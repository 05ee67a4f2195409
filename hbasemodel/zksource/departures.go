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

// This file reads two things that hquorum offers at special paths, and ZooKeeper does not: why servers have left, and
// the addresses from which their sessions connect.

// No watch fires when a departure is corrected, as when the master reports an abort. So a root is polled at every tick
// for busyTicks after it last had new departures, and otherwise once in idleTicks.
const busyTicks, idleTicks = 30, 10

// departurePoll is a follower's state in polling for the departures below one root.
type departurePoll struct {
	cursor       uint64
	unsupported  bool // the server provides no departures, as with ZooKeeper
	lastRowsTick int  // the tick of the last answer with rows
}

// pollDepartures fetches the new departures below a root, and sends them to the sink.
func (f *follower) pollDepartures(ctx context.Context, root *node) error {
	q := f.inquiries[root]
	if q == nil {
		q = &departurePoll{unsupported: f.namesOnly, lastRowsTick: -busyTicks}
		f.inquiries[root] = q
	}
	var rows []hbasemodel.Departure
	for more := !q.unsupported; more; {
		answer, err := f.link.departures(ctx, q.cursor, root.path)
		if q.unsupported = errors.Is(err, proto.NoNode); err != nil && !q.unsupported {
			return err
		}
		rows, q.cursor, more = append(rows, answer.Rows...), answer.Cursor, answer.More
	}
	slices.SortStableFunc(rows, func(a, b hbasemodel.Departure) int { return a.Left.Compare(b.Left) })
	for _, d := range rows {
		f.sink.Departed(d)
		f.news, q.lastRowsTick = true, f.ticks
	}
	return nil
}

// pollNewRoots polls the roots that were sent to the sink since the last call. Before the first Ready it polls all
// roots, because the sink may remember servers that have left while the tree was read.
func (f *follower) pollNewRoots(ctx context.Context) error {
	for root, q := range f.inquiries {
		if q == nil || !f.ready {
			if err := f.pollDepartures(ctx, root); err != nil {
				return err
			}
		}
	}
	return nil
}

// pollDueRoots polls the roots that are due at this tick.
func (f *follower) pollDueRoots(ctx context.Context) error {
	f.ticks++
	for root, q := range f.inquiries {
		if q != nil && (f.ticks-q.lastRowsTick <= busyTicks || f.ticks%idleTicks == 0) {
			if err := f.pollDepartures(ctx, root); err != nil {
				return err
			}
		}
	}
	return nil
}

// showsDeparture reports whether v found a znode gone for which the server may have recorded a departure.
func (v *visit) showsDeparture() bool {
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

// root returns the highest ancestor of n that is sent to the sink.
func (n *node) root() *node {
	for n.depth > 0 {
		n = n.parent
	}
	return n
}

// departures reads one page of departures. The error matches proto.NoNode if the server does not provide them.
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

// keepsDepartures reports whether the server of the latest Follow has returned all departures that it was asked for.
func (s *Source) keepsDepartures() bool {
	l := s.session.Load()
	return l != nil && l.told.Load() && !l.withheld.Load()
}

// Origins returns the host:port from which the sessions of masters and region servers last connected, as far as this
// client may read their znodes. It works while Follow runs. ZooKeeper does not provide this: try Sessions there.
func (s *Source) Origins(ctx context.Context) (map[hbasemodel.SessionID]string, error) {
	l := s.session.Load()
	if l == nil {
		return nil, ErrLost
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	data, _, err := l.Get(ctx, proto.OriginsPath, false)
	var response proto.Origins
	if err == nil {
		err = json.Unmarshal(data, &response)
	}
	if err != nil {
		return nil, fmt.Errorf("read the servers' addresses: %w", err)
	}
	origins := make(map[hbasemodel.SessionID]string, len(response))
	for id, address := range response {
		origins[hbasemodel.SessionID(id)] = address
	}
	return origins, nil
}
