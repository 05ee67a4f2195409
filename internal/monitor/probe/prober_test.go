package probe

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// inWorld runs a test in virtual time. It begins half a tick after the members' first step.
func inWorld(t *testing.T, version string, servers int, test func(*world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, version, servers, 1)
		w.run(0)
		time.Sleep(tickInterval * 3 / 2)
		test(w)
	})
}

var (
	dead      = payload.ServerName{Host: "gone", Port: 1, StartCode: 1}
	namespace = payload.TableName{Namespace: "hbase", Qualifier: "namespace"}
	orders    = payload.TableName{Namespace: "default", Qualifier: "orders"}
)

// Each outage is named within a minute, and goes away with its cause.
func TestOutagesAreFoundWithinAMinuteAndEndWithTheirCause(t *testing.T) {
	for name, c := range map[string]struct {
		cause func(*world)
		says  []string
	}{
		"safe mode": {
			func(w *world) { w.answers["m"] = exception(hbaserpc.ServerNotRunning) },
			[]string{"A1 The active master m:1 is not running yet", "safemode"},
		},
		"every call is put on hold": {
			func(w *world) { w.answers["m"] = exception(hbaserpc.PleaseHold) }, []string{"A1", "still initializing."},
		},
		"hbase:namespace on a dead server": {
			func(w *world) {
				w.answers["m getProcedureResult"] = exception(hbaserpc.PleaseHold)
				w.regions = []fakehbase.Region{{Table: namespace, ID: 7, Server: dead, State: "OPEN"}}
			},
			[]string{"A1", "waits for hbase:namespace", "dead server gone,1,1", "-s scheduleRecoveries gone,1,1"},
		},
		"a region on a dead server": {
			func(w *world) { w.regions = []fakehbase.Region{{Table: orders, Server: dead, State: "OPEN"}} },
			[]string{"A3 1 region is recorded on a dead server. hbase:meta names gone,1,1",
				"scheduleRecoveries gone,1,1"},
		},
		"a closing region on a dead server": {
			func(w *world) { w.regions = []fakehbase.Region{{Table: orders, Server: dead, State: "CLOSING"}} },
			[]string{"A3", "scheduleRecoveries gone,1,1"},
		},
		"a closing region on a live server": {
			func(w *world) {
				w.regions = []fakehbase.Region{{Table: orders, Server: w.servers[1], State: "CLOSING"}}
			},
			[]string{"A5", "Do not assign the region by hand"},
		},
		"a region in transition": {
			func(w *world) {
				w.status.Transitions = []hbaserpc.Transition{{
					Region: hbaserpc.RegionInfo{Table: orders}, State: payload.RegionOpening,
					Stamp: time.Now().Add(-time.Minute).UnixMilli(),
				}}
			},
			[]string{"A2 1 region is stuck in transition", "of orders (OPENING)"},
		},
		"the master misses a server": {
			func(w *world) { w.status.Servers = w.servers[:2] }, []string{"A4 rs2:1 has a znode"},
		},
		"the master counts a dead server": {
			func(w *world) { w.status.Servers = append([]payload.ServerName{dead}, w.servers...) },
			[]string{"A4 The master counts gone,1,1"},
		},
		"a region server hangs": {
			func(w *world) { w.answers["rs0"] = errHang },
			[]string{"C1 Region server rs0:1 does not answer. It holds its", "within 10 s. It carries hbase:meta"},
		},
		"only the handlers for writes are blocked": {
			func(w *world) {
				w.answers["rs1 Mutate"], w.counters["numCallsInWriteQueue"] = errHang, func() int { return 1 }
			},
			[]string{"C1 Region server rs1:1"},
		},
		"the master hangs": {func(w *world) { w.answers["m"] = errHang }, []string{"C1 The active master m:1"}},
		"a full call queue": {
			func(w *world) { w.answers["rs1"] = exception(hbaserpc.CallQueueTooBig) }, []string{"C1", "call queue"},
		},
		"a port refuses": {func(w *world) { w.refusing["rs1"] = true }, []string{"C2", "198.18.0.3:1 refuses it"}},
		"a name does not resolve": {
			func(w *world) { w.addresses["x"] = w.addresses["rs1"]; delete(w.addresses, "rs1") },
			[]string{"C3 Region server rs1:1", "no such host"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, "2.4.18", 3, func(w *world) {
				w.set(func() { c.cause(w) })
				time.Sleep(50 * time.Second)
				w.expect(0, c.says...)
				w.set(func() {
					clear(w.answers)
					clear(w.refusing)
					w.regions, w.status = nil, hbaserpc.ClusterStatus{Servers: w.servers}
					if ip, renamed := w.addresses["x"]; renamed {
						w.addresses["rs1"] = ip
					}
				})
				time.Sleep(70 * time.Second)
				w.expect(0)
			})
		})
	}
}

