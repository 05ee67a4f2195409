package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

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
		own.Addr, own.AdminAddr = addressIfFree(clientPort+i), addressIfFree(adminPort+i)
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
	if d.displaced() {
		d.say("port %d is taken, so the demo uses another one", clientPort)
	}
	d.say("hquorum serves ZooKeeper's protocol on %s, and keeps its data in an embedded etcd", d.quorum)
	d.showDashboard(ctx)
	return nil
}

// displaced reports whether the demo's own quorum would have taken the usual port, if that had been free.
func (d *demo) displaced() bool {
	return len(d.servers) > 0 && !d.moves && d.servers[0].Addr() != usualQuorum
}

func dashboard(s *peer.Hquorum) string { return "http://" + s.AdminAddr() + "/" }

// showDashboard prints the dashboard's address, and opens it if this machine has a desktop.
func (d *demo) showDashboard(ctx context.Context) {
	url := dashboard(d.servers[0])
	d.say("its dashboard: %s", url)
	if os.Getenv("DISPLAY") == "" && os.Getenv("WAYLAND_DISPLAY") == "" {
		return
	}
	go exec.CommandContext(ctx, "xdg-open", url).Run() //nolint:errcheck // the user has the address in any case
}
