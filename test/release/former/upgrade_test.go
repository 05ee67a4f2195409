package former_test

import (
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/acked"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// upgradeTime is how long an upgrade may take. On a shared etcd, it waits until build 70f9f03's
// servers have been silent for 90 s.
const upgradeTime = 2 * time.Minute

// TestUpgrade upgrades three servers from build 70f9f03 to this build, one at a time, while
// clients write through all of them. No acknowledged write and no session may be lost.
func TestUpgrade(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	old, current := peer.FirstAndCurrent(t)
	t.Run("an etcd of its own", func(t *testing.T) {
		suite.In(t, suite.Upgrade)
		replace(t, start(t, old, startEtcd(t).Endpoint()), current)
	})
	t.Run("the last one is said to be", func(t *testing.T) {
		etcd := startEtcd(t)
		if took := replace(t, start(t, old, etcd.Endpoint()), current, "--alone"); took > time.Minute {
			t.Errorf("nobody served for %v", took)
		}
		refuses(t, old, etcd)
	})
	t.Run("embedded members", func(t *testing.T) {
		if took := replace(t, start(t, old), current); took > time.Minute {
			t.Errorf("nobody served for %v", took)
		}
	})
}

// TestWayBack checks that build 70f9f03 opens a snapshot of this build. It cannot open this
// build's etcd data directly.
func TestWayBack(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	old, current := peer.FirstAndCurrent(t)
	want, dir, back := expected(t, "format-1"), t.TempDir(), t.TempDir()
	unpack(t, filepath.Join("testdata", "format-1", "data.tar.gz"), filepath.Join(dir, "data"))
	t.Setenv("HQUORUM_BIN", current)
	server := serve(t, dir)
	file := filepath.Join(back, "back.snap")
	run(t, current, "snapshot", "save", "--data-dir", server.DataDir(), file)
	run(t, old, "snapshot", "restore", "--keep-sessions", "--data-dir", filepath.Join(back, "data"), file)
	t.Setenv("HQUORUM_BIN", old)
	compare(t, serve(t, back).Addr(), want)
}

func startEtcd(t *testing.T) *peer.Etcd {
	t.Helper()
	etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{Progress: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, etcd)
	return etcd
}

func run(t *testing.T, command string, args ...string) {
	t.Helper()
	if said, err := exec.CommandContext(t.Context(), command, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", strings.Join(args[:2], " "), err, said)
	}
}

// refuses checks that a server of build 70f9f03 refuses this build's data.
func refuses(t *testing.T, old string, etcd *peer.Etcd) {
	t.Helper()
	said, err := exec.CommandContext(t.Context(), old, "serve", "--listen", peer.FreeAddress(t), "--etcd-endpoints", etcd.Endpoint()).CombinedOutput()
	if err == nil || !strings.Contains(string(said), "unknown version") {
		t.Errorf("%v: %s", err, said)
	}
}

// start starts three servers, on an external etcd if one is given, and otherwise with embedded members.
func start(t *testing.T, binary string, etcd ...string) []*peer.Hquorum {
	t.Helper()
	return peer.Serve(t, 3, peer.HquorumOptions{Binary: binary, Admin: true, EtcdEndpoints: etcd})
}

// replace restarts the servers with this build, one at a time, and passes the arguments last to the
// last one. It returns how long no server was serving.
func replace(t *testing.T, servers []*peer.Hquorum, current string, last ...string) time.Duration {
	t.Helper()
	counters := startCounters(t, servers)
	var began time.Time
	for i, s := range servers {
		if err := s.Terminate(20 * time.Second); err != nil {
			t.Error(err)
		}
		if s.Replace(current); i == 2 {
			s.Replace(current, last...)
			began = time.Now()
		}
		if err := s.Launch(); err != nil {
			t.Fatal(err)
		}
		if i < 2 {
			waits(t, s)
		}
	}
	for _, s := range servers {
		if err := s.Ready(t.Context(), upgradeTime); err != nil {
			t.Fatal(err)
		}
	}
	took := time.Since(began)
	t.Logf("all serve %v after the last one was stopped", took.Round(100*time.Millisecond))
	stopCounters(t, counters, servers[0])
	return took
}

// startCounters starts one client on each of three servers.
func startCounters(t *testing.T, servers []*peer.Hquorum) *acked.Load {
	t.Helper()
	return acked.Count(t, 3, servers[0].Addr(), servers[1].Addr(), servers[2].Addr())
}

// stopCounters checks that the clients still write and have lost no write and no session, and stops them.
func stopCounters(t *testing.T, counters *acked.Load, at *peer.Hquorum) {
	t.Helper()
	counters.Await(300)
	counters.Check(at.Addr())
	for _, w := range counters.Writers {
		if w.Connections() == 1 {
			t.Errorf("%s has kept its connection; want its server to be replaced", w.Root)
		}
	}
}

// waits checks that s says what it is waiting for, both in its log and at /readyz.
func waits(t *testing.T, s *peer.Hquorum) {
	t.Helper()
	const why = "waiting until no server of build 70f9f03 is left"
	peer.Logged(t, s, why)
	answer, err := http.Get("http://" + s.AdminAddr() + "/readyz")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	said, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusServiceUnavailable || !strings.Contains(string(said), why) {
		t.Errorf("%s: %s, %v", answer.Status, said, err)
	}
}
