package zkserver

import (
	"context"
	"crypto/rand"
	"net"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// Relay lets one of the servers that share a store write for all of them, which is
// faster than taking turns. What can be relied on is the same without.
type Relay struct {
	// Listener is where this server takes the writes of others. Close closes it.
	Listener net.Listener
	// Address, host:port, is where the others reach it. Default: the Listener's.
	Address string
	// Dial connects to another one's Address. Default: over TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Leads, if set, says that this server is nearer to the store than the others, such
	// as beside its leader: then it is the one that writes. It must be quick.
	Leads func() bool
}

// members returns the credentials that come with the listener of a member's peer port, or nil.
func (s *Server) members() *relay.Members {
	if s.cfg.Relay == nil {
		return nil
	}
	return relay.MembersOf(s.cfg.Relay.Listener)
}

// Writer says who writes.
type Writer struct {
	// Here says that this server does, for itself and, with a Relay, for others.
	Here bool
	// Address is the Relay.Address of whoever writes for all; empty: nobody does.
	Address string
	// Forwarded are the writes of this server that another one did, Relayed those of
	// others that this one did, since it was started.
	Forwarded, Relayed uint64
}

// Writer says who writes at the moment.
func (s *Server) Writer() Writer {
	h, here := s.committer.Head()
	counts := s.committer.Stats()
	return Writer{Here: here, Address: h.Writer.Address, Forwarded: counts.Forwarded, Relayed: counts.Relayed}
}

// storeSecret stores the secret by which servers know each other, unless there is
// one.
func (s *Server) storeSecret(ctx context.Context) error {
	if s.cfg.Relay == nil {
		return nil
	}
	var secret record.Secret
	_, _ = rand.Read(secret[:]) // never fails
	txn := store.Txn{Compares: []store.Compare{{Key: record.RelayKey}}}
	// A full etcd refuses a transaction with a put even if its comparison fails.
	if missing, err := replica.CommitOnce(ctx, s.store, txn); err != nil || !missing {
		return err
	}
	txn.Ops = []store.Op{{Key: record.RelayKey, Value: secret.Append(nil)}}
	_, err := replica.CommitOnce(ctx, s.store, txn)
	return err
}

// announceInterval is the time between two signs of life to who writes for all.
const announceInterval = 3 * time.Second

// stayConnected keeps this server connected to the one that writes for all, and tells that one that
// this one serves, also while no client writes, until Close. Where that cannot be had, it is tried
// again ever later.
func (s *Server) stayConnected() {
	pause := announceInterval
	for wait(s.ctx, pause) {
		if s.Health() != nil || s.committer.Announce() {
			pause = announceInterval
			continue
		}
		pause = min(2*pause, time.Minute)
		_ = s.committer.AppendNoOp(s.ctx) // or the next time
	}
}
