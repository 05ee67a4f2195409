package main

import (
	"context"
	"path/filepath"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// startZooKeeper starts the ZooKeeper from which HBase will be moved: an ensemble of one.
func (d *demo) startZooKeeper(ctx context.Context) (err error) {
	d.zookeepers, err = peer.StartZooKeeperEnsemble(ctx, 1, peer.ZooKeeperOptions{
		Dir: filepath.Join(d.dir, "zookeeper"), Config: map[string]string{"standaloneEnabled": "false"}, Progress: d.progress,
	})
	if err != nil {
		return err
	}
	d.quorum, d.parent = d.zookeepers[0].Addr(), "/hbase"
	d.say("a ZooKeeper %s serves on %s", peer.ZooKeeperVersion, d.quorum)
	return nil
}

// move replaces the ZooKeeper with hquorum while HBase runs.
func (d *demo) move(ctx context.Context) error {
	d.say("hquorum join --zk %s: it copies the ZooKeeper, and follows it", d.quorum)
	server, err := peer.StartHquorum(ctx, peer.HquorumOptions{
		Binary: d.binary, Dir: filepath.Join(d.dir, "n0"), Addr: d.quorum, Join: []string{d.quorum},
		Admin: true, AdminAddr: addressIfFree(adminPort),
	})
	if err != nil {
		return err
	}
	d.servers = []*peer.Hquorum{server}
	d.showDashboard(ctx)
	d.say("hquorum move, and kill -9 of the ZooKeeper when it says so:")
	logs := filepath.Join(d.zookeepers[0].Dir, "data")
	if err := server.Move(ctx, d.zookeepers, d.progress, "--logs", logs); err != nil {
		return err
	}
	d.say("HBase and its Java client carry on, and none of their processes was restarted")
	return d.putAndGet(ctx, "moved", "Hello after the move")
}
