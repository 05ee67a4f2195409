package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// advisedSettings holds the settings of "Better Mean Time to Recover" in HBase's reference guide.
var advisedSettings = map[string]string{
	"hbase.lease.recovery.dfs.timeout":           "23000",
	"dfs.client.socket-timeout":                  "10000",
	"dfs.datanode.socket.write.timeout":          "10000",
	"ipc.client.connect.timeout":                 "3000",
	"ipc.client.connect.max.retries.on.timeouts": "2",
	"dfs.namenode.avoid.read.stale.datanode":     "true",
	"dfs.namenode.avoid.write.stale.datanode":    "true",
	"dfs.namenode.stale.datanode.interval":       "20000",
}

// tunings holds the values of --hdfs. With "short", HDFS gives up on a DataNode before hquorum ends the session.
var tunings = map[string]map[string]string{
	"default": nil,
	"advised": advisedSettings,
	"short": merged(advisedSettings, map[string]string{
		"dfs.heartbeat.interval":               "1",
		"dfs.namenode.stale.datanode.interval": "5000",
		"dfs.client.socket-timeout":            "5000",
	}),
}

func merged(all ...map[string]string) map[string]string {
	sum := map[string]string{}
	for _, m := range all {
		maps.Copy(sum, m)
	}
	return sum
}

// measureVanishing starts four machines with a DataNode each, two of them with a region server, and cuts the power of
// one of those. The master, the NameNode and the quorum run on this machine.
func (b *bench) measureVanishing(ctx context.Context, s setup, name string) (r result, err error) {
	name += "-vanishes"
	if err := peer.EnsureProgram(ctx, progress, "nft", "nftables"); err != nil {
		return r, err
	}
	network, err := lab.New()
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, network.Close()) }()
	machines := make([]*lab.Machine, 4)
	for n := range machines {
		if machines[n], err = network.Add(); err != nil {
			return r, err
		}
	}
	tuning := tunings[b.hdfs]
	hdfs, dataNodes, err := peer.StartHDFSOn(ctx, filepath.Join(b.dir, name+"-hdfs"), network.IP, machines, tuning)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, hdfs.Kill()) }()
	address, stopQuorum, err := s.quorum(ctx, network.IP)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, stopQuorum()) }()
	t := trial{signal: syscall.SIGKILL, delay: rand.N(pingInterval), unplug: func(server string) error {
		n := slices.IndexFunc(machines, func(m *lab.Machine) bool { return strings.HasPrefix(server, m.IP+",") })
		return errors.Join(machines[n].Vanish(), dataNodes[n].Signal(syscall.SIGKILL))
	}}
	t.cluster, err = peer.StartHBase(ctx, peer.HBaseOptions{
		Version:        peer.HBase26,
		Quorum:         address,
		RegionServers:  2,
		Machines:       []*lab.Machine{{IP: network.IP}, machines[0], machines[1]},
		SessionTimeout: b.timeout,
		Dir:            filepath.Join(b.dir, name),
		Progress:       progress,
		Properties: merged(hdfs.HBaseProperties(name), tuning, map[string]string{
			"dfs.replication": "3", "hbase.wal.provider": "asyncfs", // the defaults
		}),
	})
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, t.cluster.KillAll()) }()
	if t.client, err = t.cluster.Driver(ctx); err != nil {
		return r, err
	}
	return t.loseRegionServer(ctx)
}

// pingInterval is the longest time between two pings of ZooKeeper's client with a timeout of 40 s.
const pingInterval = 40 * time.Second / 3

// avoidDNS fetches the jars, and then makes all Java programs resolve names from a file: no name server knows the lab.
func (b *bench) avoidDNS(ctx context.Context) error {
	for _, jars := range []string{"hadoop", "zookeeper", "hbase-" + string(peer.HBase26)} {
		if _, err := peer.Classpath(ctx, jars, progress); err != nil {
			return err
		}
	}
	host, err := os.Hostname()
	file := filepath.Join(b.dir, "hosts")
	return errors.Join(err, os.WriteFile(file, fmt.Appendf(nil, "127.0.0.1 localhost %s\n", host), 0o644),
		os.Setenv("JAVA_TOOL_OPTIONS", "-Djdk.net.hosts.file="+file))
}
