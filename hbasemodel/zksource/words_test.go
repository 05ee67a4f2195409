package zksource

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

func TestCons(t *testing.T) {
	now := time.UnixMilli(1772366500000)
	for name, c := range map[string]struct {
		text string
		want []hbasemodel.Session
	}{
		"3.9": {
			" /127.0.0.1:44996[1](queued=1,recved=5,sent=4,sid=0x100001c769c0000,lop=EXIS,est=1772366400000,to=30000,lcxid=0x4,lzxid=0x5003,lresp=8123456,llat=1,minlat=0,avglat=4,maxlat=12)\n" +
				" /127.0.0.1:44998[0](queued=0,recved=1,sent=0)\n\n",
			[]hbasemodel.Session{{
				ID: 0x100001c769c0000, Address: "127.0.0.1:44996", Connected: true, TimeoutMs: 30000, Requests: 5, Queued: 1,
				Established: time.UnixMilli(1772366400000), Shim: "s:2181",
			}},
		},
		"by the clock": {
			" /10.0.0.7:1[1](queued=0,recved=2,sent=2,sid=0xfffffffffffffffe,lop=PING,est=1772366400000,to=40000,lresp=1772366499000)\n",
			[]hbasemodel.Session{{
				ID: -2, Address: "10.0.0.7:1", Connected: true, TimeoutMs: 40000, Requests: 2,
				Established: time.UnixMilli(1772366400000), Heard: time.UnixMilli(1772366499000), Shim: "s:2181",
			}},
		},
		"names and IPv6": {
			" a.example/10.0.0.8:2[1](queued=0,recved=0,sent=0,sid=0x1,to=1)\r\n /0:0:0:0:0:0:0:1:3[1](queued=0,recved=0,sent=0,sid=0x2,to=1)\n /[fd00::2]:4[1](queued=x,recved=-1,sid=0x3)\n",
			[]hbasemodel.Session{
				{ID: 1, Address: "10.0.0.8:2", Connected: true, TimeoutMs: 1, Shim: "s:2181"},
				{ID: 2, Address: "[::1]:3", Connected: true, TimeoutMs: 1, Shim: "s:2181"},
				{ID: 3, Address: "[fd00::2]:4", Connected: true, Shim: "s:2181"},
			},
		},
		"something else": {"hello\n](\n/a[1](sid=0x0)\n[](sid=)\n", nil},
	} {
		t.Run(name, func(t *testing.T) {
			got := parseCons(c.text, "s:2181", now)
			if len(got) != len(c.want) {
				t.Fatalf("%d sessions, want %d", len(got), len(c.want))
			}
			for i := range got {
				if !reflect.DeepEqual(*got[i], c.want[i]) {
					t.Errorf("%+v\nwant %+v", *got[i], c.want[i])
				}
			}
		})
	}
}

func TestDump(t *testing.T) {
	at := time.Date(2026, 11, 21, 10, 39, 21, 0, time.UTC)
	for name, c := range map[string]struct {
		text string
		want map[hbasemodel.SessionID]dumped
	}{
		"a single server": {
			"SessionTracker dump:\nSession Sets (2)/(2):\n0 expire at Sat Nov 21 10:39:11 UTC 2026:\n2 expire at Sat Nov 21 10:39:21 UTC 2026:\n\t0x1\n\t0xffffffffffffffff\n" +
				"ephemeral nodes dump:\nSessions with Ephemerals (1):\n0x1:\n\t/hbase/rs/b c\n\t/hbase/master\n" +
				"Connections dump:\nConnections Sets (1)/(1):\n1 expire at Sat Nov 21 10:39:31 UTC 2026:\n\tip: /127.0.0.1:1 sessionId: 0x1\n",
			map[hbasemodel.SessionID]dumped{1: {expires: at, ephemerals: []string{"/hbase/master", "/hbase/rs/b c"}}, -1: {expires: at}},
		},
		"a leader": {
			"SessionTracker dump:\nGlobal Sessions(2):\n0x1\t30000ms\n0x2\t40000ms\nSession Sets (1)/(1):\n1 expire at Sat Nov 21 10:39:21 GMT 2026:\n\t0x1\n" +
				"ephemeral nodes dump:\nSessions with Ephemerals (0):\n",
			map[hbasemodel.SessionID]dumped{1: {timeoutMs: 30000, expires: at}, 2: {timeoutMs: 40000}},
		},
		"a zone that is not known here": {
			"SessionTracker dump:\nSession Sets (1)/(1):\n1 expire at Sat Nov 21 10:39:21 XYZ 2026:\n\t0x1\n",
			map[hbasemodel.SessionID]dumped{1: {}},
		},
		"something else": {"0x\n\t/a\nfoo\n\t/b\n expire at \n", map[hbasemodel.SessionID]dumped{}},
	} {
		t.Run(name, func(t *testing.T) {
			got := map[hbasemodel.SessionID]dumped{}
			for id, d := range parseDump(c.text) {
				if !d.expires.IsZero() {
					d.expires = d.expires.UTC()
				}
				got[id] = *d
			}
			if !reflect.DeepEqual(got, c.want) {
				t.Errorf("%+v\nwant %+v", got, c.want)
			}
		})
	}
}

