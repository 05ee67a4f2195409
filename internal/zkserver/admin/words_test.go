package admin

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/shim/znode"
)

// fake is a server with two clients, one of them in the middle of its handshake.
type fake struct {
	damage   error
	warnings []error
	down     error
	reads    bool
	trouble  error
	dir      string
	watches  *watch.Manager
	member   bool // of several
	leads    bool
	resets   []string
}

var start = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func newFake() *fake {
	f := &fake{watches: watch.New(conn.Frame)}
	for i, paths := range [][]znode.Path{{"/e", "/nope"}, {"/e"}} {
		w := &watcher{id: znode.SessionID(0x100 + i)}
		for _, p := range paths {
			f.watches.AddData(p, w)
		}
		f.watches.AddChild("/", w)
	}
	return f
}

type watcher struct{ id znode.SessionID }

func (w *watcher) Notify(*watch.Event)        {}
func (w *watcher) Allowed([]znode.ACL) bool   { return true }
func (w *watcher) SessionID() znode.SessionID { return w.id }
func (f *fake) Aside() error                  { return nil }
func (f *fake) Serving() error                { return f.down }
func (f *fake) ReadOnly() bool                { return f.reads }
func (f *fake) Damage() error                 { return f.damage }
func (f *fake) Warnings() []error             { return f.warnings }
func (f *fake) Trouble() error                { return f.trouble }
func (f *fake) Protected(znode.Path) bool     { return false }
func (f *fake) Watches() *watch.Manager       { return f.watches }
func (f *fake) ResetConnections()             { f.resets = append(f.resets, "connections") }
func (f *fake) ResetFigures()                 { f.resets = append(f.resets, "figures") }
func (f *fake) Ephemerals() []Owner           { return []Owner{{0x100, []znode.Path{"/e", "/f"}}} }
func latency(n int64, ms ...int) (l conn.Latency) {
	l = conn.Latency{Count: n, Min: time.Duration(ms[0]) * time.Millisecond, Max: time.Duration(ms[2]) * time.Millisecond}
	l.Sum = time.Duration(ms[1]) * time.Millisecond
	return l
}

// measured is a Snapshot of some values.
func measured(unit time.Duration, values ...int64) metrics.Snapshot {
	var d metrics.Distribution
	for _, v := range values {
		d.Observe(v * int64(unit))
	}
	return d.Snapshot(start)
}

func (f *fake) Figures() Figures {
	writer := ""
	if f.member {
		writer = "10.0.0.1:2182"
	}
	return Figures{
		WriterAddress: writer, WritesHere: f.leads,
		Traffic: conn.Stats{
			Received: 10, Sent: 9, Reads: latency(4, 0, 13, 9), Writes: latency(3, 1, 12, 12), AuthFailed: 2, Rejected: 1,
			ReadTimes: measured(time.Millisecond, 0, 1, 3, 9), WriteTimes: measured(time.Millisecond, 1, 4, 7),
			Replies: conn.Sizes{Last: 20, Min: 16, Max: 106}, BytesSent: 512,
		},
		Commits: commit.Stats{Batches: 3, Writes: 5},
		Store: []metrics.StoreReport{
			{Call: metrics.Commit, Times: measured(time.Millisecond, 2, 2)},
			{Call: metrics.Load, Times: measured(time.Millisecond, 40)},
		},
		Followers: 2, Synced: 1, Batches: measured(1, 1, 4), Owned: 2, NearExpiry: 1, Silent: 0.75, Lag: 2 * time.Millisecond, Silence: 300 * time.Millisecond,
		Connections: 2, Outstanding: 1, Zxid: 0x5003, Nodes: 6, Ephemerals: 2, DataSize: 46, Sessions: 2, Uptime: 491 * time.Millisecond,
	}
}

func (f *fake) Settings() Settings {
	return Settings{
		Version: "0.1.0+dirty", ClientPort: 2181, DataDir: f.dir, TickTime: 2 * time.Second, MaxClientCnxns: 60,
		Member: f.member, Leads: f.leads, MinSessionTimeout: 4 * time.Second, MaxSessionTimeout: 3 * time.Minute, HandshakeTimeout: 10 * time.Second,
	}
}

