package main

import (
	"context"
	"errors"
	"flag"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/etcdtest"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/mem"
	"github.com/hquorum/hquorum/shim/znode"
)

// TestQuorum is two region servers and an operator at a server with a port.
func TestQuorum(t *testing.T) {
	noted := func(p znode.Path) bool { return p.Parent() == "/hbase/rs" }
	server, err := shim.New(t.Context(), shim.Config{Noted: noted}, mem.New())
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	contest(t, options{quorum: listener.Addr().String()}, "exited")
	if err := server.Close(); err != nil {
		t.Error(err)
	}
	<-served
}

// TestEtcd is the same with an etcd and no port.
func TestEtcd(t *testing.T) { contest(t, options{etcd: etcdtest.Start(t).Endpoint()}, "exited") }

var zookeeper = flag.String("zookeeper", "", "host:port of the ZooKeeper for TestZooKeeper")

// TestZooKeeper is the same with a ZooKeeper.
func TestZooKeeper(t *testing.T) {
	if *zookeeper == "" {
		t.Skip("needs -zookeeper, which test/compat/libraries provides")
	}
	contest(t, options{quorum: *zookeeper}, "cause unknown")
}

func contest(t *testing.T, o options, wantCause string) {
	o.prefix, o.parent, o.port, o.timeout = "/hquorum/", "/hbase", 16020, 10*time.Second
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	a := start(ctx, o, "a")
	path, _ := strings.CutPrefix(a.await(t, "registered "), "registered ")
	name := strings.TrimPrefix(path, "/hbase/rs/")
	a.await(t, name)

	b := start(ctx, o, "b")
	a.await(t, "b,16020,")
	b.await(t, "registered ")
	b.stop()
	if err := <-b.ended; err != nil {
		t.Error(err)
	}
	if line := a.await(t, "b,16020,"); !strings.Contains(line, "went offline: "+wantCause) {
		t.Error(line)
	}

	place, err := locate(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	operator, err := quorum.Connect(ctx, place.quorum)
	if err != nil {
		t.Fatal(err)
	}
	if err := operator.Delete(ctx, path, -1); err != nil {
		t.Error(err)
	}
	a.await(t, "lost: ")
	if err := <-a.ended; !errors.Is(err, errLost) {
		t.Error(err)
	}
	operator.Close()
	if err := place.close(); err != nil {
		t.Error(err)
	}
}

// process is a run of the program.
type process struct {
	stop  context.CancelFunc
	lines chan string // closed when it has ended
	ended chan error
}

func start(ctx context.Context, o options, host string) *process {
	p := &process{lines: make(chan string, 100), ended: make(chan error, 1)}
	o.host = host
	ctx, p.stop = context.WithCancel(ctx)
	go func() {
		p.ended <- run(ctx, o, writer(p.lines))
		close(p.lines)
	}()
	return p
}

// await waits for a line that begins so.
func (p *process) await(t *testing.T, beginning string) string {
	t.Helper()
	for line := range p.lines {
		if strings.HasPrefix(line, beginning) {
			return line
		}
	}
	t.Fatalf("ended before it said %q: %v", beginning, <-p.ended)
	return ""
}

// writer takes whole lines.
type writer chan string

var _ io.Writer = writer(nil)

func (w writer) Write(b []byte) (int, error) {
	w <- strings.TrimSpace(string(b))
	return len(b), nil
}
