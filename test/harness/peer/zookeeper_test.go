package peer_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func TestZooKeeperKeepsDataAndAddressOverKill(t *testing.T) {
	suite.In(t, suite.Compat)
	t.Parallel()
	server, err := peer.StartZooKeeper(context.Background(), peer.ZooKeeperOptions{TickTime: 200 * time.Millisecond, Progress: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, server)
	var restarted atomic.Bool
	client := peer.ClientThrough(t, peer.ReconnectDialer(&restarted, time.Second), server.Addr(), 4*time.Second)
	if _, err := client.Create("/kept", []byte("v"), zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	first := server.Pid()
	restarted.Store(true)
	if err := server.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := server.Restart(); err != nil {
		t.Fatal(err)
	}
	if server.Pid() == first {
		t.Error("Restart did not start a new process")
	}
	deadline := time.Now().Add(10 * time.Second)
	for {
		data, _, err := client.Get("/kept")
		if err == nil && string(data) == "v" {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("the ephemeral did not survive kill -9 and restart: %q, %v", data, err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}
