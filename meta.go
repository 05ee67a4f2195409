package hquorum

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim/znode"
)

// Meta says where hbase:meta is, as this server knows it: nothing older than what
// its own sessions have written. The error matches ErrNoMeta, or is that the znode
// cannot be read, or Health's.
func (q *Quorum) Meta() (payload.MetaRegionServer, error) {
	if err := q.Health(); err != nil {
		return payload.MetaRegionServer{}, fmt.Errorf("hquorum: %w", err)
	}
	n, _, ok := q.server.Read(znode.Path(q.o.path("meta-region-server")))
	if !ok {
		return payload.MetaRegionServer{}, ErrNoMeta
	}
	m, err := openMeta(n.Data)
	if err != nil {
		return m, fmt.Errorf("hquorum: %s: %w", q.o.path("meta-region-server"), err)
	}
	return m, nil
}

func openMeta(data []byte) (payload.MetaRegionServer, error) {
	frame, err := payload.Open(data)
	if err != nil {
		return payload.MetaRegionServer{}, err
	}
	m, _, err := payload.DecodeMetaRegionServer(frame.Body)
	return m, err
}

// SetMeta says where hbase:meta is, as the master of this term, whose session s is:
// this is what clients of HBase begin with, and the Locator too, from now on. A cluster
// without an id gets one (hbaseid), which clients want to know first. It changes nothing
// once another master has written it, or this one's session or term has ended. The error
// is the term's Reason, or matches election.ErrDeposed if the term is over without its
// knowing, or is the session's; after quorum.ErrDisconnected it may have been written.
// It matches ErrOptions for a term under another parent than Options.Parent. New znodes are
// as protected as that parent.
//
// Source: MetaTableLocator.setMetaLocation, which does not ask whether it may.
func (q *Quorum) SetMeta(ctx context.Context, s *quorum.Session, term *election.Term, m payload.MetaRegionServer) error {
	if term.Parent() != q.o.Parent {
		return fmt.Errorf("%w: the term is under %s, but Options.Parent is %s", ErrOptions, term.Parent(), q.o.Parent)
	}
	path := q.o.path("meta-region-server")
	err := q.setMeta(ctx, s, term, path, m)
	if err != nil {
		return fmt.Errorf("hquorum: write %s: %w", path, err)
	}
	q.written(ctx, path)
	return nil
}

// znodes is what setMeta needs of a session.
type znodes interface {
	ID() int64
	Get(ctx context.Context, path string) ([]byte, *zk.Stat, error)
	Set(ctx context.Context, path string, data []byte, version int32) (*zk.Stat, error)
	Create(ctx context.Context, path string, data []byte, flags int32, acl []zk.ACL) (string, error)
}

func (q *Quorum) setMeta(ctx context.Context, s znodes, term *election.Term, path string, m payload.MetaRegionServer) error {
	for {
		if err := term.Reason(); err != nil {
			return err
		}
		_, stat, err := s.Get(ctx, path)
		if err != nil && !errors.Is(err, zk.ErrNoNode) {
			return err
		}
		there := err == nil
		// The master's znode is looked at after the version was: if it still is this
		// term's then whatever a later master writes has another version.
		data, master, err := s.Get(ctx, q.o.path("master"))
		switch {
		case errors.Is(err, zk.ErrNoNode):
			return election.ErrDeposed
		case err != nil:
			return err
		case master.Czxid != term.Epoch() || master.EphemeralOwner != s.ID():
			return election.ErrDeposed
		}
		if err := q.identify(ctx, s, writer(data)); err != nil {
			return err
		}
		value := payload.Encode(writer(data), m)
		if there {
			_, err = s.Set(ctx, path, value, stat.Version)
		} else {
			_, err = s.Create(ctx, path, value, 0, nil)
		}
		if !errors.Is(err, zk.ErrBadVersion) && !errors.Is(err, zk.ErrNodeExists) && (!there || !errors.Is(err, zk.ErrNoNode)) {
			return err
		}
	}
}

// identify gives the cluster an id unless it has one: clients ask for it before they ask
// for anything else, and AsyncConnection does without none. Source: ZKClusterId.
func (q *Quorum) identify(ctx context.Context, s znodes, writer string) error {
	path := q.o.path("hbaseid")
	if _, _, ok := q.server.Read(znode.Path(path)); ok {
		return nil
	}
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	uuid := fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
	_, err := s.Create(ctx, path, payload.Encode(writer, payload.ClusterID{ID: uuid}), 0, nil)
	if errors.Is(err, zk.ErrNodeExists) {
		return nil
	}
	return err
}

// writer names the master as HBase does, by its port.
func writer(data []byte) string {
	frame, err := payload.Open(data)
	if err != nil || frame.Writer == "" {
		return "master"
	}
	return frame.Writer
}
