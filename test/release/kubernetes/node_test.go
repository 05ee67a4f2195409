//go:build linux

package kubernetes

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// nodes is the number of nodes: one for each member, and a spare.
const nodes = 4

// group returns the control group that holds all containers.
func group() string { return "hquorum-" + filepath.Base(folder) }

// groupDir returns the directory of that group for a controller. In version 2 of cgroups, all controllers share one.
func groupDir(controller string) string {
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		controller = ""
	}
	return filepath.Join("/sys/fs/cgroup", controller, group())
}

// machines holds the running nodes, by number.
var machines = map[int]*exec.Cmd{}

func startNode(number int) error {
	node := exec.Command("./node", strconv.Itoa(number), folder, group())
	log, err := os.Create(filepath.Join(folder, "node-"+strconv.Itoa(number)+".log"))
	if err != nil {
		return err
	}
	node.Stdout, node.Stderr = log, log
	machines[number] = node
	return node.Start()
}

// awaitNode waits until pods can run on a node.
func awaitNode(number int) error {
	name := "node/node-" + strconv.Itoa(number)
	_, err := kubectl("", "wait", name, "--for=create", "--timeout=5m")
	if err == nil {
		_, err = kubectl("", "wait", name, "--for=condition=Ready", "--timeout=5m")
	}
	return err
}

// crashNode kills everything on a node, as a power cut does.
func crashNode(number int) error {
	node := machines[number]
	if err := node.Process.Kill(); err != nil {
		return err
	}
	var killed *exec.ExitError
	if err := node.Wait(); !errors.As(err, &killed) {
		return err
	}
	return nil
}

// signal sends a signal to a member's process.
func (q *quorum) signal(member string, signal syscall.Signal) {
	q.Helper()
	id := strings.TrimPrefix(q.podField(member, ".status.containerStatuses[0].containerID"), "containerd://")
	lists, err := filepath.Glob(groupDir("pids") + "/*/kubepods/*/*/" + id + "/cgroup.procs")
	if err != nil || len(lists) != 1 {
		q.Fatalf("%s is %s, whose processes are in %v, %v", member, id, lists, err)
	}
	list, err := os.ReadFile(lists[0])
	if err != nil {
		q.Fatal(err)
	}
	process, err := strconv.Atoi(strings.TrimSpace(string(list)))
	if err != nil {
		q.Fatal(err)
	}
	if err := syscall.Kill(process, signal); err != nil {
		q.Fatal(err)
	}
}

// removeGroups removes the containers' control groups. Their last processes may still be exiting.
func removeGroups() error {
	tops, err := filepath.Glob(groupDir("*"))
	if err != nil {
		return err
	}
	for _, top := range tops {
		var groups []string
		err := filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() {
				groups = append(groups, path)
			}
			return err
		})
		if err != nil {
			return err
		}
		slices.Reverse(groups)
		for _, path := range groups {
			for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(50 * time.Millisecond) {
				if err = os.Remove(path); !errors.Is(err, syscall.EBUSY) || time.Now().After(deadline) {
					break
				}
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