// The normal life of a healthy cluster causes no finding.
func TestNoFalseAlarms(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for name, happens := range map[string]func(*world){
		"a server stops while it is visited": func(w *world) {
			w.staysQuiet(0, 13*time.Second)
			w.set(func() { w.refusing["rs1"] = true })
			w.staysQuiet(0, 4*time.Second)
			w.quorum.Delete("/hbase/rs/" + w.servers[1].String())
			w.set(func() { w.status.Servers = []payload.ServerName{w.servers[0], w.servers[2]} })
		},
		"the master has not heard of a departure yet": func(w *world) {
			w.staysQuiet(0, 74*time.Second)
			w.quorum.Delete("/hbase/rs/" + w.servers[2].String())
			w.staysQuiet(0, 2*time.Second)
			w.set(func() { w.status.Servers = w.servers[:2] })
		},
		"a ready master stops": func(w *world) {
			w.staysQuiet(0, time.Minute)
			w.set(func() { w.answers["m"] = exception(hbaserpc.ServerNotRunning) })
			w.maySkip = "C5"
		},
		"hbase:namespace is being moved": func(w *world) {
			w.set(func() { w.answers["m ListNamespaceDescriptors"] = errHang })
		},
		"a dead server is being recovered": func(w *world) {
			w.set(func() {
				w.regions = []fakehbase.Region{{Table: orders, Server: dead, State: "OPEN"}}
				w.work.Procedure = recovery()
			})
			w.staysQuiet(0, 45*time.Second)
			w.set(func() { w.regions[0].Server, w.work.Procedure = w.servers[1], nil })
		},
		"a disabled table was last on a dead server": func(w *world) {
			w.set(func() { w.regions = []fakehbase.Region{{Table: orders, Server: dead, State: "CLOSED"}} })
			w.set(func() { w.states = map[string]payload.TableState{"orders": payload.TableDisabled} })
		},
		"a slow start makes progress": func(w *world) {
			for i := range 8 {
				w.set(func() {
					w.answers["m getProcedureResult"] = exception(hbaserpc.PleaseHold)
					w.status.Tasks = []hbaserpc.Task{{Description: startupTask, Status: fmt.Sprint("step ", i)}}
				})
				w.staysQuiet(0, visitInterval)
			}
			w.set(func() { clear(w.answers) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, "2.4.18", 3, func(w *world) {
				happens(w)
				w.staysQuiet(0, 3*time.Minute)
			})
		})
	}
}

func TestReadinessShowsHowLongInitializationTook(t *testing.T) {
	for want, tasks := range map[string]bool{"ready after 24 s": true, "ready within 46 s": false} {
		inWorld(t, "2.4.18", 1, func(w *world) {
			check := func(want string) {
				t.Helper()
				s := w.snapshot(0)
				if got := s.Masters.Active.Readiness.String(); got != want ||
					s.Terms.Rows[0].Readiness.String() != want {
					t.Errorf("got %q, and %q for its term, want %q", got, s.Terms.Rows[0].Readiness, want)
				}
			}
			w.set(func() { w.answers["m getProcedureResult"] = exception(hbaserpc.PleaseHold) })
			w.staysQuiet(0, 22*time.Second)
			check("not ready")
			w.set(func() {
				if clear(w.answers); tasks {
					w.status.Tasks = []hbaserpc.Task{{Description: startupTask, Completed: w.master.StartCode + 24_000}}
				}
			})
			w.staysQuiet(0, 5*time.Minute)
			check(want)
		})
	}
}

