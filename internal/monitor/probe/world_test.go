package probe

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// world is an HBase and its quorum in memory, for a test in a synctest bubble. No packet leaves the process.
type world struct {
	t       *testing.T
	quorum  *sourcetest.Quorum
	monitor Monitor // of the first member
	models  []*hbasemodel.Model
	accepts chan net.Conn
	ended   chan struct{}
	master  payload.ServerName
	servers []payload.ServerName
	maySkip string // a rule that cannot have evidence in this test
	// uncounted means that the members started from now on may not read /jmx.
	uncounted bool

	sync.Mutex
	addresses map[string]netip.Addr // by host name
	origins   map[hbasemodel.SessionID]netip.Addr
	refusing  map[string]bool  // by host name, as the next two
	answers   map[string]error // instead of the answer, by host name, or by host name and method
	dials     map[string]int
	visits    map[string][]time.Time
	hanging   int
	status    hbaserpc.ClusterStatus
	regions   []fakehbase.Region
	states    map[string]payload.TableState
	denied    string // a region that no server has
	damaged   string // a region whose scans fail
	pool      string // the name of the handlers that work on writes
	work      pb.GetProceduresResponse
	load      func() *pb.ClusterWork_Load // of rs1, if it is not idle
	readPoint func() uint64               // nil denies it
	failing   bool                        // writes store no cells
	hidden    bool                        // scans see no cells
	shortRows bool                        // hbase:meta leaves out some of the named columns
	denials   int
	hooks     hooks
	quotas    []*pb.SpaceQuotas_Table
	counters  map[string]func() int                           // of rs1
	webAnswer string                                          // instead of the counters; the connection then stays open
	replies   map[string]func(hbaserpc.Flag) hbaserpc.Message // by method
	notes     map[string]map[string][]byte                    // by member and topic
}

// errHang makes a server hold a call until the test sets another answer.
var errHang = errors.New("hang")

func exception(class hbaserpc.Class) error { return &hbaserpc.RemoteError{Class: class} }

// newWorld returns a healthy cluster that has just started, with the given number of models of it.
func newWorld(t *testing.T, version string, servers, members int) *world {
	w := &world{
		t: t, quorum: sourcetest.NewQuorum(time.Now), accepts: make(chan net.Conn), ended: make(chan struct{}),
		addresses: map[string]netip.Addr{}, origins: map[hbasemodel.SessionID]netip.Addr{}, refusing: map[string]bool{},
		answers: map[string]error{}, dials: map[string]int{}, visits: map[string][]time.Time{},
		notes: map[string]map[string][]byte{}, replies: map[string]func(hbaserpc.Flag) hbaserpc.Message{},
		counters: map[string]func() int{},
	}
	w.quorum.Write("/hbase/hbaseid", payload.ClusterID{ID: "a"}, 0)
	w.quorum.Write("/hbase/running", payload.NewClusterUp(time.Now()), 0)
	w.master = w.name("m")
	w.quorum.Write("/hbase/master", payload.Master{Server: w.master}, w.session())
	for i := range servers {
		s := w.name(fmt.Sprint("rs", i))
		info := payload.RegionServerInfo{InfoPort: 2, Version: &payload.VersionInfo{Version: version}}
		w.quorum.Put("/hbase/rs/"+s.String(), payload.Encode("regionserver:1", info), w.session())
		w.servers = append(w.servers, s)
	}
	w.quorum.Write("/hbase/meta-region-server",
		payload.MetaRegionServer{Server: w.servers[0], State: payload.RegionOpen}, 0)
	w.status = hbaserpc.ClusterStatus{Version: version, Servers: w.servers}
	for range members - 1 {
		w.models = append(w.models, hbasemodel.New(hbasemodel.Options{}))
	}
	w.quorum.Refuse(hbasemodel.ErrNotTold, sourcetest.AskSessions) // the servers here send no heartbeats
	w.monitor = NewMonitor(sharedQuorum{w.quorum, w.models})
	w.models = append([]*hbasemodel.Model{w.monitor.Model()}, w.models...)
	go func() { _ = w.monitor.Run(t.Context()) }() // until the test ends
	synctest.Wait()
	w.serve()
	return w
}