func (f *fake) Connections() []conn.Info {
	return []conn.Info{
		{
			Remote: "/127.0.0.1:44996", Session: 0x100, Timeout: 30 * time.Second, Established: start, Queued: 1, Received: 5, Sent: 4,
			LastOp: "EXIS", LastXid: 4, LastZxid: 0x5003, LastResponse: start.Add(time.Second), LastLatency: time.Millisecond,
			Latency: latency(3, 0, 12, 12),
		},
		{Remote: "/127.0.0.1:45036", Established: start, Received: 1, LastOp: "NA", LastXid: -1, LastZxid: -1},
	}
}

func (f *fake) Sessions() []session.Info {
	return []session.Info{
		{Session: session.Session{ID: 0x100, Timeout: 30 * time.Second}, Heard: time.Second, Connected: true},
		{Session: session.Session{ID: 0x101, Timeout: 4 * time.Second}, Heard: time.Second},
	}
}

func words(f *fake, whitelist ...string) *Words {
	w := NewWords(f, whitelist)
	w.now = func() time.Time { return start }
	return w
}

// The texts are ZooKeeper 3.9's, byte for byte, with our figures.
func TestFormats(t *testing.T) {
	time.Local = time.UTC // what dump prints
	f := newFake()
	w := words(f, "*")
	version := w.version()
	for word, want := range map[string]string{
		"ruok": "imok",
		"isro": "rw",
		"crst": "Connection stats reset.\n",
		"srst": "Server stats reset.\n",
		"srvr": "Zookeeper version: " + version + "\n" + `Latency min/avg/max: 0/3.5714/12
Received: 10
Sent: 9
Connections: 2
Outstanding: 1
Zxid: 0x5003
Mode: standalone
Node count: 6
`,
		"stat": "Zookeeper version: " + version + "\n" + `Clients:
 /127.0.0.1:44996[1](queued=1,recved=5,sent=4)
 /127.0.0.1:45036[0](queued=0,recved=1,sent=0)

Latency min/avg/max: 0/3.5714/12
Received: 10
Sent: 9
Connections: 2
Outstanding: 1
Zxid: 0x5003
Mode: standalone
Node count: 6
`,
		"cons": ` /127.0.0.1:44996[1](queued=1,recved=5,sent=4,sid=0x100,lop=EXIS,est=1772366400000,to=30000,lcxid=0x4,lzxid=0x5003,lresp=1772366401000,llat=1,minlat=0,avglat=4,maxlat=12)
 /127.0.0.1:45036[0](queued=0,recved=1,sent=0)

`,
		"conf": `clientPort=2181
secureClientPort=-1
dataDir=
dataDirSize=0
dataLogDir=
dataLogSize=0
tickTime=2000
maxClientCnxns=60
minSessionTimeout=4000
maxSessionTimeout=180000
clientPortListenBacklog=-1
serverId=0
`,
		"dirs": "datadir_size: 0\nlogdir_size: 0\n",
		"dump": `SessionTracker dump:
Session Sets (2)/(2):
1 expire at Sun Mar 01 12:00:04 UTC 2026:
	0x101
1 expire at Sun Mar 01 12:00:30 UTC 2026:
	0x100
ephemeral nodes dump:
Sessions with Ephemerals (1):
0x100:
	/e
	/f
Connections dump:
Connections Sets (2)/(2):
1 expire at Sun Mar 01 12:00:12 UTC 2026:
	ip: /127.0.0.1:45036 sessionId: 0x0
1 expire at Sun Mar 01 12:00:30 UTC 2026:
	ip: /127.0.0.1:44996 sessionId: 0x100
`,
		"wchs": "2 connections watching 2 paths\nTotal watches:3\n",
		"wchc": "0x100\n\t/e\n\t/nope\n0x101\n\t/e\n\n",
		"wchp": "/e\n\t0x100\n\t0x101\n/nope\n\t0x100\n\n",
	} {
		got, known := w.Answer(word)
		if !known || got != want {
			t.Errorf("%s, %v:\n%s\nwant:\n%s", word, known, got, want)
		}
	}
	if len(f.resets) != 2 {
		t.Errorf("resets: %q", f.resets)
	}
}

