package past

import (
	"math/rand/v2"
	"net"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestOwnMoments is TestMoments for hquorum's own history, across restarts.
func TestOwnMoments(t *testing.T) {
	suite.In(t, suite.Views, suite.Sample)
	dir, store := t.TempDir(), memstore.New()
	rnd := rand.New(rand.NewPCG(1, 2))
	var moments []seen
	for life := range 3 {
		server, err := zkserver.New(t.Context(), zkserver.Config{History: zkserver.History{Dir: dir, Size: 400_000}}, store)
		if err != nil {
			t.Fatal(err)
		}
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = server.Serve(listener) }() // ends with the server
		client := peer.Client(t, listener.Addr().String(), 10*time.Second)
		if life == 0 {
			sourcetest.Create(t, client, "/mark", root, root+"/rs")
		}
		for i := range 20 {
			if err := sourcetest.Churn(client, rnd, root, 100); err != nil {
				t.Fatal(err)
			}
			moments = append(moments, look(t, client, i%2 == 0))
		}
		client.Close()
		if err := server.Close(); err != nil {
			t.Fatal(err)
		}
	}
	for _, m := range moments {
		same(t, dir, m)
	}
}