// name returns a new server, which connects to the quorum from the address of its name.
func (w *world) name(host string) payload.ServerName {
	n := len(w.addresses) + 1
	w.addresses[host] = netip.AddrFrom4([4]byte{198, 18, byte(n >> 8), byte(n)})
	w.origins[hbasemodel.SessionID(n)] = w.addresses[host]
	return payload.ServerName{Host: host, Port: 1, StartCode: time.Now().UnixMilli()}
}

// session returns the session of the newest server.
func (w *world) session() hbasemodel.SessionID { return hbasemodel.SessionID(len(w.addresses)) }

func (w *world) set(change func()) {
	w.Lock()
	defer w.Unlock()
	change()
}

func (w *world) serve() {
	s := hbaserpc.NewServer(hbaserpc.ServerOptions{MaxConnections: 10_000})
	answer := func(method string, reply func() hbaserpc.Message) {
		service := hbaserpc.MasterService
		switch method {
		case "Mutate":
			service = hbaserpc.ClientService
		case "GetSpaceQuotaSnapshots":
			service = hbaserpc.AdminService
		}
		hbaserpc.Handle(s, service, method,
			func(_ context.Context, c *hbaserpc.Call, _ *hbaserpc.Empty) (hbaserpc.Message, []hbaserpc.Cell, error) {
				return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) { return reply(), nil })
			})
	}
	answer("Mutate", func() hbaserpc.Message { return &hbaserpc.Empty{} })
	w.serveHooks(s)
	answer("IsMasterRunning", func() hbaserpc.Message { return &hbaserpc.Empty{} })
	answer("GetSpaceQuotaSnapshots", func() hbaserpc.Message {
		return protoMessage{&pb.SpaceQuotas{Snapshots: w.quotas}}
	})
	answer("GetProcedures", func() hbaserpc.Message {
		return protoMessage{&pb.GetProceduresResponse{Procedure: w.work.Procedure}}
	})
	hbaserpc.Handle(s, hbaserpc.ClientService, "Multi", w.multi)
	hbaserpc.Handle(s, hbaserpc.MasterService, "GetClusterStatus", w.clusterStatus)
	answer("getProcedureResult", func() hbaserpc.Message { return &hbaserpc.GetProcedureResultResponse{} })
	answer("ListNamespaceDescriptors", func() hbaserpc.Message {
		return &hbaserpc.ListNamespaceDescriptorsResponse{Namespaces: []hbaserpc.Namespace{{Name: "default"}}}
	})
	for _, method := range []string{
		"GetTableNames", "GetTableState", "IsBalancerEnabled", "IsMasterInMaintenanceMode", "ListReplicationPeers",
		"IsRpcThrottleEnabled",
	} {
		answer(method, func() hbaserpc.Message { return w.reply(method, hbaserpc.Flag{}) })
	}
	hbaserpc.Handle(s, hbaserpc.MasterService, "ListTableNamesByState",
		func(_ context.Context, c *hbaserpc.Call, in *hbaserpc.Flag) (hbaserpc.Message, []hbaserpc.Cell, error) {
			return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) { return w.reply(c.Method, *in), nil })
		})
	hbaserpc.Handle(s, hbaserpc.ClientService, "Scan",
		func(_ context.Context, c *hbaserpc.Call, in *hbaserpc.ScanRequest) (hbaserpc.Message, []hbaserpc.Cell, error) {
			if in.Scan.TimeRange != nil && in.Scan.Filter == nil && w.deniesReadPoint() {
				return nil, nil, exception(hbaserpc.AccessDenied)
			}
			w.set(func() { w.pass(in.Region) })
			if in.Scan.TimeRange == nil && len(in.Scan.Columns) == 0 {
				key := "read " + in.Region.EncodedName()
				w.set(func() { w.visits[key] = append(w.visits[key], time.Now()) })
			}
			if w.isDamaged(in.Region) {
				return nil, nil, errLostBlock
			}
			return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) { return w.scan(in.Scan) })
		})
	go func() { _ = s.Serve(w) }() // until it is closed
	w.t.Cleanup(s.Close)
}

func (w *world) reply(method string, in hbaserpc.Flag) hbaserpc.Message {
	switch reply := w.replies[method]; {
	case reply != nil:
		return reply(in)
	case method == "IsBalancerEnabled":
		return &hbaserpc.Flag{On: true}
	case method == "IsMasterInMaintenanceMode":
		return &hbaserpc.Flag{}
	}
	return &hbaserpc.Empty{}
}

