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

// Relay lets one of the servers that share a store, the writer, commit the writes of all. That is faster than taking
// turns. The guarantees are the same without it.
type Relay struct {
	// Listener accepts the writes that other servers forward to this one. Close closes it.
	Listener net.Listener
	// Address, host:port, is where the others reach it. Default: the Listener's.
	Address string
	// Dial connects to another server's Address. Default: over TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Leads, if set, reports whether this server is closer to the store than the others, for example because it runs
	// beside etcd's leader. It then becomes the writer. Leads must return quickly.
	Leads func() bool
}

// relayMembers returns the credentials that come with the listener of a member's peer port, or nil.
func (s *Server) relayMembers() *relay.Members {
	if s.cfg.Relay == nil {
		return nil
	}
	return relay.MembersOf(s.cfg.Relay.Listener)
}

// Writer describes which server commits the writes.
type Writer struct {
	// Here means that this server is the writer, for itself and, with a Relay, for the others.
	Here bool
	// Address is the writer's Relay.Address. It is empty if no server writes for the others.
	Address string
	// Forwarded counts the writes that this server has handed to another one since its start. Relayed counts those that
	// it has committed for others.
	Forwarded, Relayed uint64
}

// Writer returns which server commits the writes at the moment.
func (s *Server) Writer() Writer {
	h, here := s.committer.Head()
	counts := s.committer.Stats()
	return Writer{Here: here, Address: h.Writer.Address, Forwarded: counts.Forwarded, Relayed: counts.Relayed}
}

// storeSecret stores the secret with which the servers authenticate each other, unless there already is one.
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

// announceInterval is the time between two heartbeats to the writer.
const announceInterval = 3 * time.Second

// stayConnected keeps this server connected to the writer, and notifies the writer that this server is serving, even
// while no client writes. After a failure it retries with exponential backoff. It runs until Close.
func (s *Server) stayConnected() {
	pause := announceInterval
	for wait(s.ctx, pause) {
		if s.Health() != nil || s.committer.Announce() {
			pause = announceInterval
			continue
		}
		pause = min(2*pause, time.Minute)
		_ = s.committer.AppendNoOp(s.ctx) // the next round retries
	}
}
