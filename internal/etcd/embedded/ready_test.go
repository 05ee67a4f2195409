package embedded

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
)

// lossyPeer is a member whose port takes raft's messages one by one, so that it can lose some of them.
type lossyPeer struct {
	config Config
	server atomic.Pointer[Server]
	lose   atomic.Pointer[string] // messages that contain this text are lost
}

func (p *lossyPeer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	s, lose := p.server.Load(), p.lose.Load()
	if err != nil || s == nil || r.Method != http.MethodPost || lose != nil && bytes.Contains(body, []byte(*lose)) {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	s.PeerHandler().ServeHTTP(w, r)
}

func TestRestartIsReadyThoughItsAnnouncementIsLost(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	start := func(p *lossyPeer) {
		s, err := Start(p.config)
		check(err)
		p.server.Store(s)
	}
	peers, members := map[string]*lossyPeer{"first": {}, "second": {}, "third": {}}, types.URLsMap{}
	for name, p := range peers {
		port := httptest.NewServer(p)
		t.Cleanup(port.Close)
		members[name] = types.MustNewURLs([]string{port.URL})
		cluster := &Cluster{Name: name, URLs: members[name], Members: members}
		p.config = Config{Dir: t.TempDir(), UnsafeNoSync: true, Cluster: cluster}
	}
	for _, p := range peers {
		start(p)
		t.Cleanup(func() { check(p.server.Swap(nil).Close()) })
	}
	var follower *lossyPeer
	for _, p := range peers {
		check(p.server.Load().AwaitReady(ctx))
		if !p.server.Load().Leads() {
			follower = p
		}
	}

	check(follower.server.Swap(nil).Close())
	for _, p := range peers {
		if p != follower && p.server.Load().Leads() {
			p.lose.Store(&follower.config.Cluster.Name)
		}
	}
	start(follower)
	check(follower.server.Load().AwaitReady(ctx))
}
