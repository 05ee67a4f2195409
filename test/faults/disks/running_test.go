package disks

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// balance is what the tests of this file write, and then damage.
var balance = tree{"/t/balance": "amount=1000"}

func writeBalance(t *testing.T, s *peer.Hquorum) {
	t.Helper()
	err := withClient(t.Context(), s, func(conn *zk.Conn) error {
		return errors.Join(ensure(conn, "/t", ""), ensure(conn, "/t/balance", balance["/t/balance"]))
	})
	if err != nil {
		t.Fatal(err)
	}
}

// flipBalance waits until the balance is in the database of the etcd that p runs in dir, and flips a bit that turns
// 1000 into 9000.
func flipBalance(t *testing.T, p *peer.Process, dir string) {
	t.Helper()
	path := filepath.Join(dir, "member", "snap", "db")
	holds := func(value string) bool {
		db, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Contains(db, []byte(value))
	}
	poll.Until(t, waitLimit, "the balance in the database", func() bool {
		return holds("amount=1000") || holds("amount=9000")
	})
	if err := p.FlipBits(path, "amount=1000", len("amount="), 8); err != nil {
		t.Fatal(err)
	}
}

func wantBalance(t *testing.T, servers ...*peer.Hquorum) {
	t.Helper()
	for _, s := range servers {
		got, err := readTree(t.Context(), s)
		if err = errors.Join(err, got.lacks(balance)); err != nil {
			t.Errorf("%s: %v\n%s", s.Name, err, s.LogTail(5))
		}
	}
}

// runCheck runs hquorum check, and returns its exit code and output.
func runCheck(s *peer.Hquorum, where ...string) (int, string) {
	if len(where) == 0 {
		where = []string{"--data-dir", s.DataDir()}
	}
	cmd := exec.Command(s.Binary(), append([]string{"check"}, where...)...)
	output, _ := cmd.CombinedOutput() // the exit code reports a failure
	return cmd.ProcessState.ExitCode(), string(output)
}

func wantCheck(t *testing.T, s *peer.Hquorum, code int, text string, where ...string) {
	t.Helper()
	if got, output := runCheck(s, where...); got != code || !strings.Contains(output, text) {
		t.Errorf("hquorum check = %d, %s; want %d and %q", got, output, code, text)
	}
}

// get returns the admin server's response for path, or "" if there is none.
func get(s *peer.Hquorum, path string) string {
	answer, err := (&http.Client{Timeout: 5 * time.Second}).Get("http://" + s.AdminAddr() + path)
	if err != nil {
		return ""
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body) // a partial body is enough
	return string(text)
}

// leader returns the index of the raft leader according to s, or -1.
func leader(s *peer.Hquorum) int {
	output, _ := run(s.Binary(), "member", "status", "--data-dir", s.DataDir()) // no leader after an error
	if found := regexp.MustCompile(`(?m)^leader +n(\d)`).FindStringSubmatch(output); found != nil {
		return int(found[1][0] - '0')
	}
	return -1
}

// After the damage, a single server's memory holds the only good copy. The server must keep serving
// that copy, and must be able to save it.
func TestSingleServerFindsDamage(t *testing.T) {
	suite.In(t, suite.Disks)
	t.Parallel()
	s := startQuorum(t, 1)[0]
	writeBalance(t, s)
	wantCheck(t, s, 0, "has the same tree in memory")
	flipBalance(t, s.Process, filepath.Join(s.DataDir(), "etcd"))
	wantBalance(t, s) // its session is a write, before which etcd may read the balance from its buffer
	poll.Until(t, waitLimit, "the background check to find the damage", func() bool {
		// The flip is repeated, because etcd may just have copied the page.
		flipBalance(t, s.Process, filepath.Join(s.DataDir(), "etcd"))
		return strings.Contains(get(s, "/readyz"), "serving, but the stored data is damaged")
	})
	wantBalance(t, s)
	wantCheck(t, s, 2, "snapshot restore")
	saved := filepath.Join(t.TempDir(), "rescued.snap")
	if _, err := run(s.Binary(), "snapshot", "save", "--data-dir", s.DataDir(), saved); err != nil {
		t.Fatal(err)
	}
	if err := s.Terminate(waitLimit); err != nil {
		t.Fatal(err)
	}
	wantCheck(t, s, 2, "the stored data is damaged")
	if output, err := run(s.Binary(), "snapshot", "save", "--data-dir", s.DataDir(), saved+".bad"); err == nil {
		t.Errorf("a snapshot of the damaged directory was saved: %s; want an error", output)
	}
	if err := os.RemoveAll(s.DataDir()); err != nil {
		t.Fatal(err)
	}
	if _, err := run(s.Binary(), "snapshot", "restore", "--data-dir", s.DataDir(), saved); err != nil {
		t.Fatal(err)
	}
	wantCheck(t, s, 0, "intact")
	each(t, []*peer.Hquorum{s}, (*peer.Hquorum).Launch)
	wantBalance(t, s)
}

