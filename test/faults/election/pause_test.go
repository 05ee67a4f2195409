package election

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestPausedJobCannotWrite tries the manual's two cures on a leader that is paused past its term, and then writes.
func TestPausedJobCannotWrite(t *testing.T) {
	suite.In(t, suite.Faults)
	binary := buildJob(t, "./writer")
	t.Run("the fence", func(t *testing.T) {
		etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
		peer.Need(t, err)
		peer.Own(t, etcd)
		writeAfterPause(t, binary, "-etcd", etcd.Endpoint())
	})
	t.Run("the epoch", func(t *testing.T) {
		store := httptest.NewServer(&epochStore{})
		t.Cleanup(store.Close)
		writeAfterPause(t, binary, "-quorum", peer.Serve(t, 3, peer.HquorumOptions{})[0].Addr(), "-store", store.URL)
	})
}

func writeAfterPause(t *testing.T, command ...string) {
	j := jobs{t: t}
	start := func() *peer.Process {
		p, err := peer.Command(t.TempDir(), "writer", nil, command...)
		peer.Need(t, err)
		peer.EndWith(t, p.Kill)
		return p
	}
	old := start()
	j.await(old, "write 1 landed: true")
	next := start()
	peer.Need(t, old.Signal(syscall.SIGSTOP))
	j.await(next, "write 1 landed: true")
	peer.Need(t, old.Signal(syscall.SIGCONT))
	for p, want := range map[*peer.Process]bool{old: false, next: true} {
		peer.Need(t, p.Signal(syscall.SIGUSR1))
		j.await(p, "write 2 landed")
		if !p.Said(fmt.Sprint("write 2 landed: ", want)) {
			t.Errorf("a copy said %q; want that its second write landed: %v", p.LogTail(3), want)
		}
	}
}

// epochStore refuses a write whose epoch is lower than one that it has seen.
type epochStore struct {
	mu      sync.Mutex
	highest int64
}

func (s *epochStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // a broken one counts as epoch 0
	epoch, _ := strconv.ParseInt(string(body), 10, 64)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.highest = max(s.highest, epoch); epoch < s.highest {
		w.WriteHeader(http.StatusConflict)
	}
}
