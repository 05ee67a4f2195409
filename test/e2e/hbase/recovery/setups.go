package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// setup is a kind of quorum, and an optional action after an HBase server has died.
type setup struct {
	name   string
	quorum quorum
	aid    aid // nil for no action
}

// quorum starts a quorum at an IP address of this machine.
type quorum func(ctx context.Context, ip string) (address string, stop func() error, err error)

// aid is called as soon as a server's process has exited. name is the server's name.
type aid func(ctx context.Context, cluster *peer.HBase, dead *peer.HBaseServer, name string) error

// setups lists the setups to compare. The first two have no aid.
var setups = []setup{
	{"hquorum", hquorums(), nil},
	{"ZooKeeper alone", zooKeeper, nil},
	{"ZooKeeper and clean-up", zooKeeper, cleanUp},
	{"ZooKeeper and restart", zooKeeper, restart},
}

// vanishingSetups lists the setups to compare when a machine vanishes, on which no script can run.
var vanishingSetups = []setup{{"hquorum, 10 s", hquorums("--unreachable-timeout", "10s"), nil}, setups[1], setups[0]}

// hquorums starts three members, so that they have to consult each other to detect a crash.
func hquorums(args ...string) quorum {
	return func(ctx context.Context, ip string) (string, func() error, error) {
		members, err := peer.StartHquorumCluster(ctx, 3, peer.HquorumOptions{Host: ip, Args: args, Progress: progress})
		var addresses []string
		for _, m := range members {
			addresses = append(addresses, m.Addr())
		}
		return strings.Join(addresses, ","), func() (err error) {
			for _, m := range members {
				err = errors.Join(err, m.Stop())
			}
			return err
		}, err
	}
}

// zooKeeper starts a ZooKeeper with its defaults, which limit the session timeout to 40 s.
func zooKeeper(ctx context.Context, ip string) (string, func() error, error) {
	config := map[string]string{"clientPortAddress": ip}
	server, err := peer.StartZooKeeper(ctx, peer.ZooKeeperOptions{Config: config, Progress: progress})
	if err != nil {
		return "", nil, err
	}
	return server.Addr(), server.Stop, nil
}

// cleanUp runs what hbase-daemon.sh runs: hbase zkcli delete for a region server, and hbase master clear for a master.
func cleanUp(ctx context.Context, cluster *peer.HBase, dead *peer.HBaseServer, name string) error {
	const heapMB = 256
	command := cluster.Java(heapMB, "org.apache.hadoop.hbase.zookeeper.ZKMainServer", "delete", "/hbase/rs/"+name)
	if dead.Role == peer.Master {
		command = cluster.Java(heapMB, "org.apache.hadoop.hbase.master.HMaster", "clear")
	}
	file := filepath.Join(cluster.Dir, "znode") // where a master writes its name
	if err := os.WriteFile(file, []byte(name+"\n"), 0o644); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "HBASE_ZNODE_FILE="+file)
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("the clean-up: %w: %s", err, output)
	}
	return nil
}

// restart starts the server again on the same port, as a supervisor does.
func restart(_ context.Context, cluster *peer.HBase, dead *peer.HBaseServer, _ string) error {
	_, err := cluster.StartAt(dead.Role, dead.Port)
	return err
}