func (w *world) multi(
	_ context.Context, c *hbaserpc.Call, in *hbaserpc.MultiRequest,
) (hbaserpc.Message, []hbaserpc.Cell, error) {
	if key := c.Remote.String() + " visit"; len(in.Regions) == 0 {
		w.set(func() { w.visits[key] = append(w.visits[key], time.Now()) })
	}
	return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) {
		out := &hbaserpc.MultiResponse{Regions: make([]hbaserpc.RegionActionResult, len(in.Regions))}
		for i, r := range in.Regions {
			if r.Region.Encoded || r.Region.EncodedName() == w.denied {
				out.Regions[i].Exception = &hbaserpc.NamedBytes{Name: string(hbaserpc.NotServingRegion)}
			}
		}
		return out, nil
	})
}

func (w *world) clusterStatus(
	_ context.Context, c *hbaserpc.Call, in *hbaserpc.GetClusterStatusRequest,
) (hbaserpc.Message, []hbaserpc.Cell, error) {
	return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) {
		status := &pb.ClusterWork_Status{}
		switch {
		case in.Options[0] == statusRegionCounts:
			status.TableRegionStatesCount = w.regionCounts()
		case in.Options[0] == hbaserpc.StatusTasks,
			in.Options[0] == hbaserpc.StatusLiveServers && !isAtLeast(w.status.Version, 2, 5):
			status.LiveServers = w.reports()
		default:
			out := &masterStatus{GetClusterStatusResponse: hbaserpc.GetClusterStatusResponse{Status: w.status}}
			out.loaded.ClusterStatus = &pb.MasterCoprocessors_Status{MasterCoprocessors: named(w.hooks.master)}
			return sentStatus{out}, nil
		}
		return protoMessage{&pb.ClusterWork{ClusterStatus: status}}, nil
	})
}

// reports returns what the region servers have reported to the master.
func (w *world) reports() []*pb.ClusterWork_Server {
	all := fakehbase.Reports(w.servers[0], w.regions)
	for _, report := range all {
		load := report.ServerLoad
		if w.load != nil && serverName(report.Server) == w.servers[1] {
			load.Tasks = nil
			proto.Merge(load, w.load())
		}
		load.Coprocessors = named(w.hooks.loaded(load.RegionLoads))
	}
	return all
}

func (w *world) isDamaged(region *hbaserpc.RegionSpecifier) bool {
	w.Lock()
	defer w.Unlock()
	return w.damaged != "" && region.EncodedName() == w.damaged
}

func (w *world) deniesReadPoint() (denies bool) {
	w.set(func() {
		if denies = w.readPoint == nil; denies {
			w.denials++
		}
	})
	return denies
}

func (w *world) scan(scan *hbaserpc.Scan) (hbaserpc.Message, []hbaserpc.Cell) {
	out, all := &hbaserpc.ScanResponse{MoreResults: new(bool)}, []hbaserpc.Cell{}
	add := func(cells ...hbaserpc.Cell) {
		out.CellsPerResult, all = append(out.CellsPerResult, uint32(len(cells))), append(all, cells...)
	}
	switch {
	case scan.Filter != nil:
		if !w.hidden && (scan.TimeRange.From == 0 || !w.failing) {
			add(hbaserpc.Cell{Row: []byte("secret-row")})
		}
	case scan.TimeRange != nil:
		out.ReadPoint = w.readPoint()
	case len(scan.Columns) == 0:
	case string(scan.Columns[0].Family) == "table":
		for table, state := range w.states {
			add(hbaserpc.Cell{Row: []byte(table), Qualifier: []byte("state"), Value: []byte{8, byte(state)}})
		}
	default:
		for _, r := range w.regions {
			cells := r.Cells()
			if w.shortRows && scan.Columns[0].Qualifiers != nil {
				cells = cells[:2]
			}
			add(cells...)
		}
	}
	return out, all
}

// answer counts a call, and answers it unless the test has set another answer.
func (w *world) answer(
	c *hbaserpc.Call, reply func() (hbaserpc.Message, []hbaserpc.Cell),
) (hbaserpc.Message, []hbaserpc.Cell, error) {
	w.Lock()
	defer w.Unlock()
	host, key := c.Remote.String(), c.Remote.String()+" "+c.Method
	w.visits[key] = append(w.visits[key], time.Now())
	if !slices.ContainsFunc(w.visits[host], time.Now().Equal) {
		w.visits[host] = append(w.visits[host], time.Now())
	}
	err := cmp.Or(w.answers[key], w.answers[host])
	if errors.Is(err, errHang) {
		w.hanging++
	}
	for ended := false; errors.Is(err, errHang) && !ended; err = cmp.Or(w.answers[key], w.answers[host]) {
		w.Unlock()
		select {
		case <-w.ended:
			ended = true
		case <-time.After(time.Second):
		}
		w.Lock()
	}
	if err != nil {
		return nil, nil, err
	}
	m, cells := reply()
	return m, cells, nil
}

