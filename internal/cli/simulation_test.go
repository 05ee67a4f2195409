package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/web"
)

// simulation is a simulated HBase on a quorum of three members, which a scenario changes step by step. The model, the
// doctor, the API and the commands are the real code.
type simulation struct {
	*sourcetest.Quorum
	t             *testing.T
	l             *monitor.Monitor
	client        *apiClient
	metrics       *prometheus.Registry
	peerStatus    fakePeerStatus
	skipped       atomic.Int64 // how far the clock is ahead of synctest's
	byOtherClient atomic.Bool  // the current change is not made by one of HBase's servers
	servers       map[string]*process
	answers       string // how HBase's answers differ from healthy ones
	started       int    // processes
	uncounted     bool   // --hbase-counters is off
}

// process is the latest master or region server on a host.
type process struct {
	name    payload.ServerName
	znode   string
	session hbasemodel.Session
}

// fakePeerStatus is a monitor.PeerStatus whose members have no clients.
type fakePeerStatus struct {
	mu sync.Mutex
	m  membership.Membership

	events []membership.MemberEvent
}

// change edits the members between two evaluations.
func (c *fakePeerStatus) change(edit func(*membership.Membership)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	edit(&c.m)
	for i, m := range c.m.Members {
		report := &memberstatus.Report{Causes: causesOf(m)}
		c.m.Members[i].Condition = memberstatus.Evaluate(memberstatus.Evidence{
			Missing: !m.Up && m.Unready == "", Report: report,
		})
	}
}

// causesOf returns the causes of a member that a scenario describes in text.
func causesOf(m membership.Member) membership.Causes {
	named := func(cause string) bool { return cause != "" && strings.Contains(m.Unready, cause) }
	return membership.Suspended.If(!m.Aside && m.Problem != "") | membership.NoLease.If(m.Aside && m.Problem == "") |
		membership.Aside.If(m.Aside) | membership.Full.If(m.Full) | membership.Standby.If(m.Standby) |
		membership.BadDisk.If(m.DiskProblem != "") |
		membership.DiskFull.If(strings.Contains(m.DiskProblem, "no space left")) |
		membership.NoPort.If(m.PortProblem != "") | membership.Unready.If(m.Unready != "") |
		membership.Unexplained.If(m.Unready != "" && !named(m.StorageProblem) && !named(m.PortProblem))
}

func (c *fakePeerStatus) Membership() *membership.Membership {
	c.mu.Lock()
	defer c.mu.Unlock()
	return &c.m
}

func (c *fakePeerStatus) Events() []membership.MemberEvent                          { return c.events }
func (*fakePeerStatus) AddSessions(context.Context, []*hbasemodel.Session) []string { return nil }
func (*fakePeerStatus) AddWatches(context.Context, *hbasemodel.Watches) []string    { return nil }
func (*fakePeerStatus) AddTraffic(*hbasemodel.Traffic)                              {}
func (*fakePeerStatus) MemberName(string) string                                    { return "" }

func (*fakePeerStatus) Watchers(context.Context, sourceapi.WatchQuery) ([]sourceapi.WatchPage, []string) {
	return nil, nil
}

func (*fakePeerStatus) RegionLoads(context.Context, string, sourceapi.RegionFilter) []*hbasemodel.RegionLoad {
	return nil
}

func (*fakePeerStatus) Loads(context.Context, time.Time) (map[string][]sourceapi.Load, []string) {
	return nil, nil
}

// threeServers are the steps that start a healthy HBase.
var threeServers = []string{
	"cluster-id a", "cluster up", "create splitWAL", "start m1 m2 rs1 rs2 rs3", "elect m1", "meta rs1 OPEN",
	"table orders ENABLED",
}

// newSimulation returns a healthy HBase that has run for two hours.
func newSimulation(t *testing.T, silence []string) *simulation {
	return simulationAfter(t, threeServers, silence)
}

