package embedded_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"golang.org/x/sys/unix"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestCrashEndsServerOnly checks that an etcd that can no longer write stops with a reason, and that the process
// keeps running.
func TestCrashEndsServerOnly(t *testing.T) {
	for file, why := range map[string]string{
		"wal/0000000000000000-0000000000000000.wal": "is full: free at least",
		"snap/db": "failed to commit tx",
	} {
		t.Run(filepath.Dir(file), func(t *testing.T) {
			err := crashOnFullDisk(t, file)
			// If /dev/full replaces the file between a write and its sync, the sync fails unlike on a full disk.
			for tries := 1; tries < 3 && strings.Contains(fmt.Sprint(err), syscall.EINVAL.Error()); tries++ {
				err = crashOnFullDisk(t, file)
			}
			if !errors.Is(err, backend.ErrDir) || !strings.Contains(err.Error(), why) {
				t.Errorf("it has stopped because of: %v", err)
			}
		})
	}
}

// crashOnFullDisk starts an etcd, makes its writes to a file fail, and returns why it has stopped.
func crashOnFullDisk(t *testing.T, file string) error {
	t.Helper()
	c := backend.EmbeddedConfig{Dir: t.TempDir(), Log: zerolog.Nop()}
	b, err := backend.Embedded(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	// The database's next transaction must grow the file, which fails differently from a write within the file.
	next := embedded.DatabaseOf(b.KV).BatchTx()
	next.LockOutsideApply()
	next.UnsafePut(schema.Meta, []byte("test"), make([]byte, 1<<20))
	fillDisk(t, filepath.Join(c.Dir, "etcd", "member", file))
	next.Unlock()
	go func() {
		for i, err := 0, error(nil); err == nil; i++ {
			_, err = b.KV.Put(t.Context(), &pb.PutRequest{Key: fmt.Append(nil, i), Value: make([]byte, 1<<16)})
		}
	}()
	<-b.Done()
	reason := b.Err()
	if err := b.Close(); err != nil {
		t.Error(err)
	}
	if again, err := backend.Embedded(t.Context(), c); err == nil {
		again.Close()
	} else if !errors.Is(err, backend.ErrInUse) {
		t.Errorf("opening it again: %v", err)
	}
	return reason
}

// fillDisk makes writes to an open file fail as they would on a full disk.
func fillDisk(t *testing.T, name string) {
	t.Helper()
	full, err := os.OpenFile("/dev/full", os.O_RDWR, 0)
	if err != nil {
		suite.Lacks(t, err)
	}
	defer full.Close()
	descriptors, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		suite.Lacks(t, err)
	}
	for _, d := range descriptors {
		var fd int
		if opened, err := os.Readlink("/proc/self/fd/" + d.Name()); err != nil || opened != name {
			continue
		}
		if _, err := fmt.Sscan(d.Name(), &fd); err != nil {
			t.Fatal(err)
		}
		if err := unix.Dup2(int(full.Fd()), fd); err != nil {
			t.Fatal(err)
		}
		syscall.CloseOnExec(fd)
		return
	}
	t.Fatalf("%s is not open", name)
}
