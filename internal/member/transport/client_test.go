package transport

import (
	"net"
	"strings"
	"testing"
	"time"

	etcdtransport "go.etcd.io/etcd/client/pkg/v3/transport"

	"github.com/hquorum/hquorum/internal/member/peers"
)

func TestStalledPortIsNotCalledDown(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts, and nobody answers
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	p, err := NewClient(peers.Options{}, etcdtransport.TLSInfo{})
	if err != nil {
		t.Fatal(err)
	}
	p.Timeout = 500 * time.Millisecond
	for _, scheme := range []string{"https://", "http://"} {
		if r := p.Probe(t.Context(), scheme+l.Addr().String()); !strings.Contains(r.Failure, "accepts connections") {
			t.Errorf("a silent port at %s %q; want to hear that it accepts connections", scheme, r.Failure)
		}
	}
}