// simulationAfter returns a quorum on which the given steps were taken two hours ago.
func simulationAfter(t *testing.T, steps, silence []string) *simulation {
	s := &simulation{t: t, servers: map[string]*process{}, metrics: prometheus.NewRegistry()}
	s.skipped.Store(int64(time.Until(noon.Add(-2 * time.Hour))))
	s.Quorum = sourcetest.NewQuorum(s.now)
	s.must(doctor.CheckSilence(silence))
	for _, line := range append([]string{"members"}, steps...) {
		s.step(line)
	}
	s.l = monitor.New(monitor.Options{Quorum: s, PeerStatus: &s.peerStatus, Now: s.now, Silence: silence})
	s.client = serveAPI(t.Context(), s.l, nil)
	s.client.requestTimeout = time.Second
	t.Cleanup(s.client.close)
	s.metrics.MustRegister(web.Metrics(s.l))
	time.Sleep(2100 * time.Millisecond) // steps then fall between two evaluations, and race with neither
	s.skipped.Add(int64(noon.Sub(s.now()) - time.Second))
	s.wait(0)
	return s
}

func (s *simulation) now() time.Time { return time.Now().Add(time.Duration(s.skipped.Load())).UTC() }

func (s *simulation) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// Author implements hbasemodel.Attributor.
func (s *simulation) Author(int64) (hbasemodel.Author, bool) {
	return hbasemodel.Author{Session: 0x77, Address: "10.0.0.77:4000"}, s.byOtherClient.Load()
}

// wait lets a second pass, and then the rest of d in a few jumps. At each one, HBase's servers are probed.
func (s *simulation) wait(d time.Duration) {
	end := s.now().Add(d)
	for {
		s.updateProbes()
		time.Sleep(time.Second)
		synctest.Wait()
		s.l.Reevaluate()
		if !s.now().Before(end) {
			return
		}
		s.skipped.Add(int64(min(max((d/4).Truncate(time.Second), time.Second), end.Sub(s.now())) - time.Second))
	}
}

// updateProbes lets the servers ping the quorum, and gives the model the results that calls to them would return.
func (s *simulation) updateProbes() {
	var silent []hbasemodel.SessionID
	for _, p := range s.servers {
		if !p.session.SilentSince.IsZero() {
			silent = append(silent, p.session.ID)
		}
	}
	s.Hear(silent...)
	now, err := s.l.Model().Snapshot("/hbase")
	if err != nil {
		return
	}
	p := &hbasemodel.Probes{Census: &hbasemodel.Census{At: s.now(), Expires: s.now().Add(time.Minute)}}
	if m := now.Masters.Active; m != nil {
		p.Master = &hbasemodel.MasterProbe{
			Server: m.Server, Epoch: m.Epoch, At: s.now(), Version: "2.5.13",
			Procedures: &hbasemodel.MasterProcedures{},
			Readiness:  hbasemodel.Readiness{State: hbasemodel.MasterReady},
		}
	}
	p.Uncounted, p.Answered = s.uncounted, s.now()
	s.fill(&p, s.answers)
	if p != nil && p.Census != nil {
		for _, g := range p.Census.Unavailable {
			p.Census.Counts.Offline += g.Count
		}
		p.Census.Counts.Open = 51 - p.Census.Counts.Offline
		for i := range p.Hung {
			p.Hung[i].Seen = s.now()
		}
	}
	s.l.Model().Writer().SetProbes("/hbase", p)
}

// fill sets the fields of v that a line of YAML names, by their JSON names.
func (s *simulation) fill(v any, text string) {
	var value any
	s.must(yaml.Unmarshal([]byte(cmp.Or(text, "{}")), &value))
	body, err := json.Marshal(value)
	s.must(err)
	in := json.NewDecoder(bytes.NewReader(body))
	in.DisallowUnknownFields()
	s.must(in.Decode(v))
}

