package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/server"
	"github.com/hquorum/hquorum/internal/testkit/etcdtest"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/quorum"
)

func TestServerFlag(t *testing.T) {
	for _, c := range []struct {
		text string
		want payload.ServerName // the zero value: refused
	}{
		{"a.example,16000", payload.ServerName{Host: "a.example", Port: 16000, StartCode: noon.UnixMilli()}},
		{"a.example,16000,7", payload.ServerName{Host: "a.example", Port: 16000, StartCode: 7}},
		{"a.example,16000,0", payload.ServerName{Host: "a.example", Port: 16000}},
		{"a.example", payload.ServerName{}},
		{"a.example,99999", payload.ServerName{}},
		{"a.example,1,-1", payload.ServerName{}},
		{",1,1", payload.ServerName{}},
		{"", payload.ServerName{}},
	} {
		var f serverFlag
		err := f.Set(c.text)
		var got payload.ServerName
		if err == nil {
			got, err = f.startedAt(noon)
		}
		if got != c.want || (err == nil) != (c.want.Host != "") {
			t.Errorf("%q: %v, %v", c.text, got, err)
		}
	}
}

func TestStopTime(t *testing.T) {
	for _, c := range []struct {
		said, session, want time.Duration // 0: refused
	}{
		{0, 30 * time.Second, 6 * time.Second}, {2 * time.Second, 4 * time.Second, 2 * time.Second},
		{2001 * time.Millisecond, 4 * time.Second, 0}, {-1, time.Minute, 0},
	} {
		got, err := stopTimeout(c.said, c.session)
		if got != c.want || (err == nil) != (c.want > 0) {
			t.Errorf("%v of %v: %v, %v", c.said, c.session, got, err)
		}
	}
}

// TestTheTerminalGoes: that is a first signal, never a second.
func TestTheTerminalGoes(t *testing.T) {
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("run by nohup")
	}
	heard := make(chan os.Signal, 1) // else the last may come when nobody listens for it
	signal.Notify(heard, syscall.SIGHUP)
	defer signal.Stop(heard)
	ctx, stop := server.NotifyWorking(t.Context())
	defer stop()
	second, forget := server.NotifySecond()
	defer forget()
	for range 3 {
		if err := syscall.Kill(os.Getpid(), syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		<-heard
	}
	<-ctx.Done()
	select {
	case <-second:
		t.Error("it counts as a second signal")
	default:
	}
}

func TestReasons(t *testing.T) {
	for reason, want := range map[error]string{
		election.ErrResigned: "resigned", election.ErrDeposed: "deposed", election.ErrDoubt: "in-doubt",
		fmt.Errorf("%w: expired", election.ErrSession): "session-ended",
	} {
		if got := termEndReason(reason); got != want {
			t.Errorf("%v: %s", reason, got)
		}
	}
	o := options{credentials: Credentials{identities: []zkclient.Identity{{Scheme: "digest",
		Credentials: []byte("ann:secret")}}, user: "bob"}}
	err := o.explainDenied("deleting /hbase/master", fmt.Errorf("x: %w", zk.ErrNoAuth))
	if text := err.Error(); !strings.Contains(text, "deleting /hbase/master: permission denied") || !strings.HasSuffix(text, "you are digest:ann and sasl:bob") {
		t.Error(err)
	}
}

// TestNobodyInOffice: the exit code says so wherever that is asked, also before anybody
// stood.
func TestNobodyInOffice(t *testing.T) {
	empty, _ := serve(t, newQuorum())
	for _, args := range []string{"", "--cluster /app", "-o json"} {
		out, _, err := run(t, nil, append(strings.Fields("elect status "+args), "--admin", empty)...)
		var verdict ExitCode
		if !errors.As(err, &verdict) || verdict != Vacant || !strings.Contains(out, "none") && !strings.Contains(out, `"backups"`) {
			t.Errorf("%s: %v, %q", args, err, out)
		}
	}
}