func TestWatchesOfEitherWord(t *testing.T) {
	want := &hbasemodel.Watches{
		Total:     4,
		BySession: []hbasemodel.SessionCount{{Session: 0x100, Count: 3}, {Session: -1, Count: 1}},
		ByPath:    []hbasemodel.PathCount{{Path: "/e", Count: 3}, {Path: "/f g", Count: 1}},
	}
	for word, text := range map[string]string{
		"wchp": "/e\n\t0x100\n\t0xffffffffffffffff\n/e\n\t0x100\n/f g\n\t0x100\n\n",
		"wchc": "0x100\n\t/e\n0xffffffffffffffff\n\t/e\n0x100\n\t/e\n\t/f g\n0x0\n\t/z\n\n",
	} {
		q := newWords(t, map[string]string{word: text})
		if got, err := q.Watches(t.Context()); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v %v", word, got, err)
		}
	}
}

// newWords is a source whose servers, one a map, answer four-letter words, those
// that they allow. A nil map refuses connections.
func newWords(t *testing.T, servers ...map[string]string) *Source {
	t.Helper()
	var names []string
	for i := range servers {
		names = append(names, fmt.Sprintf("s%d", i))
	}
	source, err := New(Options{Servers: names, Dial: func(_ context.Context, _, address string) (net.Conn, error) {
		var i int
		if _, err := fmt.Sscanf(address, "s%d:2181", &i); err != nil {
			return nil, err
		}
		if servers[i] == nil {
			return nil, errDown
		}
		client, server := net.Pipe()
		go answerWord(server, servers[i])
		return client, nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	return source
}

// answerWord ends with the connection.
func answerWord(nc net.Conn, words map[string]string) {
	defer nc.Close()
	word := make([]byte, 4)
	if _, err := io.ReadFull(nc, word); err != nil {
		return
	}
	text, ok := words[string(word)]
	switch {
	case !ok:
		text = string(word) + " is not executed because it is not in the whitelist.\n"
	case text == "silence":
		_, _ = io.Copy(io.Discard, nc)
	}
	_, _ = io.WriteString(nc, text)
}

func TestAbout(t *testing.T) {
	const srvr = "Zookeeper version: 3.9.5-0123abc, built on 2026-01-01 00:00 UTC\nLatency min/avg/max: 0/0.0/0\nMode: standalone\n"
	servers := []string{"s0:2181"}
	for name, c := range map[string]struct {
		words map[string]string
		want  hbasemodel.About
	}{
		"all": {
			map[string]string{"srvr": srvr, "conf": "clientPort=2181\nmaxClientCnxns=60\njute.maxbuffer=4194304\ntickTime\n"},
			hbasemodel.About{Kind: "zookeeper", Version: "3.9.5-0123abc", Servers: servers, MaxClientCnxns: 60, MaxBuffer: 4194304},
		},
		"ZooKeeper's default": {map[string]string{"srvr": srvr}, hbasemodel.About{Kind: "zookeeper", Version: "3.9.5-0123abc", Servers: servers}},
		"nothing":             {map[string]string{}, hbasemodel.About{Kind: "zookeeper", Servers: servers}},
		"hquorum": {
			map[string]string{"srvr": "Zookeeper version: 3.9.5-hquorum-1.2, built on 2026-01-01 00:00 UTC\n", "conf": "maxClientCnxns=-1\n"},
			hbasemodel.About{Kind: "hquorum", Version: "1.2", Servers: servers},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got, err := newWords(t, c.words).About(t.Context()); err != nil || !reflect.DeepEqual(got, c.want) {
				t.Errorf("%+v %v\nwant %+v", got, err, c.want)
			}
		})
	}
}

func TestSessionsOfSeveralServers(t *testing.T) {
	source := newWords(t,
		map[string]string{
			"cons": " /10.0.0.1:1[1](queued=0,recved=9,sent=9,sid=0x1,est=1000,to=30000)\n\n",
			"dump": "SessionTracker dump:\nGlobal Sessions(2):\n0x1\t30000ms\n0x2\t40000ms\nephemeral nodes dump:\nSessions with Ephemerals (1):\n0x1:\n\t/hbase/master\n",
			"wchc": "0x1\n\t/hbase/master\n\t/hbase/running\n",
		},
		nil,
		map[string]string{
			"cons": " /10.0.0.1:2[1](queued=0,recved=1,sent=1,sid=0x1,est=2000,to=30000)\n\n",
			"dump": "SessionTracker dump:\nGlobal Sessions(2):\n0x1\t30000ms\n0x2\t40000ms\nephemeral nodes dump:\nSessions with Ephemerals (0):\n",
			"wchc": "\n",
		})
	got, err := source.Sessions(t.Context())
	if err != nil || len(got) != 2 {
		t.Fatal(got, err)
	}
	first := hbasemodel.Session{
		ID: 1, Address: "10.0.0.1:2", Connected: true, TimeoutMs: 30000, Established: time.UnixMilli(2000), Requests: 1, Watches: 2,
		Ephemerals: []string{"/hbase/master"}, Shim: "s2:2181",
	}
	if !reflect.DeepEqual(*got[0], first) || !reflect.DeepEqual(*got[1], hbasemodel.Session{ID: 2, TimeoutMs: 40000}) {
		t.Errorf("%+v %+v", *got[0], *got[1])
	}
}

// TestNotTold: the error says what to do.
func TestNotTold(t *testing.T) {
	for name, words := range map[string]map[string]string{
		"nothing":        {},
		"no dump":        {"cons": "\n"},
		"3.4, words off": {"cons": "", "wchc": "", "wchp": ""},
	} {
		source := newWords(t, words)
		_, err := source.Sessions(t.Context())
		_, also := source.Watches(t.Context())
		for _, err := range []error{err, also} {
			const want = "add cons, dump and wchc to 4lw.commands.whitelist, or ask hquorum on its admin port"
			if !errors.Is(err, hbasemodel.ErrNotTold) || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

// TestNobodyAnswersWords: one that takes connections and says nothing costs
// three seconds, one that refuses none.
func TestNobodyAnswersWords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			servers []map[string]string
			takes   time.Duration
		}{
			{[]map[string]string{nil, nil}, 0},
			{[]map[string]string{{"srvr": "silence", "cons": "silence"}}, wordTimeout},
			{[]map[string]string{{"srvr": "This ZooKeeper instance is not currently serving requests\n", "cons": "This ZooKeeper instance is not currently serving requests\n"}}, 0},
		} {
			source := newWords(t, c.servers...)
			for name, ask := range map[string]func() error{
				"about":    func() error { _, err := source.About(t.Context()); return err },
				"sessions": func() error { _, err := source.Sessions(t.Context()); return err },
			} {
				began := time.Now()
				if err := ask(); !errors.Is(err, ErrUnreachable) || time.Since(began) != c.takes {
					t.Errorf("%v: %s: %v after %v", c.servers, name, err, time.Since(began))
				}
			}
		}
	})
}