// step does what a line of a scenario says.
func (s *simulation) step(line string) {
	verb, rest, _ := strings.Cut(os.Expand(line, func(name string) string {
		if name == "now" {
			return s.now().Format(time.RFC3339)
		}
		return s.servers[name].name.String()
	}), " ")
	if !s.changeServers(verb, rest) && !s.changeZnodes(verb, strings.Fields(rest)) && !s.changeFacts(verb, rest) {
		s.t.Fatalf("got the step %q; want one that the README lists", line)
	}
}

var departures = map[string]hbasemodel.Departure{
	"crash":  {Cause: hbasemodel.CauseExpired, Crashed: true, Connection: hbasemodel.ConnectionEnded},
	"expire": {Cause: hbasemodel.CauseExpired, Connection: hbasemodel.ConnectionOpen},
	"lose":   {Cause: hbasemodel.CauseExpired, Connection: hbasemodel.ConnectionEnded},
	"stop":   {Cause: hbasemodel.CauseClosed, Exit: hbasemodel.ExitStopped},
	"abort":  {Cause: hbasemodel.CauseClosed},
	"evict":  {Cause: hbasemodel.CauseDeleted, By: 0x77, ByAddress: "10.0.0.77:4000"},
}

func (s *simulation) changeServers(verb, rest string) bool {
	hosts, text, _ := strings.Cut(rest, ": ")
	d, leaves := departures[verb]
	if !leaves && !slices.Contains([]string{"start", "elect", "session"}, verb) {
		return false
	}
	for host := range strings.FieldsSeq(hosts) {
		switch p := s.servers[host]; verb {
		case "start":
			s.start(host, cmp.Or(text, "2.5.13"))
		case "elect":
			s.Write("/hbase/master", payload.Master{Server: p.name}, p.session.ID)
			s.Delete(p.znode)
			p.znode = "/hbase/master"
		case "session":
			s.connect(p, text)
		default:
			d.Heard, d.TimeoutMs = cmp.Or(p.session.SilentSince, s.now()), p.session.TimeoutMs
			d.Address = p.session.Address
			if text != "" {
				d.Exit, d.AbortReason = hbasemodel.ExitAborted, text
			}
			s.Leave(p.znode, d)
		}
	}
	return true
}

func (s *simulation) start(host, version string) {
	s.started++
	p := &process{name: payload.ServerName{Host: host, Port: 16020, StartCode: s.now().UnixMilli()}}
	p.session.ID = hbasemodel.SessionID(s.started)
	s.servers["old_"+host], s.servers[host] = cmp.Or(s.servers[host], p), p
	s.connect(p, "")
	p.znode = "/hbase/rs/" + p.name.String()
	info := payload.RegionServerInfo{Version: &payload.VersionInfo{Version: version}}
	data := payload.Encode("regionserver:16020", info)
	if host[0] == 'm' || host == "job" {
		p.name.Port = 16000
		p.znode = "/hbase/backup-masters/" + p.name.String()
		data = payload.Encode("master:16000", payload.Master{Server: p.name})
	}
	if host == "job" {
		data = payload.SealSalted("master:16000", payload.Master{Server: p.name}.AppendBody(nil),
			znodes.CandidateSalt())
	}
	s.Put(p.znode, data, p.session.ID)
}

func (s *simulation) connect(p *process, changes string) {
	p.session = hbasemodel.Session{ID: p.session.ID, Connected: true, TimeoutMs: 90_000, Heard: s.now()}
	s.fill(&p.session, changes)
	s.Meet(p.session)
}

