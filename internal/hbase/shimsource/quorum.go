package shimsource

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

// health is nil if the server can answer.
func (s *Source) health(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return s.server.Current()
}

// About implements hbasemodel.Quorum.
func (s *Source) About(ctx context.Context) (hbasemodel.About, error) {
	a := s.server.About()
	var copied *hbasemodel.Copy
	if c := a.Copy; c != nil {
		copied = &hbasemodel.Copy{Of: c.Of, Connected: c.Connected, BehindMs: c.Behind.Milliseconds(), Waiting: c.Waiting, Compared: c.Compared}
	}
	return hbasemodel.About{
		Copy: copied, Former: a.Former,
		Kind: "hquorum", Version: a.Version, Servers: a.Listen,
		MaxClientCnxns: a.MaxClientCnxns, MaxBuffer: a.MaxBuffer, MaxMulti: a.MaxMulti,
		KeepsDepartures: a.KeepsDepartures,
	}, ctx.Err()
}

// Read implements hbasemodel.Quorum. The bytes and names are shared with the
// server and must not be changed; nobody's permission is asked. The error is
// Server.Health's while the store is out of reach.
func (s *Source) Read(ctx context.Context, path string) (hbasemodel.Znode, []string, error) {
	if err := s.health(ctx); err != nil {
		return hbasemodel.Znode{}, nil, err
	}
	p := znode.Path(path)
	if err := p.Validate(); err != nil {
		return hbasemodel.Znode{}, nil, fmt.Errorf("%q: %w: %w", path, hbasemodel.ErrBadPath, err)
	}
	n, children, ok := s.server.Read(p)
	if !ok {
		return hbasemodel.Znode{}, nil, fmt.Errorf("%s: %w", path, hbasemodel.ErrNoZnode)
	}
	return convertZnode(p, n), children, nil
}

// Sessions implements hbasemodel.Quorum: all sessions there are, sorted by id, with
// details of those that this server keeps.
func (s *Source) Sessions(ctx context.Context) ([]*hbasemodel.Session, error) {
	if err := s.health(ctx); err != nil {
		return nil, err
	}
	all := s.server.Sessions()
	sessions := make([]*hbasemodel.Session, 0, len(all))
	for _, x := range all {
		session := &hbasemodel.Session{
			ID: hbasemodel.SessionID(x.ID), Address: x.Address, Connected: x.Connected, TimeoutMs: x.Timeout.Milliseconds(),
			Established: x.Established, Heard: x.Heard, SilenceMs: x.Silence.Milliseconds(), Requests: x.Requests,
			Queued: x.Queued, Watches: x.Watches, Shim: x.Shim, Unreachable: x.Unreachable, Unseen: x.Unseen,
			SilentSince: x.SilentSince, Paused: x.Paused, MachineLost: x.MachineLost, Spared: x.Spared,
		}
		if !x.Heard.IsZero() {
			session.Expires = x.Heard.Add(x.Timeout)
		}
		for _, p := range x.Ephemerals {
			session.Ephemerals = append(session.Ephemerals, string(p))
		}
		sessions = append(sessions, session)
	}
	return sessions, nil
}

// Watches implements hbasemodel.Quorum, of the clients of this server.
func (s *Source) Watches(ctx context.Context) (*hbasemodel.Watches, error) {
	return s.watches(ctx, s.server.Watches)
}

// WatchTotals is Watches without ByPath. Its cost grows with the connections, and not with the watches.
func (s *Source) WatchTotals(ctx context.Context) (*hbasemodel.Watches, error) {
	return s.watches(ctx, s.server.WatchTotals)
}

