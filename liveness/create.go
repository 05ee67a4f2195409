package liveness

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/quorum"
)

// between is the time between two attempts where the connection is disturbed.
const between = 100 * time.Millisecond

// create makes the znode and says what it is; one that somebody has deleted at once is
// not there.
func (r *Registration) create(ctx context.Context) (zkclient.Observation, error) {
	data := payload.Encode(fmt.Sprintf("regionserver:%d", r.o.Server.Port), r.o.Info)
	for {
		var s zkclient.Observation
		_, err := r.client.Create(ctx, r.path, data, zk.FlagEphemeral, r.o.ACL)
		made := err == nil
		switch {
		case made, errors.Is(err, zk.ErrNodeExists):
			s, err = r.mine(ctx)
		case errors.Is(err, zk.ErrNoNode):
			if err = zkclient.MakeDirectories(ctx, r.client, r.o.Parent+"/rs", r.o.ACL); err == nil {
				continue
			}
		}
		if made && errors.Is(err, zk.ErrNoNode) {
			return s, nil
		}
		// It may have been made all the same, or another one's be gone.
		if !errors.Is(err, quorum.ErrDisconnected) && !errors.Is(err, zk.ErrNoNode) {
			return s, err
		}
		if err := timeouts.Sleep(ctx, between); err != nil {
			return s, err
		}
	}
}

// mine looks whether the znode is this session's, and notes which it is.
func (r *Registration) mine(ctx context.Context) (zkclient.Observation, error) {
	s, err := zkclient.SyncAndWatch(ctx, r.client, r.path)
	switch {
	case err != nil:
		return s, err
	case s.Stat == nil:
		return s, zk.ErrNoNode
	case s.Stat.EphemeralOwner != r.client.ID():
		return s, fmt.Errorf("%w, by session 0x%x", ErrRegistered, uint64(s.Stat.EphemeralOwner))
	}
	r.czxid = s.Stat.Czxid
	return s, nil
}

// withdraw deletes the znode if it is that of this registration.
func (r *Registration) withdraw(ctx context.Context) error {
	_, stat, err := r.client.Get(ctx, r.path)
	if err == nil && stat.Czxid == r.czxid {
		err = r.client.Delete(ctx, r.path, stat.Version)
	}
	if errors.Is(err, zk.ErrNoNode) {
		return nil
	}
	return err
}