func TestMonitor(t *testing.T) {
	got, _ := words(newFake(), "mntr").Answer("mntr")
	for _, want := range []string{
		"zk_server_state\tstandalone", "zk_avg_latency\t3.5714", "zk_min_latency\t0", "zk_max_latency\t12", "zk_packets_received\t10",
		"zk_packets_sent\t9", "zk_num_alive_connections\t2", "zk_outstanding_requests\t1", "zk_uptime\t491", "zk_znode_count\t6",
		"zk_watch_count\t5", "zk_ephemerals_count\t2", "zk_approximate_data_size\t46", "zk_global_sessions\t2", "zk_local_sessions\t0",
		"zk_connection_rejected\t1", "zk_auth_failed_count\t2", "zk_avg_readlatency\t3.25", "zk_cnt_updatelatency\t3", "zk_p99_updatelatency\t7", "zk_max_readlatency\t9", "zk_avg_sync_processor_batch_size\t2.5", "zk_hquorum_serving\t1",
	} {
		if !strings.Contains(got, want+"\n") {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
	for _, line := range strings.Split(strings.TrimSpace(got), "\n") {
		if !regexp.MustCompile(`^zk_[a-z0-9_]+\t\S.*$`).MatchString(line) {
			t.Errorf("line %q", line)
		}
	}
	if runs := strings.Count(got, "e+"); runs > 0 {
		t.Errorf("exponents in\n%s", got)
	}
}

// TestMonitorIsNumbers: exporters take what they do not know for a number. Who writes is
// told in words by envi.
func TestMonitorIsNumbers(t *testing.T) {
	for _, test := range []struct {
		member, leads bool
		number, words string
	}{{false, false, "-1", "each for itself"}, {true, true, "1", "here"}, {true, false, "0", "through 10.0.0.1:2182"}} {
		f := newFake()
		f.member, f.leads = test.member, test.leads
		w := words(f, "*")
		mntr, _ := w.Answer("mntr")
		for line := range strings.Lines(mntr) {
			key, value, _ := strings.Cut(strings.TrimSpace(line), "\t")
			if _, err := strconv.ParseFloat(value, 64); err != nil && key != "zk_version" && key != "zk_server_state" {
				t.Errorf("%s is %q", key, value)
			}
		}
		if envi, _ := w.Answer("envi"); !strings.Contains(mntr, "zk_hquorum_writer\t"+test.number+"\n") || !strings.Contains(envi, "hquorum.writer="+test.words+"\n") {
			t.Errorf("want %s and %s:\n%s%s", test.number, test.words, mntr, envi)
		}
	}
}

// What the parsers of go-zookeeper and kazoo ask for.
func TestVersion(t *testing.T) {
	w := words(newFake())
	pattern := `^3\.9\.6-hquorum-0\.1\.0-dirty, built on \d\d/\d\d/\d\d\d\d \d\d:\d\d UTC$`
	if v := w.version(); !regexp.MustCompile(pattern).MatchString(v) {
		t.Errorf("version %q", v)
	}
	if envi := w.envi(); !strings.HasPrefix(envi, "Environment:\nzookeeper.version=3.9.6-hquorum-") || !strings.Contains(envi, "\ngo.version=go") {
		t.Errorf("envi:\n%s", envi)
	}
}

func TestWhitelist(t *testing.T) {
	w := words(newFake(), " ruok ", "")
	for word, want := range map[string]string{
		"ruok": "imok", "mntr": "mntr is not executed because it is not in the whitelist.\n",
	} {
		if got, known := w.Answer(word); !known || got != want {
			t.Errorf("%s: %q, %v", word, got, known)
		}
	}
	if got, _ := w.Answer("srvr"); !strings.HasPrefix(got, "Zookeeper version: ") {
		t.Errorf("srvr is always answered: %q", got)
	}
	for _, word := range []string{"gtmk", "stmk", "hash", "none", ""} {
		if got, known := w.Answer(word); known || got != "" {
			t.Errorf("%q is known: %q", word, got)
		}
	}
}

func TestWhileNotServing(t *testing.T) {
	f := newFake()
	f.down = errors.New("no store")
	w := words(f, "*")
	for _, word := range w.All() {
		want := notServing
		switch word {
		case "isro":
			want = "null"
		case "envi":
			continue
		}
		if got, _ := w.Answer(word); got != want {
			t.Errorf("%s: %q", word, got)
		}
	}
	if len(f.resets) != 0 {
		t.Errorf("resets: %q", f.resets)
	}
}

// What ZooKeeper's ReadOnlyZooKeeperServer says; but ruok does not say imok where
// ordinary clients are refused.
func TestWhileReadOnly(t *testing.T) {
	f := newFake()
	f.down, f.reads = errors.New("no store"), true
	w := words(f, "*")
	for word, want := range map[string]string{
		"isro": "ro", "ruok": notServing,
		"srvr": "\nREAD-ONLY mode; serving only read-only clients\nLatency min",
		"stat": "\nREAD-ONLY mode; serving only read-only clients\nClients:\n",
		"mntr": "\nzk_server_state\tread-only\n", "conf": "clientPort=2181\n",
	} {
		if got, _ := w.Answer(word); !strings.Contains(got, want) {
			t.Errorf("%s: %q", word, got)
		}
	}
	for _, word := range []string{"srvr", "stat"} {
		if got, _ := w.Answer(word); !strings.Contains(got, "\nMode: read-only\n") {
			t.Errorf("%s: %q", word, got)
		}
	}
	if _, body := w.Health(); body != "serving only read-only clients: no store" {
		t.Errorf("health: %q", body)
	}
}

func TestSizes(t *testing.T) {
	f := newFake()
	f.dir = t.TempDir()
	for name, size := range map[string]int{"etcd/member/snap/db": 100, "etcd/member/wal/0.wal": 30, "etcd/member/wal/1.wal": 20, "LOCK": 1} {
		file := filepath.Join(f.dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, make([]byte, size), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got := words(f).dirs(); got != "datadir_size: 101\nlogdir_size: 50\n" {
		t.Errorf("dirs: %q", got)
	}
}

// TestMode: of several servers one is the leader, which is what monitors of an ensemble
// look for.
func TestMode(t *testing.T) {
	f := newFake()
	w := words(f, "*")
	for _, c := range []struct {
		member, leads bool
		want          string
		leader        string
	}{
		{false, false, "standalone", `"error" : "server is not initialized"`},
		{true, false, "follower", "\"is_leader\" : false,\n  \"leader_id\" : -1,\n  \"leader_ip\" : \"10.0.0.1\""},
		{true, true, "leader", `"is_leader" : true`},
	} {
		f.member, f.leads = c.member, c.leads
		if code, text := ask(Handler(w), "GET", "/commands/leader"); code != 200 || !strings.Contains(text, c.leader) {
			t.Errorf("%+v: %d %s", c, code, text)
		}
		srvr, _ := w.Answer("srvr")
		mntr, _ := w.Answer("mntr")
		if !strings.Contains(srvr, "\nMode: "+c.want+"\n") || !strings.Contains(mntr, "\nzk_server_state\t"+c.want+"\n") {
			t.Errorf("%+v: %q, %q", c, srvr, mntr[:80])
		}
		if c.leads != strings.Contains(mntr, "\nzk_learners\t2\nzk_synced_followers\t1\n") || c.leads != strings.Contains(mntr, "followers") {
			t.Errorf("%+v: the followers: %q", c, mntr)
		}
	}
}
