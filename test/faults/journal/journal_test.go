package journal_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	kills   = 8
	clients = 4
)

func start(t *testing.T) *peer.Hquorum {
	t.Helper()
	s, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{Progress: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, s)
	return s
}

func connect(t *testing.T, s *peer.Hquorum) *zk.Conn {
	t.Helper()
	conn, _, err := zk.Connect([]string{s.Addr()}, 10*time.Second, peer.Silent)
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// write creates znodes until the server dies, and returns the acknowledged ones.
func write(t *testing.T, s *peer.Hquorum, name string, killed <-chan struct{}) (acknowledged []string) {
	conn := connect(t, s)
	defer conn.Close()
	for n := 0; ; n++ {
		path := fmt.Sprintf("/%s-%d", name, n)
		if _, err := conn.Create(path, make([]byte, 1+n%3000), 0, zk.WorldACL(zk.PermAll)); err != nil {
			select {
			case <-killed:
			case <-time.After(time.Second):
				t.Errorf("%s: %v, and the server lives", path, err)
			}
			return acknowledged
		}
		acknowledged = append(acknowledged, path)
	}
}

// TestKilled kills the server at random moments. The next start must have every acknowledged write,
// also if a snapshot was saved in between.
func TestKilled(t *testing.T) {
	suite.In(t, suite.Faults)
	s := start(t)
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	var all []string
	for round := range kills {
		var writing sync.WaitGroup
		var mu sync.Mutex
		killed := make(chan struct{})
		for i := range clients {
			writing.Go(func() {
				acknowledged := write(t, s, fmt.Sprintf("%d-%d", round, i), killed)
				mu.Lock()
				defer mu.Unlock()
				all = append(all, acknowledged...)
			})
		}
		time.Sleep(100*time.Millisecond + time.Duration(random.Int64N(int64(2*time.Second))))
		if err := s.Kill(); err != nil {
			t.Fatal(err)
		}
		close(killed)
		writing.Wait()
		if round%2 == 0 {
			file := filepath.Join(t.TempDir(), "quorum.snap")
			if err := s.Command(t.Context(), "snapshot", "save", "--data-dir", s.DataDir(), file); err != nil {
				t.Error(err)
			}
		}
		if err := s.Restart(); err != nil {
			t.Fatal(err)
		}
		there := children(t, s)
		for _, path := range all {
			if !there[path] {
				t.Fatalf("round %d: %s was acknowledged, and is gone", round, path)
			}
		}
	}
	t.Logf("%d writes were acknowledged", len(all))
	if len(all) < 100*kills {
		t.Error("too few writes to prove anything")
	}
	if !s.Said("the last writes in the journal have reached etcd") {
		t.Error("the journal had nothing that etcd lacked")
	}
}

func children(t *testing.T, s *peer.Hquorum) map[string]bool {
	t.Helper()
	conn := connect(t, s)
	defer conn.Close()
	names, _, err := conn.Children("/")
	if err != nil {
		t.Fatal(err)
	}
	there := map[string]bool{}
	for _, name := range names {
		there["/"+name] = true
	}
	return there
}

// TestEarlierRelease checks that an earlier release opens the data after a clean shutdown. After a
// kill, it must name the release that is needed instead of losing the last writes.
func TestEarlierRelease(t *testing.T) {
	suite.In(t, suite.Faults)
	earlier, err := peer.ReleasedHquorum(t.Context(), "4644aa5", func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	s := start(t)
	current := s.Binary()
	conn := connect(t, s)
	for _, path := range []string{"/a", "/b"} {
		if _, err := conn.Create(path, nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
	}
	conn.Close()
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	s.Replace(earlier)
	if err := s.Restart(); err == nil {
		t.Fatal("it opens data whose last writes it does not have")
	} else if !strings.Contains(err.Error(), "hquorum 1.0.0 or later is needed") {
		t.Errorf("it says %v", err)
	}
	s.Replace(current)
	if err := s.Restart(); err != nil {
		t.Fatal(err)
	}
	if err := s.Terminate(time.Minute); err != nil {
		t.Fatal(err)
	}
	s.Replace(earlier)
	if err := s.Restart(); err != nil {
		t.Fatal(err)
	}
	if there := children(t, s); !there["/a"] || !there["/b"] {
		t.Errorf("the earlier release has %v", there)
	}
}
