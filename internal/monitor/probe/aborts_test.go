package probe

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbaseclient"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

const ok = "HTTP/1.0 200 OK\r\n\r\n"

var masterIP, otherIP = netip.MustParseAddr("203.0.113.1"), netip.MustParseAddr("203.0.113.2")

// rig is a cluster whose master's web UI gives a fixed answer over a pipe. If the answer is empty, the UI hangs.
type rig struct {
	*sourcetest.Quorum
	t      *testing.T
	model  *hbasemodel.Model
	answer string
	origin netip.Addr

	mu     sync.Mutex
	dialed []string
}

func newRig(t *testing.T, answer string) *rig {
	r := &rig{Quorum: sourcetest.NewQuorum(time.Now), t: t, answer: answer, origin: masterIP}
	r.model = hbasemodel.New(hbasemodel.Options{})
	r.Cluster(100, 0)
	r.Tell(r.model)
	return r
}

// watch starts the members that have the given places in the order of turns.
func (r *rig) watch(places ...int) {
	for _, place := range places {
		go WatchAborts(r.t.Context(), AbortOptions{
			Model: r.model, Ahead: func() int { return place },
			Credentials: func(string) hbaserpc.Options { return hbaserpc.Options{Dial: r.dial} },
			Record: func(_ context.Context, all []hbasemodel.Departure) error {
				for _, d := range all {
					r.model.Departed(d)
				}
				return nil
			},
			Origins: func(context.Context) map[hbasemodel.SessionID]netip.Addr {
				return map[hbasemodel.SessionID]netip.Addr{sourcetest.MasterSession: r.origin}
			},
			Resolve: func(context.Context, string, string) ([]netip.Addr, error) { return []netip.Addr{masterIP}, nil },
		})
	}
}

func (r *rig) dial(_ context.Context, _, address string) (net.Conn, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dialed = append(r.dialed, address)
	client, server := net.Pipe()
	go func() {
		if _, err := http.ReadRequest(bufio.NewReader(server)); err == nil && r.answer != "" {
			_, _ = io.WriteString(server, r.answer) // the client may stop reading
			server.Close()
		}
	}()
	return client, nil
}

func (r *rig) requests() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.dialed)
}

// exit lets a region server exit, and returns its departure after some time.
func (r *rig) exit(n int, after time.Duration) *hbasemodel.Leaver {
	r.Leave("/hbase/rs/"+sourcetest.Server(n).String(), hbasemodel.Departure{Cause: hbasemodel.CauseWithdrawn})
	time.Sleep(after)
	left, err := r.model.Departures("/hbase")
	if err != nil {
		r.t.Fatal(err)
	}
	return left.Rows[0]
}

func TestOneMemberAsksAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, ok+dumpPage(abortReport(sourcetest.Server(1).String(), "IOE in log roller", "")))
		r.watch(0, 1, 2)
		time.Sleep(abortInterval / 2)
		const want = "aborted: IOE in log roller"
		if got := r.exit(1, 2*minInterval); got.Explanation != want || !got.Failed() {
			t.Errorf("got %+v; want a failure, %q", got, want)
		}
		if got := r.model.Events(r.model.LastEvent()-1, 1).Events[0]; got.Exit != hbasemodel.ExitAborted {
			t.Errorf("the last event is %+v; want the abort", got)
		}
		if got := r.exit(2, time.Minute); got.Words() != "stopped" || got.Failed() {
			t.Errorf("got %+v; want a stop", got)
		}
		if got := r.requests(); len(got) != 2 {
			t.Errorf("got the requests %q; want one for each exit", got)
		}
	})
}

func TestDeathDuringAnAbort(t *testing.T) {
	name := sourcetest.Server(1).String()
	for reports, want := range map[string]string{
		abortReport(name, "a coprocessor threw", ""): "aborted: a coprocessor threw",
		abortReport(name, "YouAreDeadException", ""): "crashed: ",
		"": "crashed: ",
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, ok+dumpPage(reports))
			r.watch(0, 1, 2)
			r.Leave("/hbase/rs/"+name, hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Crashed: true})
			time.Sleep(time.Minute)
			left, err := r.model.Departures("/hbase")
			if err != nil {
				t.Fatal(err)
			}
			if got := left.Rows[0]; !strings.HasPrefix(got.Explanation, want) || got.Exit == hbasemodel.ExitStopped {
				t.Errorf("with the reports %q: got %+v; want %q", reports, got, want)
			}
		})
	}
}

func TestAnotherMemberStepsIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, ok+dumpPage(""))
		r.watch(1, 2)
		if got := r.exit(1, 3*time.Second).Words(); got != "stopped" {
			t.Errorf("got %q; want stopped", got)
		}
	})
}

func TestNoEvidence(t *testing.T) {
	master := func(host string, port int32) func(*rig) {
		return func(r *rig) {
			r.Delete("/hbase/master")
			time.Sleep(time.Second)
			name := payload.ServerName{Host: host, Port: 16000, StartCode: 1}
			r.Write("/hbase/master", payload.Master{Server: name, InfoPort: port}, sourcetest.MasterSession)
		}
	}
	answer := func(text string) func(*rig) { return func(r *rig) { r.answer = text } }
	for name, c := range map[string]struct {
		stage    func(*rig)
		requests int
	}{
		"a login is needed":  {answer("HTTP/1.0 401 No\r\n\r\n" + dumpPage("")), maxAttempts},
		"a redirect":         {answer("HTTP/1.0 302 Found\r\nLocation: /other\r\n\r\n"), maxAttempts},
		"another page":       {answer(ok + "<html>"), maxAttempts},
		"the UI hangs":       {answer(""), maxAttempts},
		"a new master":       {master("m2.example", 16010), maxAttempts},
		"no web UI":          {master("m2.example", -1), 0},
		"a path in the name": {master("m2.example/stop?", 16010), 0},
		"an unknown origin":  {func(r *rig) { r.origin = netip.Addr{} }, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, ok+dumpPage(""))
			c.stage(r)
			r.watch(0)
			if got := r.exit(1, 3*time.Minute).Words(); got != "exited" || len(r.requests()) != c.requests {
				t.Errorf("%s: got %q after %q; want exited after %d requests", name, got, r.requests(), c.requests)
			}
		})
	}
}

func TestOnlyTheMastersMachineIsAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, ok+dumpPage(""))
		r.origin = otherIP
		r.watch(0)
		r.exit(1, time.Minute)
		if got, want := r.requests(), []string{otherIP.String() + ":16010"}; !slices.Equal(got, want) {
			t.Errorf("got requests to %q; want %q", got, want)
		}
	})
}

func TestManyExitsShareRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, ok+dumpPage(""))
		r.watch(0)
		for n := range 99 {
			r.exit(n, time.Second)
		}
		if got := r.exit(99, time.Minute).Words(); got != "stopped" || len(r.requests()) > burst+10 {
			t.Errorf("got %q after %d requests; want stopped after at most %d", got, len(r.requests()), burst+10)
		}
	})
}

const rule = "\n===========================================================\n"

// dumpPage returns a master's /dump with a list of aborts.
func dumpPage(list string) string {
	return "Master configuration:" + rule + "<value>secret" + strings.Repeat("x", 3*maxLineBytes) +
		"\n\nRecent regionserver aborts:" + rule + list + "\n\nLogs" + rule
}

// abortReport returns an entry of the list, as HBase 2 writes it.
func abortReport(server, reason, cause string) string {
	text := "2026-03-01T03:12:00 " + server + " reported a fatal error:\n" +
		"***** ABORTING region server " + server + ": " + reason + " *****\n"
	if cause != "" {
		text += "Cause:\n" + cause + "\n\tat org.example.Class.method(Class.java:1)\n\n"
	}
	return text
}

