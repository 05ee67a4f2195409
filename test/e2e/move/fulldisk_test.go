package move

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestLeaveFullDisk runs `hquorum leave` into a directory whose disk is full, and into one whose disk fills
// up after the trial write. Clients must still be served, and ZooKeeper's old files must stay unchanged.
func TestLeaveFullDisk(t *testing.T) {
	suite.In(t, suite.Move)
	dir := filepath.Join(t.TempDir(), "zookeeper")
	files := filepath.Join(dir, "version-2")
	if err := errors.Join(os.MkdirAll(files, 0o755), os.WriteFile(filepath.Join(files, "snapshot.1"), []byte("former"), 0o644)); err != nil {
		t.Fatal(err)
	}
	disk, err := peer.NewSmallDisk(dir, 16)
	if errors.Is(err, errors.ErrUnsupported) {
		suite.Lacks(t, err)
	}
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, disk.Close)
	m, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{Progress: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, m)
	client := peer.Client(t, m.Addr(), timeout*time.Millisecond)
	for i := range 8 {
		_, err := client.Create(fmt.Sprintf("/large%d", i), make([]byte, maxZnodeSize), 0, zk.WorldACL(zk.PermAll))
		if err != nil {
			t.Fatal(err)
		}
	}
	unchanged := func(before []string) {
		t.Helper()
		if now := names(t, files); !slices.Equal(now, before) {
			t.Errorf("there are %q, and were %q", now, before)
		}
		if text, err := os.ReadFile(filepath.Join(files, "snapshot.1")); err != nil || string(text) != "former" {
			t.Errorf("the former snapshot: %q, %v", text, err)
		}
		poll.Until(t, time.Minute, "clients to be served", func() bool {
			_, err := client.Set("/large0", []byte("served"), -1)
			return err == nil
		})
	}

	if err := disk.Fill(); err != nil {
		t.Fatal(err)
	}
	err = m.Command(t.Context(), "leave", "--data-dir", m.DataDir(), dir)
	if err == nil || !strings.Contains(err.Error(), "clients are served as before") || !strings.Contains(err.Error(), "no space left") {
		t.Errorf("on a full disk: %v", err)
	}
	unchanged([]string{"snapshot.1"})
	if err := disk.Free(); err != nil {
		t.Fatal(err)
	}

	for {
		before := names(t, files)
		output, err := leaveAndFill(t, m, dir, disk)
		if err == nil { // it finished before the disk was full
			run(t, m.Binary(), "stay", "--data-dir", m.DataDir())
			continue
		}
		if !strings.Contains(output, "clients are served again") || !strings.Contains(output, "no space left") {
			t.Errorf("on a disk that fills up: %s", output)
		}
		unchanged(before)
		break
	}
	run(t, m.Binary(), "leave", "--data-dir", m.DataDir(), dir)
}

// leaveAndFill runs `hquorum leave`, fills the disk once the server has disconnected its clients,
// and frees it afterwards.
func leaveAndFill(t *testing.T, m *peer.Hquorum, dir string, disk *peer.SmallDisk) (output string, err error) {
	t.Helper()
	leave := exec.CommandContext(t.Context(), m.Binary(), "leave", "--data-dir", m.DataDir(), dir)
	out, err := leave.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := leave.Start(); err != nil {
		t.Fatal(err)
	}
	var all bytes.Buffer
	for lines := bufio.NewScanner(out); lines.Scan(); {
		fmt.Fprintln(&all, lines.Text())
		if strings.Contains(lines.Text(), "clients are disconnected") {
			_ = leave.Process.Signal(syscall.SIGSTOP) // it may have ended
			if err := disk.Fill(); err != nil {
				t.Fatal(err)
			}
			_ = leave.Process.Signal(syscall.SIGCONT)
		}
	}
	err = leave.Wait()
	if err := disk.Free(); err != nil {
		t.Fatal(err)
	}
	return all.String(), err
}

func names(t *testing.T, dir string) (all []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		all = append(all, e.Name())
	}
	return all
}