// TestWhereTheQuorumIs: flags come before the environment, and two ways are refused.
func TestWhereTheQuorumIs(t *testing.T) {
	for _, c := range []struct {
		args          string
		env           map[string]string
		zk, endpoints string
		prefix        string
		err           string
	}{
		{zk: defaultZK, prefix: "/hquorum/"},
		{env: map[string]string{"HQUORUM_ZK": "a,b"}, zk: "a,b", prefix: "/hquorum/"},
		{env: map[string]string{"HQUORUM_ETCD_ENDPOINTS": "e1,e2", "HQUORUM_PREFIX": "/x/"}, endpoints: "e1,e2", prefix: "/x/"},
		{args: "--prefix /y/", env: map[string]string{"HQUORUM_ETCD_ENDPOINTS": "e", "HQUORUM_PREFIX": "/x/"}, endpoints: "e", prefix: "/y/"},
		{args: "--zk a", env: map[string]string{"HQUORUM_ETCD_ENDPOINTS": "e"}, zk: "a", prefix: "/hquorum/"},
		{args: "--etcd-endpoints e", env: map[string]string{"HQUORUM_ZK": "a"}, endpoints: "e", prefix: "/hquorum/"},
		{env: map[string]string{"HQUORUM_ETCD_ENDPOINTS": "e", "HQUORUM_ZK": "a"}, err: "both set"},
		{args: "--zk a --etcd-endpoints e", err: "both name the quorum"},
		{args: "--etcd-endpoints e --prefix /hquorum", err: "--prefix"},
		{args: "--cluster a//b", err: "--cluster"},
		{args: "--timeout 0s", err: "--timeout 0s"},
		{args: "--session-timeout -1s", err: "--session-timeout -1s"},
	} {
		s := options{longRunning: true}
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		s.registerSession(flags)
		if err := flags.Parse(strings.Fields(c.args)); err != nil {
			t.Fatal(err)
		}
		err := s.resolve(environment{lookup: func(name string) (string, bool) { v, ok := c.env[name]; return v, ok }, machine: bare})
		if c.err != "" {
			if err == nil || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%+v: %v", c, err)
			}
			continue
		}
		if err != nil || strings.Join(s.zk, ",") != c.zk || strings.Join(s.etcd.Endpoints, ",") != c.endpoints || s.etcd.Prefix != c.prefix {
			t.Errorf("%+v: %q, %q, %q, %v", c, s.zk, s.etcd.Endpoints, s.etcd.Prefix, err)
		}
	}
}

// lasting is a command that runs until it is stopped.
type lasting struct {
	stop  context.CancelFunc
	next  func() string // lines of stdout, "" at the end
	ended func() error
}

func start(t *testing.T, args ...string) *lasting {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	reader, writer := io.Pipe()
	root := newTestRoot(nil)
	root.SetOut(writer)
	root.SetErr(io.Discard)
	root.SetArgs(args)
	var err error
	var running sync.WaitGroup
	running.Go(func() {
		err = root.ExecuteContext(ctx)
		writer.Close()
	})
	l := &lasting{stop: cancel, next: newLines(reader), ended: func() error { running.Wait(); return err }}
	t.Cleanup(func() { cancel(); running.Wait() })
	return l
}

// TestDirectlyOnEtcd: two candidates and a region server, without a quorum that
// listens.
func TestDirectlyOnEtcd(t *testing.T) {
	e := etcdtest.Start(t)
	where := []string{"--etcd-endpoints", e.Endpoint(), "--session-timeout", "10s", "-o", "json"}
	decode := func(line string) (v electedEvent) {
		t.Helper()
		if err := json.Unmarshal([]byte(line), &v); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		return v
	}
	a := start(t, append([]string{"elect", "campaign", "--server", "a.example,16000,1"}, where...)...)
	first := decode(a.next())
	if first.Event != "elected" || first.Server.Host != "a.example" || !first.Queued || first.Epoch == 0 {
		t.Errorf("%+v", first)
	}
	b := start(t, append([]string{"elect", "campaign", "--server", "127.0.0.1,2,1"}, where...)...)
	r := start(t, append([]string{"rs", "register", "--server", "r.example,16020,1"}, where...)...)
	if got := decode(r.next()); got.Event != "registered" {
		t.Errorf("%+v", got)
	}
	list, _, err := run(t, nil, "rs", "drain", "add", "r.example,16020,1", "--etcd-endpoints", e.Endpoint())
	if err != nil || list != "r.example,16020,1 is on the list\n" {
		t.Errorf("%q, %v", list, err)
	}
	a.stop()
	if got := decode(a.next()); got.Event != "lost" || a.ended() != nil {
		t.Errorf("%+v, %v", got, a.ended())
	}
	second := decode(b.next())
	if second.Server.Host != "127.0.0.1" || second.Epoch <= first.Epoch {
		t.Errorf("%+v after %+v", second, first)
	}
	// Neither a wrong name nor the right one deposes a living master, but deleting its znode does.
	for _, name := range []string{"a.example,16000,1", "127.0.0.1,2,1"} {
		_, _, err := run(t, nil, "elect", "resign", "--server", name, "--etcd-endpoints", e.Endpoint())
		if err == nil || !strings.Contains(err.Error(), "nothing was deleted") {
			t.Errorf("elect resign --server %s = %v; want a refusal", name, err)
		}
	}
	o := &options{timeout: time.Minute, sessionTimeout: time.Minute}
	o.etcd.Endpoints, o.etcd.Prefix = []string{e.Endpoint()}, "/hquorum/"
	if err := o.inSession(t.Context(), func(ctx context.Context, c *quorum.Session) error {
		return c.Delete(ctx, "/hbase/master", -1)
	}); err != nil {
		t.Fatal(err)
	}
	var verdict ExitCode
	if got := decode(b.next()); got.Event != "lost" || !errors.As(b.ended(), &verdict) || verdict != TempFail {
		t.Errorf("%+v, %v", got, b.ended())
	}
	r.stop()
	if err := r.ended(); err != nil {
		t.Error(err)
	}
}
