package tls

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestHBase: a stock HBase whose JVMs are told as for a ZooKeeper with TLS works through the TLS port.
func TestHBase(t *testing.T) {
	suite.In(t, suite.Compat)
	p := newPlace(t)
	secure := freePort(t)
	server(t, p.zooCfg(secure, map[string]string{"maxClientCnxns": "0"}))
	t.Setenv("JAVA_TOOL_OPTIONS", strings.Join([]string{
		"-Dzookeeper.client.secure=true", "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
		"-Dzookeeper.ssl.trustStore.location=" + p.caPEM, "-Dzookeeper.ssl.keyStore.location=" + p.client.Write(t, p.dir, "client.pem"),
	}, " "))
	h, err := peer.StartHBase(t.Context(), peer.HBaseOptions{
		Version: peer.HBase26, Quorum: at(secure), Progress: func(line string) { t.Log(line) },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	peer.EndWith(t, h.KillAll)
	driver, err := h.Driver(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := driver.Create(ctx, "t", "f"); err != nil {
		t.Fatal(err)
	}
	if err := driver.Put(ctx, "t", "row", "f:q", "through TLS"); err != nil {
		t.Fatal(err)
	}
	if got, err := driver.GetAnew(ctx, "t", "row", "f:q"); err != nil || got != "through TLS" {
		t.Errorf("%q, %v", got, err)
	}
}