// A single server that has not noticed the damage in time must get its tree back through the commands that it prints.
func TestSingleServerRestoresFromItsHistory(t *testing.T) {
	suite.In(t, suite.Disks, suite.Sample)
	for name, damage := range map[string]func(etcd string) error{
		"a flipped bit": func(etcd string) error {
			db, err := os.ReadFile(etcd + "/member/snap/db")
			db = bytes.ReplaceAll(db, []byte("amount=1000"), []byte("amount=9000"))
			return errors.Join(err, os.WriteFile(etcd+"/member/snap/db", db, 0o600))
		},
		"a short database": func(etcd string) error { return os.Truncate(etcd+"/member/snap/db", 9000) },
		"no etcd":          os.RemoveAll,
	} {
		for _, adviser := range []string{"serve", "check"} {
			t.Run(name+"/"+adviser, func(t *testing.T) {
				t.Parallel()
				s := startQuorum(t, 1)[0]
				writeBalance(t, s)
				peer.Need(t, s.Terminate(waitLimit))
				peer.Need(t, damage(filepath.Join(s.DataDir(), "etcd")))
				_, output := runCheck(s)
				if adviser == "serve" {
					if err := s.Restart(); err == nil {
						t.Fatal("the server has started; want a refusal")
					}
					output = s.LogTail(1)
				}
				for _, command := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(output, -1) {
					shell := exec.Command("sh", "-c", strings.Replace(command[1], "hquorum ", s.Binary()+" ", 1))
					shell.Dir = s.Dir
					if out, err := shell.CombinedOutput(); err != nil {
						t.Fatalf("%s: got %v: %s; want the advice to work", command[1], err, out)
					}
				}
				if err := s.Restart(); err != nil {
					t.Fatalf("after the advice %s: %v", output, err)
				}
				wantBalance(t, s)
			})
		}
	}
}

// The leader's database is damaged just before the leader sends it to a member that was down.
func TestDamageDoesNotSpread(t *testing.T) {
	suite.In(t, suite.Disks)
	t.Parallel()
	damaged, away, third := damageLeader(t, startQuorum(t, 3))
	poll.Until(t, waitLimit, "the damaged data to be put aside", func() bool {
		aside, _ := filepath.Glob(filepath.Join(damaged.DataDir(), "damaged-*")) // the pattern is valid
		return len(aside) > 0
	})
	wantBalance(t, away, third, damaged)
	wantCheck(t, away, 0, "intact")
	wantCheck(t, damaged, 0, "intact")
}

