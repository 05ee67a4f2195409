package member

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/rollback"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// surviveRoom is how much the database may grow during Survive, which does not know the server's quota.
const surviveRoom = 1 << 30 // bytes

// Survive makes a stopped member the only one of its quorum. It may lack writes that clients have seen, so their
// sessions end at its next start. ctx bounds it.
func Survive(ctx context.Context, c Config) (err error) {
	if c.Dir.IsNew() {
		return fmt.Errorf("%w: there is no member's data in %s", fault.ErrDir, c.Dir.Path)
	}
	release, err := datadir.Lock(c.Dir.Path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release()) }()
	if err := datadir.Writable(c.Dir.Etcd()); err != nil {
		return err
	}
	var why string
	var prefixes []string
	err = c.Dir.Inspect(func(f *files.Files) error {
		why, prefixes = f.WhyNotVoter(), datadir.Prefixes(f)
		return nil
	})
	if err != nil {
		return err
	}
	if why != "" {
		return fmt.Errorf("%w: the member in %s %s and may lack some of the data: choose one that had a vote, or "+
			"restore a snapshot (hquorum snapshot restore)", fault.ErrCluster, c.Dir.Path, why)
	}
	if _, err := c.Dir.Prepare(); err != nil {
		return err
	}
	if err := c.Dir.Inspect((*files.Files).CommitAll); err != nil {
		return err
	}
	if err := errors.Join(c.Dir.MoveDerivedOut(), c.Dir.Reinstate()); err != nil {
		return err
	}
	return startAsOnlyMember(ctx, c, prefixes)
}

// startAsOnlyMember runs etcd once, to remove the other members and to record the possible loss of writes.
func startAsOnlyMember(ctx context.Context, c Config, prefixes []string) (err error) {
	database, err := os.Stat(files.DatabaseFile(c.Dir.Etcd()))
	if err != nil {
		return fault.Dir(c.Dir.Path, err)
	}
	config := c.etcdConfig(nil, nil)
	config.Survive, config.Quota = true, 2*database.Size()+surviveRoom
	e, err := embedded.Start(config)
	if err != nil {
		return embedded.StartError(c.Dir.Etcd(), err)
	}
	defer func() { err = errors.Join(err, e.Close()) }()
	if err := e.AwaitReady(ctx); err != nil {
		return err
	}
	// This clears a NOSPACE alarm.
	if err := embedded.NewMaintenance(e, embedded.Others{}, 0, c.Log).MakeRoom(ctx); err != nil {
		return err
	}
	conn := e.Conn()
	defer conn.Client.Close()
	for _, prefix := range prefixes {
		if err := noteLoss(ctx, conn, prefix); err != nil {
			return fmt.Errorf("the older sessions would not end, so repeat this command: %w", err)
		}
	}
	return nil
}

// noteLoss stores a marker beside the tree at prefix. The first server that starts on that tree sees the marker, and
// ends all sessions. The marker is part of the data, so it is set aside with the data if the survivor gives up, and a
// member that joins early receives it too.
func noteLoss(ctx context.Context, conn etcd.Conn, prefix string) error {
	st, err := etcd.New(conn, etcd.Options{Prefix: prefix, ID: "survive"})
	if err != nil {
		return err
	}
	defer st.Close()
	claim, err := rollback.Assume(ctx, st)
	switch {
	case claim != nil && err == nil:
		claim.Survived = true
		return claim.Note(ctx)
	case errors.Is(err, record.ErrDamaged): // no server starts on such data, and its error has the advice
		return nil
	}
	return err
}