// Three members visit each server once in 30 s between them, also when the one that does so ends.
func TestThreeMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "3.0.0", 5, 3)
		time.Sleep(time.Hour)
		stopFirst := w.run(0)
		w.run(1)
		w.run(2)
		w.set(func() { w.answers["rs3"] = exception(hbaserpc.CallQueueTooBig) })
		time.Sleep(2*time.Minute + tickInterval/2)
		since := w.snapshot(0).Probes.Failures[0].Since
		for member := range 3 {
			w.expect(member, "C1 Region server rs3:1")
			if got := w.snapshot(member).Namespaces.Rows; len(got) != 1 {
				t.Errorf("member %d: got the namespaces %v, want the master's", member, got)
			}
		}
		stopFirst()
		w.set(func() { w.answers["rs4"] = exception(hbaserpc.CallQueueTooBig) })
		time.Sleep(45 * time.Second)
		for _, member := range []int{1, 2} {
			w.expect(member, "C1 Region server rs3:1", "C1 Region server rs4:1")
			if got := w.snapshot(member).Probes.Failures[0].Since; !got.Equal(since) {
				t.Errorf("member %d: got a failure since %v, want %v", member, got, since)
			}
		}
		w.run(0)
		time.Sleep(5 * time.Minute)
		w.Lock()
		defer w.Unlock()
		for _, s := range append(w.servers, w.master) {
			visits := slices.Concat(w.visits[s.Host+" getProcedureResult"], w.visits[s.Host+" visit"])
			for i := 1; i < len(visits); i++ {
				if gap := visits[i].Sub(visits[i-1]); gap < visitInterval {
					t.Errorf("%s: got two visits within %v, want at least %v", s.Host, gap, visitInterval)
				}
			}
			if len(visits) < 14 {
				t.Errorf("%s: got %d visits in nearly 8 minutes, want at least 14", s.Host, len(visits))
			}
		}
	})
}

func TestVisitsAreBounded(t *testing.T) {
	inWorld(t, "2.4.18", 300, func(w *world) {
		w.set(func() {
			for _, s := range w.servers {
				w.answers[s.Host] = errHang
			}
		})
		time.Sleep(firstVisitDelay + 5*time.Second)
		w.set(func() {
			if w.hanging != maxServerVisits {
				t.Errorf("got %d calls at once, want %d", w.hanging, maxServerVisits)
			}
		})
		time.Sleep(3 * 15 * time.Second) // three rounds of a call and its retry
		w.expect(0, "C1", "this affects 300 servers.")
	})
}

// A client that writes the name of another machine into a znode cannot have hquorum connect there.
func TestOnlyWhereAllowed(t *testing.T) {
	for _, allowed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "2.4.18", 3, 1)
			w.origins[3] = netip.MustParseAddr("198.19.0.1") // rs1
			delete(w.origins, 4)                             // rs2
			if allowed {
				w.run(0, netip.MustParsePrefix("198.18.0.0/24"))
			} else {
				w.run(0)
			}
			time.Sleep(2 * time.Minute)
			if allowed {
				w.expect(0)
			} else {
				w.expect(0, "skipped C1: 2 servers are not called, such as rs1:1: it connects from 198.19.0.1")
			}
			w.set(func() {
				if (w.dials["rs1"] > 0) != allowed || (w.dials["rs2"] > 0) != allowed {
					t.Errorf("got the connections %v, want some to rs1 and rs2 only if allowed (%v)", w.dials, allowed)
				}
			})
		})
	}
}

func TestRefusedLogin(t *testing.T) {
	inWorld(t, "2.4.18", 3, func(w *world) {
		w.set(func() { w.answers["m"], w.refusing["rs2"] = exception(hbaserpc.AccessDenied), true })
		time.Sleep(59 * time.Minute)
		w.expect(0, "skipped A1: 3 servers are not called", "cannot log in", "C2 Region server rs2:1")
		w.set(func() {
			if len(w.visits["m"]) != 1 || len(w.visits["rs0"])+len(w.visits["rs1"]) > 0 {
				t.Errorf("got the calls %v within an hour, want one to the master", w.visits)
			}
			clear(w.answers)
			clear(w.refusing)
		})
		time.Sleep(3 * time.Minute)
		w.expect(0)
	})
}