func TestReadDump(t *testing.T) {
	const me, earlier = "rs1,16020,2", "rs1,16020,1"
	for name, c := range map[string]struct {
		page, reason string
		complete     bool
	}{
		"no DataNode": {
			dumpPage(abortReport(me, "IOE in log roller",
				"org.apache.hadoop.ipc.RemoteException(java.io.IOException): "+
					"File /hbase/WALs/rs1,16020,2/rs1%2C16020%2C2.3 could only be written to 0 of the 1 nodes.")),
			"IOE in log roller; File /hbase/WALs/… could only be written to 0 of the 1 nodes", true,
		},
		"the reason repeats the cause": {
			dumpPage(abortReport(me, "com.example.Spy threw java.lang.LinkageError: no", "java.lang.LinkageError: no")),
			"com.example.Spy threw LinkageError: no", true,
		},
		"nested causes": {
			dumpPage(abortReport(me, "why",
				"cannot get log writer\n\tat a\nCaused by: wrapped\nCaused by: the disk is full")),
			"why; the disk is full", true,
		},
		"HBase 1": {
			dumpPage("2026-03-01T03:12:00 Region server " + me + " reported a fatal error:\n" +
				"ABORTING region server " + me + ": why\n"), "why", true,
		},
		"another's cause": {
			dumpPage(abortReport(me, "why", "") + abortReport(earlier, "other", "cause")), "why", true,
		},
		"two reports": {
			dumpPage(abortReport(me, "first", "") + abortReport(me, "second", "cause")), "first", true,
		},
		"an earlier process": {dumpPage(abortReport(earlier, "why", "")), "", true},
		"only in the log":    {dumpPage("") + abortReport(me, "why", ""), "", true},
		"cut off":            {"Recent regionserver aborts:" + rule, "", false},
		"a full list":        {dumpPage(strings.Repeat(abortReport(earlier, "why", ""), 10_000)), "", false},
		"escapes": {
			dumpPage(abortReport(me, "a\x1b[2J\r\u202e`hquorum stay`", "")), "a [2J 'hquorum stay'", true,
		},
		"a long reason": {
			dumpPage(abortReport(me, strings.Repeat("é", 1<<16), "")), strings.Repeat("é", maxTextRunes) + "…", true,
		},
	} {
		got, err := readDump(strings.NewReader(c.page), map[string]bool{me: true})
		if err != nil || got.reasons[me] != c.reason || got.complete != c.complete || len(got.reasons) > 1 {
			t.Errorf("%s: readDump = %+v, %v; want %q, complete %t", name, got, err, c.reason, c.complete)
		}
	}
}

type endless struct{}

func (endless) Read(b []byte) (int, error) { return len(b), nil }

func TestEndlessPage(t *testing.T) {
	if _, err := readDump(endless{}, nil); !errors.Is(err, errNoList) {
		t.Errorf("readDump = %v; want %v", err, errNoList)
	}
}

const fuzzed = "rs1,16020,2"

var shortPage = "Recent regionserver aborts:" + rule + abortReport(fuzzed, "why", "a\nCaused by: b") + "Logs" + rule

func wantPrintable(t *testing.T, found abortReports) {
	t.Helper()
	odd := func(r rune) bool { return r == '`' || !unicode.IsPrint(r) }
	for server, reason := range found.reasons {
		if server != fuzzed || strings.ContainsFunc(reason, odd) || len([]rune(reason)) > 2*maxTextRunes+4 {
			t.Errorf("got the reason %q for %q; want a short, printable one for %s", reason, server, fuzzed)
		}
	}
}

func FuzzDump(f *testing.F) {
	f.Add(shortPage)
	f.Fuzz(func(t *testing.T, text string) {
		found, _ := readDump(strings.NewReader(text), map[string]bool{fuzzed: true})
		wantPrintable(t, found)
	})
}

// FuzzResponse sends any bytes as the response of a master's web server, over a pipe.
func FuzzResponse(f *testing.F) {
	for _, header := range []string{"Connection: close", "Transfer-Encoding: chunked", "Content-Encoding: gzip"} {
		f.Add([]byte("HTTP/1.1 200 OK\r\n" + header + "\r\n\r\n" + shortPage))
	}
	at := netip.MustParseAddr("127.0.0.1")
	master := &hbasemodel.Master{Server: payload.ServerName{Host: "m1"}, InfoPort: 16010}
	f.Fuzz(func(t *testing.T, response []byte) {
		client, server := net.Pipe()
		go func() {
			defer server.Close()
			_, _ = http.ReadRequest(bufio.NewReader(server))
			_, _ = server.Write(response)
		}()
		o := AbortOptions{
			Resolve: func(context.Context, string, string) ([]netip.Addr, error) { return []netip.Addr{at}, nil },
			Origins: func(context.Context) map[hbasemodel.SessionID]netip.Addr {
				return map[hbasemodel.SessionID]netip.Addr{0: at}
			},
		}
		dial := func(context.Context, string, string) (net.Conn, error) { return client, nil }
		found, _ := o.fetch(t.Context(), hbaseclient.NewWebClient(hbaserpc.Options{Dial: dial}), master,
			map[string]bool{fuzzed: true})
		wantPrintable(t, found)
	})
}
