//go:build linux

package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// folder holds the whole cluster: programs, images, logs, and the data of nodes and volumes.
var folder = os.Getenv(folderVariable)

// checkout is the top of the repository.
const checkout = "../../.."

// folderVariable is the environment variable that passes the folder to the process that runs the tests.
const folderVariable = "HQUORUM_TEST_KUBERNETES"

// TestMain runs the tests in a second process, inside the cluster's namespaces. Their processes,
// mounts and networks disappear when it exits.
func TestMain(m *testing.M) {
	if os.Geteuid() != 0 || !suite.Runs(suite.Kubernetes) {
		os.Exit(m.Run()) // each test says why it does not run
	}
	if folder == "" {
		if err := runInNewCluster(); err != nil {
			log.Fatal(err)
		}
		return
	}
	_, err := kubectl("", "apply", "--filename", checkout+"/deploy/kubernetes/rollout.yaml")
	for number := 1; number <= nodes; number++ {
		err = errors.Join(err, startNode(number))
	}
	for number := 1; number <= nodes; number++ {
		err = errors.Join(err, awaitNode(number))
	}
	if err != nil {
		log.Fatal(err)
	}
	os.Exit(m.Run())
}

// runInNewCluster sets up a new cluster, and runs the tests in it.
func runInNewCluster() error {
	var err error
	if folder, err = os.MkdirTemp("", "hquorum-kubernetes-"); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	for _, step := range []func() error{fetchPrograms, buildImages} {
		if err := step(); err != nil {
			return errors.Join(err, os.RemoveAll(folder))
		}
	}
	runtime.LockOSThread() // the child dies with the thread that started it
	tests := exec.Command("unshare", append([]string{"--mount", "--net", "--pid", "--fork", "--kill-child",
		"--mount-proc", "./cluster", folder, self}, os.Args[1:]...)...)
	tests.Env = append(os.Environ(), folderVariable+"="+folder)
	tests.Stdout, tests.Stderr = os.Stdout, os.Stderr
	tests.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := errors.Join(tests.Run(), removeGroups()); err != nil {
		return fmt.Errorf("%w; logs are kept in %s", err, folder)
	}
	return os.RemoveAll(folder)
}

// progress logs progress.
func progress(line string) { log.Print(line) }

// fetchPrograms fetches what the tests run, because the cluster has no route to the outside. Only etcd and the program
// that enforces network policies are compiled.
func fetchPrograms() error {
	ctx := context.Background()
	bin, err := peer.CondaPrograms(ctx, progress,
		"kubernetes-server=1.34.3", "kubernetes-client=1.34.3", "coredns=1.8.4")
	if err != nil {
		return err
	}
	etcd, etcdErr := peer.EtcdTool(ctx, "etcd", progress)
	_, hbaseErr := peer.Classpath(ctx, hbase, progress)
	_, zooKeeperErr := peer.Classpath(ctx, "zookeeper", progress)
	progress("building the program for network policies")
	policies := exec.Command("go", "build", "-gcflags=k8s.io/...=-N -l -dwarf=false", "-ldflags=-s -w",
		"-o", filepath.Join(folder, "policies"), "sigs.k8s.io/kube-network-policies/cmd")
	policies.Dir, policies.Env = "policies", append(os.Environ(), "CGO_ENABLED=0")
	return errors.Join(etcdErr, hbaseErr, zooKeeperErr, run(policies), peer.EnsureContainerd(ctx, progress),
		os.Symlink(bin, filepath.Join(folder, "bin")), os.Symlink(etcd, filepath.Join(folder, "etcd")))
}

// run runs a command. If the command fails, the error includes its output.
func run(command *exec.Cmd) error {
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(command.Args, " "), err, out)
	}
	return nil
}