func (s *simulation) changeZnodes(verb string, args []string) bool {
	args = append(args, "", "")
	at := strings.TrimSuffix("/hbase/"+args[0], "/.")
	n, _ := strconv.Atoi(args[1]) // only some steps have a number
	switch verb {
	case "create":
		var data payload.Bytes
		s.must(data.UnmarshalText([]byte(args[1])))
		s.Put(at, data, 0)
	case "grow":
		s.Put(at, make([]byte, n), 0)
	case "children":
		for i := range n {
			s.Write(fmt.Sprintf("%s/%01000d.1", at, i), znodes.Position{}, 0)
		}
	case "delete":
		s.byOtherClient.Store(true)
		s.deleteAll(at)
		s.byOtherClient.Store(false)
	case "acl":
		s.SetACL(at, hbasemodel.ACLEntry{Scheme: args[1], ID: args[2], Perms: "cdrwa"})
	case "cluster-id":
		s.Write("/hbase/hbaseid", payload.ClusterID{ID: args[0]}, 0)
	case "cluster":
		if args[0] == "up" {
			s.Write("/hbase/running", payload.NewClusterUp(s.now()), 0)
		} else {
			s.Delete("/hbase/running")
		}
	case "meta", "meta-1", "meta-2":
		m := payload.MetaRegionServer{Server: s.servers[args[0]].name}
		s.must(m.State.UnmarshalText([]byte(args[1])))
		s.Write("/hbase/meta-region-server"+verb[len("meta"):], m, 0)
	case "table":
		var m payload.Table
		s.must(m.State.UnmarshalText([]byte(args[1])))
		s.Write("/hbase/table/"+args[0], m, 0)
	case "peer":
		var m znodes.ReplicationState
		s.must(m.State.UnmarshalText([]byte(args[1])))
		s.Put("/hbase/replication/peers/"+args[0], []byte("zk:2181:/hbase"), 0)
		s.Write("/hbase/replication/peers/"+args[0]+"/peer-state", m, 0)
	case "rsgroup": // HBase writes the data in a second step
		s.Put("/hbase/rsgroup/"+args[0], []byte{}, 0)
		body, err := proto.Marshal(&pb.RSGroupInfo{
			Name: &args[0], Servers: []*pb.ServerName{{HostName: &args[1], Port: new(uint32(16020))}},
			Tables: []*pb.TableName{{Namespace: []byte("default"), Qualifier: []byte(args[2])}},
		})
		s.must(err)
		s.Put("/hbase/rsgroup/"+args[0], append([]byte("PBUF"), body...), 0)
	case "balancer":
		switches := map[string]bool{verb: args[0] == "on"}
		s.l.Model().Writer().SetInventory("/hbase", hbasemodel.Inventory{Switches: switches})
	default:
		return false
	}
	return true
}

func (s *simulation) deleteAll(at string) {
	_, children, err := s.Read(s.t.Context(), at)
	s.must(err)
	for _, name := range slices.Backward(children) {
		s.deleteAll(at + "/" + name)
	}
	s.Delete(at)
}

func (s *simulation) changeFacts(verb, text string) bool {
	switch verb {
	case "wait":
		d, err := time.ParseDuration(text)
		s.must(err)
		s.wait(d)
	case "answers":
		s.answers = text
	case "traffic":
		var traffic hbasemodel.Traffic
		s.fill(&traffic, text)
		s.SetTraffic(traffic)
	case "settings":
		about, err := s.About(s.t.Context())
		s.must(err)
		s.fill(&about, text)
		s.SetAbout(about)
	case "members":
		m := membership.Membership{Survives: 1}
		for _, name := range []string{"zk1", "zk2", "zk3"} {
			m.Members = append(m.Members, membership.Member{
				Name: name, Up: true, Version: "1", Settings: map[string]string{"guard": "true"},
			})
		}
		s.fill(&m, text)
		s.peerStatus.change(func(old *membership.Membership) { *old = m })
	case "zk2", "zk3":
		s.peerStatus.change(func(m *membership.Membership) { s.fill(&m.Members[verb[2]-'1'], text) })
	case "story":
		s.fill(&s.peerStatus.events, text)
	case "quorums":
		s.peerStatus.change(func(m *membership.Membership) { s.fill(&m.Apart, text) })
	case "away":
		s.Go(errors.New(text))
	case "back":
		s.Return()
	default:
		return false
	}
	return true
}
