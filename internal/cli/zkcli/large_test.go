package zkcli_test

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/cli/zkcli"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// TestTooLarge checks that the command names the likely cause when a server silently closes the connection after a
// request that is too long.
func TestTooLarge(t *testing.T) {
	server, err := zkserver.New(t.Context(), zkserver.Config{}, memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	err = zkcli.Run(t.Context(), zkcli.Options{
		Client: zkclient.Options{Dial: server.Dial, CallTimeout: 5 * time.Second, Timeout: 10 * time.Second}, Out: t.Output(), Err: t.Output(),
		In: strings.NewReader("create /large " + strings.Repeat("a", 1<<20)),
	})
	if err == nil || !strings.Contains(err.Error(), "1048582 bytes, and servers refuse requests longer than their jute.maxbuffer") {
		t.Error(err)
	}
}
