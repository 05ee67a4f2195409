package migrate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// claim prevents several quorums that copy one ZooKeeper from all replacing it. It is a session on that
// ZooKeeper, held from the start of a move until hquorum has taken over. Every copy contains the sessions and
// recognises a claim by its timeout, so no znode has to be written. A quorum takes over only if its complete
// copy has no claim but its own.
type claim struct{ session *zkclient.Session }

// claimTimeouts are session timeouts that no other client asks for. The second is for a ZooKeeper with a short
// tickTime.
var claimTimeouts = []time.Duration{30_011 * time.Millisecond, 7_919 * time.Millisecond}

const (
	// srvrTimeout is how long a server may take to answer srvr before it counts as hung.
	srvrTimeout = 2 * time.Second
	// releaseTimeout is how long the claim's session may take to reconnect to hquorum. Otherwise it expires.
	releaseTimeout = 3 * time.Second
	rivalText      = "another hquorum, which is not in the same quorum as this one, is about to replace this ZooKeeper"
	oneQuorumFix   = "give all hquorum servers the same --members and --secret-file, or stop all but one"
)

// claimKey returns the key that marks a claim as this quorum's. It is stored because a claim may outlive its server.
func claimKey(id znode.SessionID) store.Key {
	return store.Key(fmt.Sprintf("m/note/move/%x", uint64(id)))
}

func isClaim(s zkserver.Session) bool { return slices.Contains(claimTimeouts, s.Timeout) }

// hasRival reports whether the copy contains another quorum's claim.
func (m *cutover) hasRival(ctx context.Context) (bool, error) {
	for _, s := range m.Server.Sessions() {
		if !isClaim(s) {
			continue
		}
		_, err := m.Server.Store().Commit(ctx, store.Txn{Compares: []store.Compare{{Key: claimKey(s.ID)}}})
		if !errors.Is(err, store.ErrConflict) { // a conflict means that the key exists, so the claim is ours
			return err == nil, err
		}
	}
	return false, nil
}

// checkRivals checks that no other quorum is moving, as far as that can be known before the claim is made.
func (m *cutover) checkRivals(ctx context.Context) []Event {
	switch rival, err := m.hasRival(ctx); {
	case err != nil:
		return []Event{problem("etcd does not answer: "+err.Error(), "check the members, and try again")}
	case rival:
		return []Event{problem(rivalText, oneQuorumFix)}
	}
	if n := len(m.Ensemble.Voters().Servers); n > 1 && m.Config.Alone() {
		return []Event{warning(
			fmt.Sprintf("one server replaces %d, and another hquorum that copies them would be a separate quorum", n),
			"to move with all machines, give each the same --members and --secret-file (docs/moving.md)",
		)}
	}
	return nil
}

// claim makes this quorum's claim. It returns nil if the ZooKeeper has already stopped, or does not grant such
// a session.
func (m *cutover) claim(ctx context.Context, report func(Event)) (*claim, error) {
	if !m.Mirror.Status().Connected {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, m.Client.CallTimeout)
	defer cancel()
	session, err := m.openClaim(ctx)
	if err != nil {
		report(warning("hquorum cannot keep another one from taking over too: "+err.Error(),
			"make sure that hquorum move runs only once"))
		return nil, nil
	}
	if err := m.confirm(ctx, session.ID()); err != nil {
		session.Close()
		return nil, fmt.Errorf("%w: %w", errChecksFailed, err)
	}
	return &claim{session}, nil
}

func (m *cutover) openClaim(ctx context.Context) (*zkclient.Session, error) {
	o := m.Client
	// A second session would look like a rival's claim, and a hung server would still open one when it wakes up.
	o.HeadStart, o.Hosts = o.CallTimeout/3, hosts.New(hosts.Parse(o.Servers), skipHung(o.Access))
	for _, o.Timeout = range claimTimeouts {
		session, err := zkclient.Connect(ctx, o)
		if err != nil || session.Timeout() == o.Timeout {
			return session, err
		}
		session.Close()
	}
	return nil, fmt.Errorf("the ZooKeeper grants no session timeout of %v", claimTimeouts)
}

// skipHung returns a function that connects only to a server that has just answered a four-letter word.
func skipHung(via access.Access) hosts.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		asking, cancel := dialer.WithTimeout(ctx, srvrTimeout)
		defer cancel()
		socket, err := access.Access{TLS: via.TLS}.Dial(asking, network, address) // a four-letter word needs no login
		if err != nil {
			return nil, err
		}
		if _, err := zkclient.SendFourLetterWord(asking, socket, "srvr"); err != nil {
			return nil, fmt.Errorf("it does not answer srvr: %w", err)
		}
		return via.Dial(ctx, network, address)
	}
}

// confirm waits until the copy contains the claim, and therefore all earlier ones, and fails if one is a
// rival's. If two claims are made at once, both may fail.
func (m *cutover) confirm(ctx context.Context, id znode.SessionID) error {
	note := store.Txn{Ops: []store.Op{{Key: claimKey(id), Value: []byte("{}")}}}
	if _, err := m.Server.Store().Commit(ctx, note); err != nil {
		return err
	}
	for !slices.ContainsFunc(m.Server.Sessions(), func(s zkserver.Session) bool { return s.ID == id }) {
		if err := timeouts.Sleep(ctx, pollInterval); err != nil {
			return fmt.Errorf("the copy is not keeping up with the ZooKeeper: %w", err)
		}
	}
	rival, err := m.hasRival(ctx)
	if rival {
		return errors.New(rivalText + ": " + oneQuorumFix)
	}
	return err
}

// release closes the session, if a server answers within releaseTimeout. c may be nil.
func (c *claim) release(ctx context.Context) {
	if c == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	_, _, _ = c.session.Get(ctx, znode.ZooKeeper, false) // waits for a connection
	c.session.Close()
}