// Accept, Close and Addr make the world a net.Listener.
func (w *world) Accept() (net.Conn, error) {
	select {
	case c := <-w.accepts:
		return c, nil
	case <-w.ended:
		return nil, net.ErrClosed
	}
}

func (w *world) Close() error {
	w.set(func() {
		select {
		case <-w.ended:
		default:
			close(w.ended)
		}
	})
	return nil
}

func (w *world) Addr() net.Addr { return &net.UnixAddr{} }

// dialed is the server's end of a connection, which knows the host that was meant.
type dialed struct {
	net.Conn
	host string
}

func (d dialed) RemoteAddr() net.Addr { return &net.UnixAddr{Name: d.host} }

func (w *world) dial(_ context.Context, _, address string) (net.Conn, error) {
	host, refuses, web := "nobody", false, strings.HasSuffix(address, ":2")
	w.set(func() {
		for name, ip := range w.addresses {
			if strings.HasPrefix(address, ip.String()+":") {
				host = name
			}
		}
		w.dials[host]++
		refuses = w.refusing[host] || host == "nobody" || web && w.refusing[host+" web"]
	})
	if refuses {
		return nil, syscall.ECONNREFUSED
	}
	ours, theirs := net.Pipe()
	if web {
		go w.showCounters(theirs, host)
	} else {
		w.accepts <- dialed{theirs, host}
	}
	return ours, nil
}