func (s *Source) watches(ctx context.Context, count func() zkserver.Watches) (*hbasemodel.Watches, error) {
	if err := s.health(ctx); err != nil {
		return nil, err
	}
	w := count()
	watches := &hbasemodel.Watches{
		Total: w.Total, BySession: make([]hbasemodel.SessionCount, 0, len(w.BySession)), ByPath: make([]hbasemodel.PathCount, 0, len(w.ByPath)),
	}
	for id, count := range w.BySession {
		watches.BySession = append(watches.BySession, hbasemodel.SessionCount{Session: hbasemodel.SessionID(id), Count: count})
	}
	slices.SortFunc(watches.BySession, func(a, b hbasemodel.SessionCount) int {
		return cmp.Compare(uint64(a.Session), uint64(b.Session))
	})
	for _, p := range w.ByPath {
		watches.ByPath = append(watches.ByPath, hbasemodel.PathCount{Path: string(p.Path), Count: p.Count})
	}
	return watches, nil
}

// Traffic implements sourceapi.TrafficRecorder, of the clients of this server.
func (s *Source) Traffic(ctx context.Context) (*hbasemodel.Traffic, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	seen := s.server.Traffic()
	t := &hbasemodel.Traffic{
		Misses: []hbasemodel.Miss{}, Refused: []hbasemodel.Refusal{}, Openings: []hbasemodel.AddressCount{},
	}
	for _, m := range seen.Misses {
		t.Misses = append(t.Misses, hbasemodel.Miss{Path: string(m.Path), Address: m.Address, Count: m.Count,
			Last: m.Last})
	}
	for _, r := range seen.Refused {
		t.Refused = append(t.Refused, hbasemodel.Refusal{
			Session: hbasemodel.SessionID(r.Session), Address: r.Address, Count: r.Count, Last: r.Last,
		})
	}
	for _, o := range seen.Openings {
		t.Openings = append(t.Openings, hbasemodel.AddressCount{Address: o.Address, Count: o.Count})
	}
	for _, r := range seen.Rejections {
		t.Rejections = append(t.Rejections, hbasemodel.Rejection{
			Session: hbasemodel.SessionID(r.Session), Cause: r.Cause, Why: r.Why, Remedy: r.Remedy, Last: r.Last,
		})
	}
	for _, r := range seen.Logins {
		t.Logins = append(t.Logins, hbasemodel.RefusedLogin{
			Address: r.Address, Session: hbasemodel.SessionID(r.Session), Anonymous: r.Anonymous,
			Count: r.Count, Why: r.Why, First: r.First, Last: r.Last,
		})
	}
	t.Mistakes = Mistakes(s.server.Mistakes())
	return t, nil
}

// Mistakes translates those of a server. The result is not nil.
func Mistakes(all []zkserver.Mistake) []hbasemodel.Mistake {
	list := []hbasemodel.Mistake{}
	for _, m := range all {
		list = append(list, hbasemodel.Mistake{
			Cluster: string(m.Cluster), Server: m.Port, Session: hbasemodel.SessionID(m.Session), Returned: m.Returned,
		})
	}
	return list
}

// open is what nearly all znodes have; nobody changes it.
var open = entries(znode.OpenACL)

func translatedACL(acl []znode.ACL) []hbasemodel.ACLEntry {
	if slices.Equal(acl, znode.OpenACL) {
		return open
	}
	return entries(acl)
}

func entries(acl []znode.ACL) []hbasemodel.ACLEntry {
	list := make([]hbasemodel.ACLEntry, 0, len(acl))
	for _, a := range acl {
		list = append(list, hbasemodel.ACLEntry{Scheme: a.ID.Scheme, ID: a.ID.ID, Perms: a.Perms.String()})
	}
	return list
}

// healthCheck is how often a Follow looks whether the server can answer still.
const healthCheck = 250 * time.Millisecond

// ail ends ctx with the server's problem when it has one.
func (s *Source) ail(ctx context.Context, cancel context.CancelCauseFunc) {
	clock := time.NewTicker(healthCheck)
	defer clock.Stop()
	for {
		select {
		case <-clock.C:
			if err := s.server.Current(); err != nil {
				cancel(err)
				return
			}
		case <-ctx.Done():
			return
		}
	}
}