// damageLeader flips a bit in the leader's database, and starts a follower that needs a copy of that database.
func damageLeader(t *testing.T, servers []*peer.Hquorum) (damaged, away, third *peer.Hquorum) {
	t.Helper()
	writeBalance(t, servers[0])
	at := -1
	poll.Until(t, waitLimit, "a leader", func() bool { at = leader(servers[0]); return at >= 0 })
	damaged, away, third = servers[at], servers[(at+1)%3], servers[(at+2)%3]
	each(t, []*peer.Hquorum{away}, (*peer.Hquorum).Kill)
	err := withClient(t.Context(), damaged, func(conn *zk.Conn) (err error) {
		for i := 0; i < 2200 && err == nil; i++ { // more entries than raft's log keeps
			_, err = conn.Set("/t", fmt.Append(nil, i), -1)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if leader(third) == (at+2)%3 { // a leader hands over if a busy machine makes its disk slow
		damaged, third = third, damaged
	}
	flipBalance(t, damaged.Process, filepath.Join(damaged.DataDir(), "etcd"))
	each(t, []*peer.Hquorum{away}, (*peer.Hquorum).Launch)
	return damaged, away, third
}

// A server must avoid a damaged member of an external etcd, and must refuse to start if there is no other member.
func TestDamagedMemberOfExternalEtcd(t *testing.T) {
	suite.In(t, suite.Disks)
	t.Parallel()
	peer.OnEachExternal(t, damageExternal)
}

func damageExternal(t *testing.T, members []*peer.Etcd, endpoints []string) {
	servers := peer.Serve(t, 3, peer.HquorumOptions{EtcdEndpoints: endpoints, Admin: true})
	writeBalance(t, servers[0])
	all := []string{"--etcd-endpoints", strings.Join(endpoints, ",")}
	wantCheck(t, servers[0], 0, "intact", all...)
	poll.Until(t, waitLimit, "hquorum check to name the member", func() bool {
		if code, output := runCheck(servers[0], all...); code == 2 && strings.Contains(output, endpoints[0]) {
			return true
		}
		flipBalance(t, members[0].Process, members[0].DataDir())
		return false
	})
	each(t, servers, (*peer.Hquorum).Launch)
	wantBalance(t, servers...)
	poll.Until(t, waitLimit, "/readyz to name the member", func() bool {
		return strings.Contains(get(servers[0], "/readyz"), "serving, but etcd member "+endpoints[0])
	})
	output, err := run(servers[0].Binary(), "serve", "--listen", peer.FreeAddress(t), "--etcd-endpoints", endpoints[0],
		"--data-dir", t.TempDir())
	if err == nil || !strings.Contains(err.Error(), "No endpoint has an intact copy") {
		t.Errorf("serve on the damaged member alone = %s, %v; want a refusal", output, err)
	}
}

// slowLeader starts three members, and delays each of the leader's flushes.
func slowLeader(t *testing.T, delay time.Duration) (slow, other *peer.Hquorum, at int) {
	t.Helper()
	var disks []*lab.Disk
	options := peer.HquorumOptions{Admin: true}
	for range 3 {
		disk, err := lab.NewDisk(filepath.Join(t.TempDir(), "disk"), false)
		peer.Need(t, err)
		peer.EndWith(t, disk.Close)
		disks = append(disks, disk)
		options.Places = append(options.Places, peer.Place{IP: "127.0.0.1", Enter: disk.Enter})
	}
	servers := startWith(t, 3, options)
	writeBalance(t, servers[0])
	poll.Until(t, waitLimit, "a leader", func() bool { at = leader(servers[0]); return at >= 0 })
	disks[at].Slow(delay, delay)
	return servers[at], servers[(at+1)%3], at
}

func TestSlowLeaderHandsOver(t *testing.T) {
	suite.In(t, suite.Disks, suite.Sample)
	t.Parallel()
	slow, other, at := slowLeader(t, 600*time.Millisecond)
	named := "the disk of " + slow.DataDir() + " is slow"
	peer.Logged(t, slow, named)
	poll.Until(t, waitLimit, "another member to lead", func() bool {
		now := leader(other)
		return now >= 0 && now != at
	})
	if output := get(slow, "/readyz"); !strings.Contains(output, named) {
		t.Errorf("/readyz = %q; want %q", output, named)
	}
	want := fmt.Sprintf("hquorum_disk_trouble{dir=%q} 1", slow.DataDir())
	if !strings.Contains(get(slow, "/metrics"), want) {
		t.Errorf("/metrics lacks %s", want)
	}
}

func TestHungMemberStopsServing(t *testing.T) {
	suite.In(t, suite.Disks)
	t.Parallel()
	hung, other, _ := slowLeader(t, 2*waitLimit)
	writeBalance(t, other) // opening a session is a write
	poll.Until(t, waitLimit, "/readyz to say that it does not serve, and to name the disk", func() bool {
		output := get(hung, "/readyz")
		return strings.Contains(output, "not serving: ") && strings.Contains(output, hung.DataDir()+" hangs")
	})
	wantBalance(t, other)
}
