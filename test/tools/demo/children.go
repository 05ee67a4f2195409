package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// downtime is how long a process stays dead, so that the user can look at the cluster without it.
const downtime = 20 * time.Second

// child is a process that the user may kill.
type child struct {
	title   string         // such as "master localhost:16000"
	pidFile string         // read by the pid command; named as hquorum's commands name the process
	process **peer.Process // a restart replaces it
}

func (d *demo) children() (all []child) {
	add := func(kind, name string, process **peer.Process) {
		all = append(all, child{kind + " " + name, filepath.Join(d.dir, "pids", name), process})
	}
	for i, s := range d.servers {
		add("hquorum server", fmt.Sprint("n", i), &s.Process)
	}
	kinds := map[peer.Role]string{peer.Master: "master", peer.RegionServer: "region server"}
	for _, s := range d.cluster.Servers {
		add(kinds[s.Role], fmt.Sprint("localhost:", s.Port), &s.Process)
	}
	return all
}

// register writes the child's process id where the command pid finds it.
func (c child) register() error {
	if err := os.MkdirAll(filepath.Dir(c.pidFile), 0o755); err != nil {
		return err
	}
	return os.WriteFile(c.pidFile, []byte(strconv.Itoa((*c.process).Pid())+"\n"), 0o644)
}

// supervise starts a child again after each death, until ctx ends.
func (d *demo) supervise(ctx context.Context, c child) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-(*c.process).Done():
		}
		d.log("%s has died, and starts again in %v", c.title, downtime)
		err := c.restart(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			d.log("%s cannot start again: %v", c.title, err)
			return
		}
		d.log("%s has started again", c.title)
	}
}

func (c child) restart(ctx context.Context) error {
	if err := os.Remove(c.pidFile); err != nil { // the system may give that id to another process
		return err
	}
	if err := timeouts.Sleep(ctx, downtime); err != nil {
		return err
	}
	next, err := (*c.process).Again()
	if err != nil {
		return err
	}
	*c.process = next
	return c.register()
}