// showCounters answers one request to a web port.
func (w *world) showCounters(c net.Conn, host string) {
	defer c.Close()
	request, err := http.ReadRequest(bufio.NewReader(c))
	if err != nil {
		return
	}
	bean, answer := map[string]int{"TotalCallTime_num_ops": 0, "blockedRequestCount": 0}, ""
	w.set(func() {
		w.visits[host+" web"], answer = append(w.visits[host+" web"], time.Now()), w.webAnswer
		for name, value := range w.counters {
			if host == "rs1" {
				bean[name] = value()
			}
		}
	})
	page, _ := json.MarshalIndent(map[string]any{"beans": []any{bean}}, "", " ")
	if request.URL.Path == "/conf" {
		w.set(func() { page = w.hooks.settings() })
	}
	fmt.Fprint(c, cmp.Or(answer, fmt.Sprintf("HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(page), page)))
	_, _ = io.Copy(io.Discard, c) // until the client closes
}

// ownAddress is that of hquorum's machine.
var ownAddress = netip.MustParseAddr("198.19.0.1")

func (w *world) prober(member int) *Prober {
	p := New(Options{
		Model: w.models[member], RPC: hbaserpc.Options{Dial: w.dial, User: "test"}, Counters: !w.uncounted,
		Resolve: func(_ context.Context, host string) ([]netip.Addr, error) {
			w.Lock()
			defer w.Unlock()
			if ip, known := w.addresses[host]; known {
				return []netip.Addr{ip}, nil
			}
			return nil, &net.DNSError{IsNotFound: true}
		},
	})
	p.localAddresses = func() []netip.Addr { return []netip.Addr{ownAddress} }
	return p
}

// run starts a member's Prober, and returns a function that stops that member.
func (w *world) run(member int, networks ...netip.Prefix) (stop func()) {
	id := fmt.Sprint(member)
	w.set(func() { w.notes[id] = map[string][]byte{} })
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		w.prober(member).Run(ctx, Quorum{
			Away: func() error { return nil }, Networks: networks, Notes: board{w, id},
			Origins: func(context.Context) (all map[hbasemodel.SessionID]netip.Addr) {
				w.set(func() { all = maps.Clone(w.origins) })
				return all
			},
		})
	})
	stop = func() {
		cancel()
		running.Wait()
		w.set(func() { delete(w.notes, id) })
	}
	w.t.Cleanup(stop)
	return stop
}

type board struct {
	*world
	id string
}

func (b board) ID() string { return b.id }

func (b board) Peers(topic string) map[string][]byte {
	peers := map[string][]byte{}
	b.set(func() {
		for id, notes := range b.notes {
			peers[id] = notes[topic]
		}
	})
	delete(peers, b.id)
	return peers
}

func (b board) Post(_ context.Context, topic string, note []byte) error {
	b.set(func() { b.notes[b.id][topic] = note })
	return nil
}

// sharedQuorum sends the tree to the other members' models, too.
type sharedQuorum struct {
	*sourcetest.Quorum
	others []*hbasemodel.Model
}

func (q sharedQuorum) Follow(ctx context.Context, sink hbasemodel.Sink) error {
	all := fanOut{sink}
	for _, m := range q.others {
		all = append(all, m)
	}
	return q.Quorum.Follow(ctx, all)
}

// fanOut sends the tree to several sinks.
type fanOut []hbasemodel.Sink

func (f fanOut) each(notify func(hbasemodel.Sink)) {
	for _, m := range f {
		notify(m)
	}
}
func (f fanOut) Reset()                 { f.each(hbasemodel.Sink.Reset) }
func (f fanOut) Put(z hbasemodel.Znode) { f.each(func(m hbasemodel.Sink) { m.Put(z) }) }
func (f fanOut) Delete(path string, zxid int64) {
	f.each(func(m hbasemodel.Sink) { m.Delete(path, zxid) })
}
func (f fanOut) Departed(d hbasemodel.Departure) { f.each(func(m hbasemodel.Sink) { m.Departed(d) }) }
func (f fanOut) Ready(zxid int64, at time.Time) {
	f.each(func(m hbasemodel.Sink) { m.Ready(zxid, at) })
}

func (w *world) snapshot(member int) *hbasemodel.Snapshot {
	w.t.Helper()
	s, err := w.models[member].Snapshot("/hbase")
	if err != nil {
		w.t.Fatal(err)
	}
	return s
}

// diagnosis returns a member's lasting findings for the rules that need calls, and the reasons for skipped ones.
func (w *world) diagnosis(member int) string {
	now := &doctor.Input{Now: time.Now(), Snapshot: w.snapshot(member)}
	report := doctor.NewEvaluator(doctor.DefaultThresholds()).Evaluate(now)
	var lines []string
	for _, a := range report.Anomalies {
		if strings.ContainsAny(a.Rule[:1], "AC") && !a.Early {
			lines = append(lines, a.Rule+" "+a.Message+" "+a.Advice)
		}
	}
	for _, n := range report.NotExamined {
		if strings.ContainsAny(n.Rule[:1], "AC") && n.Rule != w.maySkip && (n.Rule != "C7" || !w.uncounted) {
			lines = append(lines, "skipped "+n.Rule+": "+n.Reason)
		}
	}
	return strings.Join(lines, "\n")
}

// expect fails unless a member's diagnosis has all these parts. Without parts it must be empty.
func (w *world) expect(member int, parts ...string) {
	w.t.Helper()
	got := w.diagnosis(member)
	lacks := func(part string) bool { return !strings.Contains(got, part) }
	if slices.ContainsFunc(parts, lacks) || len(parts) == 0 && got != "" {
		w.t.Fatalf("member %d: got %q, want %q", member, got, parts)
	}
}

// staysQuiet fails if a member's doctor reports anything within d.
func (w *world) staysQuiet(member int, d time.Duration) {
	w.t.Helper()
	for range d / time.Second {
		time.Sleep(time.Second)
		w.expect(member)
	}
}

// expectVerdict fails unless the first member's verdict begins with want, as "state: headline (why unchecked)".
// The word "stale" comes first if the doctor only remembers the worst finding, and can no longer check it.
func (w *world) expectVerdict(want string) {
	w.t.Helper()
	w.monitor.Reevaluate()
	found, err := w.monitor.Anomalies("/hbase")
	if err != nil {
		w.t.Fatal(err)
	}
	v := found.Verdict
	if v.Severity != "" && strings.HasPrefix(found.Rows[0].Message, v.Headline) {
		v.Headline = strings.TrimSuffix(found.Rows[0].Message, ".") // with the cause
	}
	got := fmt.Sprintf("%s: %s (%s)", v.State, v.Headline, v.Unchecked)
	if v.Severity != "" && found.Rows[0].Stale {
		got = "stale " + got
	}
	if !strings.HasPrefix(got, want) {
		w.t.Fatalf("got the verdict %q, want %q", got, want)
	}
}