func TestInventoryIsReadFromAnHBase3Master(t *testing.T) {
	inWorld(t, "3.0.0", 1, func(w *world) {
		if n := w.snapshot(0).Cluster.Counts; !n.TablesUnknown || !n.NamespacesUnknown ||
			!n.PeersUnknown || !n.QueuesUnknown {
			t.Errorf("got %+v before the master has answered, want nothing known", n)
		}
		tables := func(names ...string) hbaserpc.Message {
			out := &hbaserpc.GetTableNamesResponse{}
			for _, name := range names {
				out.Tables = append(out.Tables, payload.TableName{Namespace: "default", Qualifier: name})
			}
			return out
		}
		always := func(m hbaserpc.Message) func(hbaserpc.Flag) hbaserpc.Message {
			return func(hbaserpc.Flag) hbaserpc.Message { return m }
		}
		w.set(func() {
			w.replies["GetTableNames"] = always(tables("on", "off", "turning"))
			w.replies["ListTableNamesByState"] = func(enabled hbaserpc.Flag) hbaserpc.Message {
				return tables(map[bool]string{true: "on", false: "off"}[enabled.On])
			}
			w.replies["GetTableState"] = always(&hbaserpc.GetTableStateResponse{State: payload.TableDisabling})
			w.replies["IsBalancerEnabled"] = always(&hbaserpc.Flag{})
			w.replies["ListReplicationPeers"] = always(&hbaserpc.ListReplicationPeersResponse{
				Peers: []hbaserpc.ReplicationPeer{{ID: "dr", Config: payload.PeerConfig{ClusterKey: "zk:1:/b"}}},
			})
			w.status.Live = []hbaserpc.LiveServer{{Server: w.servers[0]}}
			w.status.Queues = map[payload.ServerName][]hbaserpc.ReplicationSource{
				w.servers[0]: {{Peer: "dr", Queue: "dr-rs0,1,1/gone,1,1", WALs: 7, LagMs: 9}},
			}
		})
		time.Sleep(visitInterval)
		s := w.snapshot(0)
		var got []string
		for _, table := range s.Tables.Rows {
			got = append(got, table.Name+" "+table.State.String())
		}
		queue, n := s.Replication.Queues.Rows[0], s.Cluster.Counts
		got = append(got, fmt.Sprint(s.Switches.Rows[0].On), s.Replication.Peers.Rows[0].ClusterKey, queue.Name,
			fmt.Sprint(*queue.Backlog, n.Tables, n.Namespaces, n.Peers, n.Queues, n.QueueWALs, n.TablesUnknown))
		const want = "off DISABLED, on ENABLED, turning DISABLING, false, zk:1:/b, dr-gone,1,1, {7 9} 3 1 1 1 7 false"
		if got := strings.Join(got, ", "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}

		w.set(func() {
			w.replies["GetTableNames"] = always(tables("on", "turning"))
			w.answers["m ListReplicationPeers"] = exception(hbaserpc.AccessDenied)
		})
		time.Sleep(5 * time.Minute)
		events := slices.DeleteFunc(w.models[0].Events(0, 100).Events, func(e hbasemodel.Event) bool {
			return strings.HasPrefix(string(e.Kind), "anomaly-") // the doctor's
		})
		if len(events) != 1 || events[0].Kind != hbasemodel.TableState ||
			events[0].Name != "off" || events[0].New != "" {
			t.Errorf("got the events %+v, want that off was dropped", events)
		}
		w.set(func() {
			if got := len(w.visits["m ListReplicationPeers"]); got != 2 {
				t.Errorf("got %d calls for the peers, want none after the second was denied", got)
			}
		})
		if n := w.snapshot(0).Cluster.Counts; !n.PeersUnknown || !n.QueuesUnknown {
			t.Errorf("got %+v, want peers and queues unknown", n)
		}
	})
}

// Once calls the wanted servers immediately, at any address, and returns within its timeout.
func TestOnceCallsOnlyWantedServersWithinItsTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "2.4.18", 3, 1)
		clear(w.origins)
		w.models[0].Put(hbasemodel.Znode{Path: "/hbase/rs/" + w.servers[1].String(), Hidden: true}) // as with Kerberos
		w.answers["m"], w.answers["rs1"] = errHang, errHang
		began := time.Now()
		wanted := func(s payload.ServerName, _ bool) bool { return s.Host != "rs2" }
		w.prober(0).Once(t.Context(), 10*time.Second, wanted)
		w.expect(0, "C1 The active master m:1", "C1 Region server rs1:1")
		w.set(func() {
			if took := time.Since(began); took > 10*time.Second || w.dials["rs2"] > 0 {
				t.Errorf("got %v and the connections %v, want at most 10 s and none to rs2", took, w.dials)
			}
		})
	})
}

// A server that names itself by a Kubernetes Service is called at its pod.
func TestServiceNameIsCalledAtItsPod(t *testing.T) {
	inWorld(t, "2.4.18", 2, func(w *world) {
		w.set(func() {
			w.addresses["pod"], w.addresses["rs1"] = w.addresses["rs1"], netip.MustParseAddr("198.19.0.1")
			w.answers["pod"] = errHang
		})
		time.Sleep(time.Minute)
		w.expect(0, "C1 Region server rs1:1")
		w.set(func() {
			if w.dials["rs1"] > 0 {
				t.Errorf("got the connections %v, want none to the Service", w.dials)
			}
		})
	})
}
