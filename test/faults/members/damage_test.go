package members

import (
	"bytes"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestDamagedMemberReplacesItself flips a bit under a running member, which has no supervisor.
func TestDamagedMemberReplacesItself(t *testing.T) {
	members := start(t, 3, peer.HquorumOptions{})
	leader, followers := leaderOf(t, members)
	victim, want := followers[0], []byte("a value that is easy to find")
	_, err := peer.Client(t, leader.Addr(), 10*time.Second).Create("/precious", want, 0, zk.WorldACL(zk.PermAll))
	check(t, err)

	database := filepath.Join(victim.DataDir(), "etcd", "member", "snap", "db")
	await(t, "the member finds the damage", func() bool {
		flip(t, victim, database, want)
		_ = victim.Command(t.Context(), "check", "--data-dir", victim.DataDir()) // the log reports the result
		return victim.Said("damaged")
	})
	counter := count(t, leader)
	await(t, "the member replaces itself", func() bool { return victim.Said("keeps its old data in") })
	check(t, victim.Ready(t.Context(), time.Minute))
	leaderOf(t, members)
	counter.Pause()
	if got, _, err := peer.Client(t, victim.Addr(), 10*time.Second).Get("/precious"); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the member serves %q, %v; want %q", got, err, want)
	}
	if aside, _ := filepath.Glob(filepath.Join(victim.DataDir(), "damaged-*", "member")); len(aside) != 1 {
		t.Errorf("it has kept %v, want its old directory", aside)
	}
}

// flip flips a bit in each copy of value in a file. It pauses the file's owner, which could otherwise reuse a page.
func flip(t *testing.T, owner *peer.Hquorum, path string, value []byte) {
	t.Helper()
	check(t, owner.Signal(syscall.SIGSTOP))
	defer func() { check(t, owner.Signal(syscall.SIGCONT)) }()
	content, err := os.ReadFile(path)
	check(t, err)
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	check(t, err)
	defer file.Close()
	for at := bytes.Index(content, value); at >= 0; at = bytes.Index(content, value) {
		content[at] ^= 1
		_, err := file.WriteAt(content[at:at+1], int64(at))
		check(t, err)
	}
}
