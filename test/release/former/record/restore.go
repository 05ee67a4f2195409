package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/internal/zkserver/rollback"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// loseWrite writes a znode, and then restores all of dir/data but the history from a backup that lacks it. The next
// start moves the history's files to abandoned.1. It returns the zxid of the write.
func loseWrite(ctx context.Context, dir string) (zxid int64, err error) {
	data, backup := filepath.Join(dir, "data"), filepath.Join(dir, "backup")
	if out, err := exec.CommandContext(ctx, "cp", "-a", data, backup).CombinedOutput(); err != nil {
		return 0, fmt.Errorf("cp: %w: %s", err, out)
	}
	server, err := peer.StartHquorum(ctx, peer.HquorumOptions{Dir: dir, Progress: progress})
	if err != nil {
		return 0, err
	}
	zxid, err = create(server.Addr(), former.LostPath)
	if err := errors.Join(err, server.Stop()); err != nil {
		return 0, err
	}
	restore := exec.CommandContext(ctx, "sh", "-c", "mv data/history backup && rm -r data && mv backup data")
	restore.Dir = dir
	if out, err := restore.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("restoring: %w: %s", err, out)
	}
	return zxid, nil
}

// create creates a znode whose data is its path, and returns its zxid.
func create(quorum, path string) (zxid int64, err error) {
	c, err := former.Connect(quorum, former.Session{Timeout: 10_000}, 0)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	open := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}
	if _, err := c.Do(wire.Op{Code: wire.Create, Path: path, Data: []byte(path), ACL: open}); err != nil {
		return 0, err
	}
	got, err := c.Do(wire.Op{Code: wire.GetData, Path: path})
	if err != nil {
		return 0, err
	}
	return got.Stat.Czxid, nil
}

// dispute leaves the note of a server that has seen writes which etcd lacks. A dispute is reported for a day, so this
// one is dated far ahead.
func dispute(ctx context.Context, q *hquorum.Quorum) error {
	now := time.Now()
	loss := rollback.Loss{After: 1, From: now.Add(-time.Hour), To: now, Noticed: now.Add(30 * year)}
	note := rollback.Disputes.Put(former.Disputant, rollback.Dispute{Loss: loss})
	_, err := q.Etcd().Put(ctx, "/hquorum/"+string(note.Key), string(note.Value))
	return err
}
