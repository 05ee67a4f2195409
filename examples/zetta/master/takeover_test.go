package master

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	store "github.com/hquorum/hquorum/examples/zetta/region"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/schema"
)

// stage is a cluster in this process.
type stage struct {
	t      *testing.T
	ctx    context.Context
	dir    string
	quorum *hquorum.Quorum
	rpc    *hbaserpc.Client
	start  int64 // of the last server
}

func raise(t *testing.T) *stage {
	if testing.Short() {
		t.Skip("starts an etcd in this process")
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	q, err := hquorum.Open(ctx, hquorum.Options{Dir: filepath.Join(t.TempDir(), "etcd"), SessionTimeout: 4 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	s := &stage{t: t, ctx: ctx, dir: t.TempDir(), quorum: q, rpc: hbaserpc.NewClient(hbaserpc.Options{User: "tester"})}
	t.Cleanup(func() {
		s.rpc.Close()
		s.check(q.Close())
	})
	return s
}

func (s *stage) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// listen gives a port and a name for it, which differs from all before.
func (s *stage) listen(address string) (net.Listener, payload.ServerName) {
	s.t.Helper()
	l, err := net.Listen("tcp", address)
	s.check(err)
	s.start++
	return l, payload.ServerName{Host: "127.0.0.1", Port: uint16(l.Addr().(*net.TCPAddr).Port), StartCode: s.start}
}

// master starts a master.
func (s *stage) master() (m *Master, stop func()) {
	l, name := s.listen("127.0.0.1:0")
	m = New(Options{Server: name, Quorum: s.quorum, Dir: s.dir})
	served := make(chan error, 1)
	go func() { served <- m.Serve(l) }()
	return m, func() {
		m.Close()
		<-served
	}
}

// server starts a region server; end ends it with its session, as a crash does.
func (s *stage) server(address string) (server *store.Server, name payload.ServerName, end func()) {
	s.t.Helper()
	l, name := s.listen(address)
	server = store.New(store.Options{Name: name, Dir: s.dir})
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	session, err := s.quorum.Session(s.ctx)
	s.check(err)
	me, err := s.quorum.Register(s.ctx, session, liveness.Options{Server: name})
	s.check(err)
	return server, name, func() {
		s.check(server.Close())
		<-served
		session.Close()
		s.check(me.Close(s.ctx))
	}
}

// call calls a master, again while it has not taken over.
func (s *stage) call(m *Master, method string, in, out hbaserpc.Message) error {
	return hbaserpc.Retry(s.ctx, hbaserpc.Retries{Attempts: 1000, Pause: time.Millisecond}, func(int) error {
		_, err := s.rpc.Call(s.ctx, m.o.Server.Address(), hbaserpc.MasterService, method, in, nil, out)
		return err
	})
}

// does calls a master, and waits for the procedure.
func (s *stage) does(m *Master, method string, in hbaserpc.Message) error {
	var p hbaserpc.Procedure
	if err := s.call(m, method, in, &p); err != nil {
		return err
	}
	for {
		var out hbaserpc.GetProcedureResultResponse
		s.check(s.call(m, "getProcedureResult", &p, &out))
		switch {
		case out.State == hbaserpc.ProcedureRunning:
			wait(s.ctx, 10*time.Millisecond)
		case out.State == hbaserpc.ProcedureNotFound || out.Exception != nil:
			s.t.Fatalf("%s: %+v", method, out)
		default:
			return nil
		}
	}
}

func named(name string) payload.TableName {
	return payload.TableName{Namespace: "default", Qualifier: name}
}

func described(name string) hbaserpc.TableSchema {
	return hbaserpc.TableSchema{Table: named(name), Families: []hbaserpc.FamilySchema{{Name: "f"}}}
}

// has says how many regions of a table a server has.
func has(server *store.Server, name string) (n int) {
	for _, g := range server.Regions() {
		if g.Table == named(name) {
			n++
		}
	}
	return n
}

func TestHalfDone(t *testing.T) {
	s := raise(t)
	server, name, end := s.server("127.0.0.1:0")
	defer end()
	first, stop := s.master()
	for _, name := range []string{"stays", "stopping", "starting", "dropping"} {
		s.check(s.does(first, "CreateTable", &hbaserpc.CreateTableRequest{Schema: described(name), SplitKeys: [][]byte{[]byte("m")}}))
		if n := has(server, name); n != 2 {
			t.Errorf("%s has %d regions open", name, n)
		}
	}
	for _, name := range []string{"starting", "dropping"} {
		s.check(s.does(first, "DisableTable", &hbaserpc.TableRequest{Table: named(name)}))
	}
	stop()

	// A master whose clock is an hour fast, and who was wrong.
	stays, err := s.quorum.Locator().Locate(s.ctx, named("stays"), nil)
	s.check(err)
	wrong := &hbaserpc.MutateRequest{Region: hbaserpc.MetaRegion, Mutation: hbaserpc.Mutation{
		Row: stays.Name, Type: hbaserpc.Put, Timestamp: time.Now().Add(time.Hour).UnixMilli(),
		Columns: []hbaserpc.ColumnValues{{Family: []byte("info"), Values: []hbaserpc.QualifierValue{
			cell("server", []byte("nobody:1")), cell("sn", []byte("nobody,1,1")),
		}}},
	}}
	_, err = s.rpc.Call(s.ctx, name.Address(), hbaserpc.ClientService, "Mutate", wrong, nil, &hbaserpc.MutateResponse{})
	s.check(err)

	// A master that changes the schema and dies before it does any more.
	session, err := s.quorum.Session(s.ctx)
	s.check(err)
	candidate, err := s.quorum.Election(session, election.Options{Server: payload.ServerName{Host: "nobody", Port: 1, StartCode: 1}})
	s.check(err)
	term, err := candidate.Campaign(s.ctx)
	s.check(err)
	tables := s.quorum.Schema()
	made, err := divide(described("making"), [][]byte{[]byte("m")}, 5)
	s.check(err)
	_, err = tables.Create(s.ctx, term, schema.Table{Schema: made, State: payload.TableEnabling})
	s.check(err)
	for name, state := range map[string]payload.TableState{"stopping": payload.TableDisabling, "starting": payload.TableEnabling} {
		now, err := tables.Table(s.ctx, named(name))
		s.check(err)
		_, err = tables.SetState(s.ctx, term, named(name), now.Version, state)
		s.check(err)
	}
	now, err := tables.Table(s.ctx, named("dropping"))
	s.check(err)
	s.check(tables.Delete(s.ctx, term, named("dropping"), now.Version))
	candidate.Close()
	session.Close()

	second, stop := s.master()
	defer stop()
	for name, want := range map[string]payload.TableState{
		"stays": payload.TableEnabled, "making": payload.TableEnabled, "starting": payload.TableEnabled, "stopping": payload.TableDisabled,
	} {
		poll.Until(t, time.Minute, name+" is "+want.String(), func() bool {
			var out hbaserpc.GetTableStateResponse
			s.check(s.call(second, "GetTableState", &hbaserpc.TableRequest{Table: named(name)}, &out))
			return out.State == want
		})
		if n := has(server, name); n != map[payload.TableState]int{payload.TableEnabled: 2}[want] {
			t.Errorf("%s has %d regions open", name, n)
		}
	}
	if err := s.call(second, "GetTableState", &hbaserpc.TableRequest{Table: named("dropping")}, &hbaserpc.GetTableStateResponse{}); !hbaserpc.HasClass(err, hbaserpc.TableNotFound) {
		t.Error(err)
	}
	if _, err := s.quorum.Locator().Regions(s.ctx, named("dropping")); !errors.Is(err, locate.ErrNoTable) {
		t.Errorf("hbase:meta: %v", err)
	}
	if left, err := os.ReadDir(filepath.Join(s.dir, "dropping")); err != nil && !errors.Is(err, os.ErrNotExist) || len(left) > 1 {
		t.Errorf("left: %v, %v", left, err) // the descriptor may be
	}
	if at, err := s.quorum.Locator().Fresh(s.ctx, named("stays"), nil); err != nil || at.Server != name {
		t.Errorf("hbase:meta: %+v, %v", at.Region, err)
	}
	regions, err := s.quorum.Locator().Regions(s.ctx, named("making"))
	if err != nil || len(regions) != 2 || regions[1].Err() != nil {
		t.Errorf("hbase:meta: %+v, %v", regions, err)
	}
}

// TestSameAddress: a server that comes back at once at the same address, before the
// master may have seen it go, has no regions; its start code tells.
func TestSameAddress(t *testing.T) {
	s := raise(t)
	address := porttest.Address(t)
	_, _, end := s.server(address)
	m, stop := s.master()
	defer stop()
	s.check(s.does(m, "CreateTable", &hbaserpc.CreateTableRequest{Schema: described("t")}))
	end()
	server, _, end := s.server(address)
	defer end()
	poll.Until(t, time.Minute, "the region is open again", func() bool { return has(server, "t") == 1 })
	poll.Until(t, time.Minute, "hbase:meta says so", func() bool {
		at, err := s.quorum.Locator().Fresh(s.ctx, named("t"), nil)
		return err == nil && at.Server.StartCode == s.start && at.Err() == nil
	})
}

// TestRepeatedCalls: a client repeats what it has no answer to, with the same nonce.
func TestRepeatedCalls(t *testing.T) {
	s := raise(t)
	_, _, end := s.server("127.0.0.1:0")
	defer end()
	create := &hbaserpc.CreateTableRequest{Schema: described("t"), NonceGroup: 1, Nonce: 2}
	disable := &hbaserpc.TableRequest{Table: named("t"), NonceGroup: 1, Nonce: 3}
	first, stop := s.master()
	s.check(s.does(first, "CreateTable", create))
	s.check(s.does(first, "CreateTable", create))
	stop()
	second, stop := s.master()
	s.check(s.does(second, "CreateTable", create))
	if err := s.does(second, "CreateTable", &hbaserpc.CreateTableRequest{Schema: described("t"), NonceGroup: 1, Nonce: 4}); !hbaserpc.HasClass(err, hbaserpc.TableExists) {
		t.Error(err)
	}
	s.check(s.does(second, "DisableTable", disable))
	stop()
	third, stop := s.master()
	defer stop()
	s.check(s.does(third, "DisableTable", disable))
	if err := s.does(third, "DisableTable", &hbaserpc.TableRequest{Table: named("t"), NonceGroup: 1, Nonce: 5}); !hbaserpc.HasClass(err, hbaserpc.TableNotEnabled) {
		t.Error(err)
	}
}
