package persistence

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/hquorum/hquorum/internal/zk/datatree"
)

func usedDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Mkdir(versionOf(dir), 0o700); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestOnlyAWriterOfTheLogRuns(t *testing.T) {
	for mode, want := range map[int]error{os.O_WRONLY: ErrRunning, os.O_RDONLY: nil} {
		dir, logs := usedDir(t), usedDir(t)
		log, err := os.OpenFile(filepath.Join(versionOf(logs), "log.1"), mode|os.O_CREATE, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		if err := checkStopped(versionDirs(dir, logs)); !errors.Is(err, want) {
			t.Errorf("a log that is open with mode %d: got %v; want %v", mode, err, want)
		}
		if err := errors.Join(checkStopped(versionDirs(dir, "")), log.Close(),
			checkStopped(versionDirs(dir, logs))); err != nil {
			t.Errorf("another directory, and a closed log: got %v; want no error", err)
		}
	}
}

// A shell stands in for a ZooKeeper that has not written yet.
func TestIdleZooKeeperRuns(t *testing.T) {
	for _, args := range [][]string{
		{"org.apache.zookeeper.server.quorum.QuorumPeerMain", "zoo.cfg"},
		{"org.apache.zookeeper.server.ZooKeeperServerMain", "2181", ".", "2000"},
	} {
		dir := usedDir(t)
		server := exec.CommandContext(t.Context(), "sh", append([]string{"-c", "echo; read line"}, args...)...)
		server.Dir = dir
		in, _ := server.StdinPipe() // they fail only after Start
		out, _ := server.StdoutPipe()
		err := os.WriteFile(filepath.Join(dir, "zoo.cfg"), []byte("dataDir = "+dir+" \n"), 0o600)
		if err = errors.Join(err, server.Start()); err == nil {
			_, err = out.Read(make([]byte, 1))
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, write := range []func(string, string, *datatree.Tree) error{Try, Write} {
			if err := write(dir, "", &datatree.Tree{}); !errors.Is(err, ErrRunning) {
				t.Errorf("%s: got %v; want ErrRunning", args, err)
			}
		}
		other := checkStopped(versionDirs(usedDir(t), ""))
		_, _ = in.Close(), server.Wait() // it fails at the end of its input
		if err := errors.Join(other, checkStopped(versionDirs(dir, ""))); err != nil {
			t.Errorf("%s, another directory, and after the stop: got %v; want no error", args, err)
		}
	}
}
