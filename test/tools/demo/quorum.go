package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// startQuorum starts the demo's own quorum: one server, or three members.
func (d *demo) startQuorum(ctx context.Context) error {
	size, start, options := 1, peer.StartHquorums, peer.HquorumOptions{Binary: d.binary, Admin: true}
	if d.three {
		size, start, options.Secret = 3, peer.StartHquorumCluster, []byte(rand.Text()+rand.Text())
	}
	options.Each = func(i int, own *peer.HquorumOptions) {
		own.Dir = filepath.Join(d.dir, fmt.Sprint("n", i))
		own.Addr, own.AdminAddr = d.ports.addressIfFree(clientPort+i), d.ports.addressIfFree(adminPort+i)
	}
	var err error
	d.servers, err = start(ctx, size, options)
	if err != nil {
		return err
	}
	var addresses []string
	for _, s := range d.servers {
		addresses = append(addresses, s.Addr())
	}
	d.quorum, d.parent = strings.Join(addresses, ","), "/hbase"
	if d.clientPortTaken() {
		d.log("port %d is taken, so the demo uses another one", clientPort)
	}
	d.log("hquorum serves ZooKeeper's protocol on %s, and keeps its data in an embedded etcd", d.quorum)
	d.showDashboard(ctx)
	return nil
}

// clientPortTaken reports whether the demo's own quorum had to use another port, because the usual one was taken.
func (d *demo) clientPortTaken() bool {
	return len(d.servers) > 0 && !d.moves && d.servers[0].Addr() != usualQuorum
}

func dashboard(s *peer.Hquorum) string { return "http://" + s.AdminAddr() + "/" }

// showDashboard prints the dashboard's address, and opens it if this machine has a desktop.
func (d *demo) showDashboard(ctx context.Context) {
	url := dashboard(d.servers[0])
	d.log("its dashboard: %s", url)
	if os.Getenv("DISPLAY") == "" && os.Getenv("WAYLAND_DISPLAY") == "" {
		return
	}
	go exec.CommandContext(ctx, "xdg-open", url).Run() //nolint:errcheck // the user has the address in any case
}

// checkQuorum checks that the quorum given by --quorum responds, and chooses a new parent znode in it.
func (d *demo) checkQuorum() error {
	if _, _, err := net.SplitHostPort(d.quorum); err != nil {
		return fmt.Errorf("--quorum %s: want host:port: %w", d.quorum, err)
	}
	if _, err := peer.FourLetters(d.quorum, "srvr"); err != nil {
		return fmt.Errorf("--quorum %s: nothing answers there: %w", d.quorum, err)
	}
	d.parent = "/hbase-demo-" + strings.ToLower(rand.Text()[:8]) // never the znodes of another cluster
	d.log("using the quorum at %s", d.quorum)
	return nil
}

// removeZnodes deletes the demo's znodes from a quorum that the demo does not own.
func (d *demo) removeZnodes() error {
	client, _, err := zk.Connect([]string{d.quorum}, 10*time.Second, zk.WithLogInfo(false))
	if err != nil {
		return err
	}
	defer client.Close()
	return removeTree(client, d.parent)
}

func removeTree(client *zk.Conn, path string) error {
	children, _, err := client.Children(path)
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return fmt.Errorf("remove %s from the quorum: %w", path, err)
	}
	for _, child := range children {
		if err := removeTree(client, path+"/"+child); err != nil {
			return err
		}
	}
	if err := client.Delete(path, -1); err != nil && !errors.Is(err, zk.ErrNoNode) {
		return fmt.Errorf("remove %s from the quorum: %w", path, err)
	}
	return nil
}

// startZooKeeper starts the ZooKeeper from which HBase will be moved: an ensemble of one.
func (d *demo) startZooKeeper(ctx context.Context) (err error) {
	d.zookeepers, err = peer.StartZooKeeperEnsemble(ctx, 1, peer.ZooKeeperOptions{
		Dir: filepath.Join(d.dir, "zookeeper"), Config: map[string]string{"standaloneEnabled": "false"},
		Progress: d.progress,
	})
	if err != nil {
		return err
	}
	d.quorum, d.parent = d.zookeepers[0].Addr(), "/hbase"
	d.log("a ZooKeeper %s serves on %s", peer.ZooKeeperVersion, d.quorum)
	return nil
}

// move replaces the ZooKeeper with hquorum while HBase runs.
func (d *demo) move(ctx context.Context) error {
	d.log("hquorum join --zk %s: it copies the ZooKeeper, and follows it", d.quorum)
	server, err := peer.StartHquorum(ctx, peer.HquorumOptions{
		Binary: d.binary, Dir: filepath.Join(d.dir, "n0"), Addr: d.quorum, Join: []string{d.quorum},
		Admin: true, AdminAddr: d.ports.addressIfFree(adminPort),
	})
	if err != nil {
		return err
	}
	d.servers = []*peer.Hquorum{server}
	d.showDashboard(ctx)
	d.log("hquorum move, and kill -9 of the ZooKeeper when it says so:")
	logs := filepath.Join(d.zookeepers[0].Dir, "data")
	if err := server.Move(ctx, d.zookeepers, d.progress, "--logs", logs); err != nil {
		return err
	}
	d.log("HBase and its Java client carry on, and none of their processes was restarted")
	return d.putAndGet(ctx, "moved", "Hello after the move")
}
