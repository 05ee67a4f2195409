package hquorum_test

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/etcdtest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/schema"
)

func start(t *testing.T, o hquorum.Options) *hquorum.Quorum {
	t.Helper()
	if len(o.Endpoints) == 0 && o.Backend.Embedded.Dir == "" {
		o.Backend.Embedded = backend.EmbeddedConfig{Dir: t.TempDir(), UnsafeNoSync: true}
	}
	q, err := hquorum.Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := q.Close(); err != nil {
			t.Error(err)
		}
	})
	return q
}

func is(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%v, want %v", err, want)
	}
}

func must[T any](t *testing.T) func(T, error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func name(port uint16) payload.ServerName {
	return payload.ServerName{Host: "localhost", Port: port, StartCode: 1}
}

// campaign takes office in a session of its own.
func campaign(t *testing.T, q *hquorum.Quorum, port uint16) (*quorum.Session, *election.Election, *election.Term) {
	t.Helper()
	s := must[*quorum.Session](t)(q.Session(t.Context()))
	e := must[*election.Election](t)(q.Election(s, election.Options{Server: name(port)}))
	return s, e, must[*election.Term](t)(e.Campaign(t.Context()))
}

func table(qualifier string) schema.Table {
	return schema.Table{Schema: hbaserpc.TableSchema{
		Table: payload.TableName{Namespace: "default", Qualifier: qualifier}, Families: []hbaserpc.FamilySchema{{Name: "f"}},
	}}
}

// TestClose: whoever holds on to something of a closed Quorum is told so, and
// nothing of it is left behind.
func TestClose(t *testing.T) {
	dir := t.TempDir()
	var log journal
	o := hquorum.Options{
		Backend: backend.Options{Embedded: backend.EmbeddedConfig{Dir: dir, UnsafeNoSync: true}}, Listen: "127.0.0.1:0", Log: zerolog.New(&log),
	}
	q := start(t, o)
	ctx := t.Context()
	s, candidate, term := campaign(t, q, 16000)
	server := must[*quorum.Session](t)(q.Session(ctx))
	registration := must[*liveness.Registration](t)(q.Register(ctx, server, liveness.Options{Server: name(16020)}))
	waiting := must[*election.Election](t)(q.Election(must[*quorum.Session](t)(q.Session(ctx)), election.Options{Server: name(16001)}))
	waited := make(chan error, 1)
	go func() {
		_, err := waiting.Campaign(ctx)
		waited <- err
	}()
	must[schema.Table](t)(q.Schema().Create(ctx, term, table("t")))
	if q.Err() != nil || q.Health() != nil {
		t.Errorf("it lives: %v, %v", q.Err(), q.Health())
	}
	address := q.Addr().String()

	if err := errors.Join(q.Close(), q.Close()); err != nil {
		t.Fatal(err)
	}
	<-q.Done()
	is(t, q.Err(), hquorum.ErrClosed)
	if strings.Contains(log.text.String(), "away") {
		t.Errorf("an end in good order is told as an outage: %s", &log.text)
	}
	is(t, term.Reason(), election.ErrResigned)
	// It may have had its turn after the first one had resigned, or not.
	if err := <-waited; err != nil && !errors.Is(err, election.ErrClosed) && !errors.Is(err, election.ErrSession) {
		t.Error(err)
	}
	<-registration.Lost()
	is(t, context.Cause(s.Context()), quorum.ErrClosed)
	_, err := q.Session(ctx)
	is(t, err, hquorum.ErrClosed)
	_, err = q.Election(s, election.Options{Server: name(16000)})
	is(t, err, hquorum.ErrClosed)
	_, err = q.Register(ctx, server, liveness.Options{Server: name(16020)})
	is(t, err, hquorum.ErrClosed)
	_, err = candidate.Campaign(ctx)
	is(t, err, election.ErrClosed)
	_, err = q.Locator().Locate(ctx, payload.TableName{Qualifier: "t"}, nil)
	is(t, err, locate.ErrClosed)

	// The same port and the same directory, at once.
	o.Listen = address
	again := start(t, o)
	_, _, next := campaign(t, again, 16000)
	if next.Epoch() <= term.Epoch() {
		t.Errorf("epoch %d after %d", next.Epoch(), term.Epoch())
	}
	kept := must[schema.Table](t)(again.Schema().Table(ctx, payload.TableName{Qualifier: "t"}))
	must[schema.Table](t)(again.Schema().Modify(ctx, next, kept))
	servers, err := again.Model().RegionServers("/hbase")
	if err == nil && len(servers.Rows) != 0 {
		t.Errorf("left: %+v", servers.Rows)
	}
}

// TestOpenErrors: errors are those of the packages behind, and leave nothing open.
func TestOpenErrors(t *testing.T) {
	ctx := t.Context()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	used := t.TempDir()
	start(t, hquorum.Options{Backend: backend.Options{Embedded: backend.EmbeddedConfig{Dir: used, UnsafeNoSync: true}}})
	free := filepath.Join(t.TempDir(), "data")
	for name, c := range map[string]struct {
		o    hquorum.Options
		want error
	}{
		"nowhere":       {hquorum.Options{}, hquorum.ErrOptions},
		"twice":         {hquorum.Options{Dir: free, Endpoints: []string{"127.0.0.1:1"}}, hquorum.ErrOptions},
		"nobody there":  {hquorum.Options{Endpoints: []string{"127.0.0.1:1"}}, backend.ErrUnreachable},
		"in use":        {hquorum.Options{Dir: used}, backend.ErrInUse},
		"bad prefix":    {hquorum.Options{Dir: free, Prefix: "/hquorum"}, hquorum.ErrOptions},
		"bad parent":    {hquorum.Options{Dir: t.TempDir(), Parent: "/a//b"}, schema.ErrOptions},
		"port is taken": {hquorum.Options{Dir: free, Listen: taken.Addr().String()}, nil},
	} {
		got, err := hquorum.Open(ctx, c.o)
		if got != nil || err == nil || c.want != nil && !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
	if _, err := os.Stat(free); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the data was touched: %v", err)
	}
	over, cancel := context.WithCancel(ctx)
	cancel()
	_, err = hquorum.Open(over, hquorum.Options{Dir: t.TempDir()})
	is(t, err, context.Canceled)
}

// TestSessions: what hangs on a session ends with it.
func TestSessions(t *testing.T) {
	q := start(t, hquorum.Options{SessionTimeout: 7 * time.Second})
	ctx := t.Context()
	s, candidate, term := campaign(t, q, 16000)
	if s.Timeout() != 7*time.Second {
		t.Errorf("a timeout of %v", s.Timeout())
	}
	s.Close()
	<-term.Lost()
	is(t, term.Reason(), election.ErrSession)
	_, err := q.Schema().Create(ctx, term, table("t"))
	is(t, err, schema.ErrFenced)
	_, err = candidate.Campaign(ctx)
	if !errors.Is(err, election.ErrSession) && !errors.Is(err, election.ErrClosed) {
		t.Error(err)
	}
	other := start(t, hquorum.Options{})
	stranger := must[*quorum.Session](t)(other.Session(ctx))
	_, err = q.Election(stranger, election.Options{Server: name(16000)})
	is(t, err, hquorum.ErrSession)
	_, err = q.Register(ctx, stranger, liveness.Options{Server: name(16020)})
	is(t, err, hquorum.ErrSession)
	_, err = q.Election(must[*quorum.Session](t)(q.Session(ctx)), election.Options{})
	is(t, err, election.ErrOptions)
}

// TestMeta: only the master in office says where hbase:meta is.
func TestMeta(t *testing.T) {
	q := start(t, hquorum.Options{Parent: "/h/b"})
	ctx := t.Context()
	at := func(port uint16) payload.MetaRegionServer {
		return payload.MetaRegionServer{Server: name(port), State: payload.RegionOpen}
	}
	_, err := q.Meta()
	is(t, err, hquorum.ErrNoMeta)
	s1, _, first := campaign(t, q, 16000)
	for _, port := range []uint16{1, 2} {
		if err := q.SetMeta(ctx, s1, first, at(port)); err != nil {
			t.Fatal(err)
		}
		if m := must[payload.MetaRegionServer](t)(q.Meta()); m.Server != name(port) || m.State != payload.RegionOpen {
			t.Errorf("%+v", m)
		}
	}
	data, _, err := s1.Get(ctx, "/h/b/meta-region-server")
	if err != nil {
		t.Fatal(err)
	}
	if f := must[payload.Frame](t)(payload.Open(data)); f.Writer != "master:16000" {
		t.Errorf("written by %q", f.Writer)
	}
	if c, err := q.Model().Cluster("/h/b"); err != nil || len(c.ID) != 36 {
		t.Errorf("clients find no id of the cluster: %+v, %v", c, err)
	}
	// Deposed by hand, and does not know it.
	boss := must[*quorum.Session](t)(q.Session(ctx))
	if err := boss.Delete(ctx, "/h/b/master", -1); err != nil {
		t.Fatal(err)
	}
	is(t, q.SetMeta(ctx, s1, first, at(3)), election.ErrDeposed)
	s2, _, second := campaign(t, q, 16001)
	if err := q.SetMeta(ctx, s2, second, at(4)); err != nil {
		t.Fatal(err)
	}
	is(t, q.SetMeta(ctx, s1, first, at(5)), election.ErrDeposed)
	is(t, q.SetMeta(ctx, s1, second, at(5)), election.ErrDeposed) // by another's session
	if m := must[payload.MetaRegionServer](t)(q.Meta()); m.Server != name(4) {
		t.Errorf("%+v", m)
	}
	// Nobody else's znode is in the way for ever.
	var group sync.WaitGroup
	for i := range uint16(8) {
		group.Go(func() {
			if err := q.SetMeta(ctx, s2, second, at(10+i)); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	if err := second.Resign(ctx); err != nil {
		t.Fatal(err)
	}
	is(t, q.SetMeta(ctx, s2, second, at(6)), election.ErrResigned)
	if err := boss.Delete(ctx, "/h/b/meta-region-server", -1); err != nil {
		t.Fatal(err)
	}
	if _, err := boss.Create(ctx, "/h/b/meta-region-server", []byte("\xff\x00"), 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	_, err = q.Meta()
	is(t, err, payload.ErrFrame)
}

// TestKnownAtOnce: look-ups know what this process has just written.
func TestKnownAtOnce(t *testing.T) {
	q := start(t, hquorum.Options{})
	ctx := t.Context()
	master, _, term := campaign(t, q, 16000)
	s := must[*quorum.Session](t)(q.Session(ctx))
	for port := range uint16(50) {
		must[*liveness.Registration](t)(q.Register(ctx, s, liveness.Options{Server: name(port + 1)}))
		if err := q.SetMeta(ctx, master, term, payload.MetaRegionServer{Server: name(port + 1), State: payload.RegionOpen}); err != nil {
			t.Fatal(err)
		}
		at, err := q.Locator().Locate(ctx, locate.MetaTable, nil)
		if err != nil || at.Server != name(port+1) || at.Liveness != locate.Live {
			t.Fatalf("after %d: %+v, %v", port, at, err)
		}
	}
}

// journal keeps what is logged.
type journal struct {
	mu   sync.Mutex
	text strings.Builder
}

func (j *journal) Write(b []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(b)
}

// TestGone: when the etcd is gone, whoever asks is told which one it is, the log says
// so once, and Close ends all the same.
func TestGone(t *testing.T) {
	e := etcdtest.Start(t)
	var log journal
	q := start(t, hquorum.Options{
		Endpoints: []string{e.Endpoint()}, SessionTimeout: 4 * time.Second, Listen: "127.0.0.1:0", Log: zerolog.New(&log).Level(zerolog.WarnLevel),
	})
	ctx := t.Context()
	s, _, term := campaign(t, q, 16000)
	server := must[*quorum.Session](t)(q.Session(ctx))
	must[*liveness.Registration](t)(q.Register(ctx, server, liveness.Options{Server: name(16020)}))
	e.Kill()
	poll.Until(t, time.Minute, "the server to notice", func() bool { return q.Health() != nil })
	_, err := q.Schema().Tables(ctx)
	is(t, err, schema.ErrUnavailable)
	_, err = q.Schema().Create(ctx, term, table("t"))
	is(t, err, schema.ErrUnavailable)
	_, err = q.Locator().Locate(ctx, locate.MetaTable, nil)
	is(t, err, locate.ErrQuorum)
	if _, err := q.Meta(); err == nil {
		t.Error("it knows where hbase:meta is")
	}
	poll.Until(t, time.Minute, "the model to notice", func() bool { return q.Model().Away() != nil })
	first := must[liveness.Event](t)(q.Watch(liveness.WatchOptions{}).Next(ctx))
	if lost, _ := first.(liveness.ViewLost); !strings.Contains(lost.Explanation, e.Endpoint()) {
		t.Errorf("the first event = %v; want a ViewLost that names %s", first, e.Endpoint())
	}
	// A session waits for the quorum, and says what for.
	for _, ask := range []func(context.Context) error{
		func(ctx context.Context) error { _, err := q.Session(ctx); return err },
		func(ctx context.Context) error { _, _, err := s.Get(ctx, "/hbase/master"); return err },
	} {
		waiting, cancel := context.WithTimeout(ctx, 2*time.Second)
		err := ask(waiting)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), e.Endpoint()) {
			t.Errorf("%v does not name %s", err, e.Endpoint())
		}
	}
	<-term.Lost()
	is(t, term.Reason(), election.ErrDoubt)
	if err := q.Close(); err != nil {
		t.Error(err)
	}
	for _, line := range []string{"the quorum is away", "clients are sent away"} {
		if n := strings.Count(log.text.String(), line); n == 0 || n > 3 { // a busy machine may have had another outage
			t.Errorf("%q is logged %d times", line, n)
		}
	}
}

// TestTwo: two programs on one etcd are one cluster. When the master's goes, the
// other takes over at once.
func TestTwo(t *testing.T) {
	e := etcdtest.Start(t)
	ctx := t.Context()
	o := hquorum.Options{Endpoints: []string{e.Endpoint()}, Log: zerolog.Nop()}
	a, b := start(t, o), start(t, o)
	_, _, first := campaign(t, a, 16000)
	one := must[schema.Table](t)(a.Schema().Create(ctx, first, table("t")))
	server := must[*quorum.Session](t)(a.Session(ctx))
	must[*liveness.Registration](t)(a.Register(ctx, server, liveness.Options{Server: name(16020)}))
	others := b.Watch(liveness.WatchOptions{Hold: -1})
	event := must[liveness.Event](t)(others.Next(ctx))
	if online, ok := event.(liveness.Online); !ok || online.Server != name(16020) {
		t.Fatalf("%T: %s", event, event)
	}

	s := must[*quorum.Session](t)(b.Session(ctx))
	candidate := must[*election.Election](t)(b.Election(s, election.Options{Server: name(16001)}))
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
	second := must[*election.Term](t)(candidate.Campaign(ctx))
	event = must[liveness.Event](t)(others.Next(ctx))
	if offline, ok := event.(liveness.Offline); !ok || offline.Server != name(16020) || offline.Cause != hbasemodel.CauseWithdrawn {
		t.Fatalf("%T: %s", event, event)
	}
	_, err := b.Schema().Modify(ctx, first, one)
	is(t, err, schema.ErrFenced)
	must[schema.Table](t)(b.Schema().Modify(ctx, second, one))
	fence := must[[]clientv3.Cmp](t)(second.Fence())
	resp, err := b.Etcd().Txn(ctx).If(fence...).Then(clientv3.OpPut("/app", "x")).Commit()
	if err != nil || !resp.Succeeded {
		t.Errorf("the fence does not hold: %v", err)
	}
}
