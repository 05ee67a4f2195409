package api

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	front "github.com/hquorum/hquorum/lookout"
)

// reader reads a stream as a browser does.
type reader struct {
	t      *testing.T
	answer *http.Response
	lines  *bufio.Scanner
	id     string // what a browser would say when it comes back
}

func follow(t *testing.T, base, path, last string) *reader {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, base+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Accept", "text/event-stream")
	if last != "" {
		r.Header.Set("Last-Event-ID", last)
	}
	answer, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	if answer.StatusCode != http.StatusOK || answer.Header.Get("Content-Type") != "text/event-stream" {
		t.Fatalf("%s %s", answer.Status, answer.Header)
	}
	t.Cleanup(func() { answer.Body.Close() })
	return &reader{t: t, answer: answer, lines: bufio.NewScanner(answer.Body), id: last}
}

// next gives the next event that a page would see.
func (r *reader) next() (kind, data string) {
	r.t.Helper()
	for r.lines.Scan() {
		field, value, _ := strings.Cut(r.lines.Text(), ": ")
		switch field {
		case "":
			if data != "" {
				return kind, data
			}
			kind = ""
		case "id":
			r.id = value
		case "event":
			kind = value
		case "data":
			data += value
		}
	}
	r.t.Fatalf("the stream ended: %v", r.lines.Err())
	return "", ""
}

// table gives the name of the table that the next event is about.
func (r *reader) table() string {
	r.t.Helper()
	kind, data := r.next()
	var e hbasemodel.Event
	if err := json.Unmarshal([]byte(data), &e); err != nil {
		r.t.Fatalf("%s: %v", data, err)
	}
	if string(e.Kind) != kind || fmt.Sprint(e.ID) != r.id {
		r.t.Fatalf("event %q with id %s, but it is %q, %d", kind, r.id, e.Kind, e.ID)
	}
	return e.Name
}

// serveEvents serves q's clusters; tables are told in their order.
func serveEvents(t *testing.T, q *sourcetest.Quorum, o Options) (base string, l *monitor.Monitor) {
	t.Helper()
	l = told(q, "/hbase", "/a/b")
	server := httptest.NewServer(Handler((*front.Lookout)(l), o))
	t.Cleanup(server.Close)
	return server.URL, l
}

func makeTables(q *sourcetest.Quorum, from, to int) {
	for i := from; i < to; i++ {
		q.Write(fmt.Sprintf("/hbase/table/t%03d", i), payload.Table{State: payload.TableEnabled}, 0)
	}
}

// A reader that is cut again and again, and comes back each time, sees every event
// once.
func TestStreamResumes(t *testing.T) {
	q := furnished()
	base, _ := serveEvents(t, q, Options{})
	s := follow(t, base, "/v1/clusters/hbase/events", "")
	made := 0
	for round := range 12 {
		makeTables(q, made, made+4)
		for seen := made; seen < made+3; seen++ { // one stays unread
			if got, want := s.table(), fmt.Sprintf("t%03d", seen-round); got != want {
				t.Fatalf("round %d: %s, want %s", round, got, want)
			}
		}
		made += 4
		s.answer.Body.Close()
		s = follow(t, base, "/v1/clusters/hbase/events?after=0", s.id) // the header counts more
	}
	for seen := made - 12; seen < made; seen++ {
		if got, want := s.table(), fmt.Sprintf("t%03d", seen); got != want {
			t.Fatalf("at the end: %s, want %s", got, want)
		}
	}
}

// Where a stream begins.
func TestStreamBegins(t *testing.T) {
	q := furnished()
	base, l := serveEvents(t, q, Options{})
	makeTables(q, 0, 2)
	now := follow(t, base, "/v1/events", "")
	all := follow(t, base, "/v1/events?after=0", "")
	one := follow(t, base, fmt.Sprintf("/v1/events?after=%d", l.Model().LastEvent()-1), "")
	makeTables(q, 2, 3)
	for s, want := range map[*reader][]string{now: {"t002"}, all: {"t000", "t001", "t002"}, one: {"t001", "t002"}} {
		for _, name := range want {
			if got := s.table(); got != name {
				t.Errorf("%s, want %s", got, name)
			}
		}
	}
}

// Filters, and that the place moves on over what nobody wanted.
func TestStreamFilters(t *testing.T) {
	q := furnished()
	base, l := serveEvents(t, q, Options{})
	drains := follow(t, base, "/v1/clusters/hbase/events?kind=drain-start,drain-stop", "")
	other := follow(t, base, "/v1/clusters/a%2Fb/events", "")
	makeTables(q, 0, 1)
	q.Delete("/hbase/draining/" + rs2.String())
	q.Write("/a/b/running", payload.NewClusterUp(start), 0)
	if kind, data := drains.next(); kind != "drain-stop" || !strings.Contains(data, rs2.String()) {
		t.Errorf("%s %s", kind, data)
	}
	if kind, _ := other.next(); kind != "cluster-up" {
		t.Errorf("%s", kind)
	}
	q.Put("/hbase/draining/"+rs2.String(), []byte{}, 0)
	if kind, _ := drains.next(); kind != "drain-start" {
		t.Errorf("%s", kind)
	}
	// The last event is none of this cluster's: the place follows all the same.
	for other.id != fmt.Sprint(l.Model().LastEvent()) {
		if !other.lines.Scan() {
			t.Fatal("the stream ended")
		}
		if id, ok := strings.CutPrefix(other.lines.Text(), "id: "); ok {
			other.id = id
		}
	}
}

// The ring holds 64 events; who comes back after more is told.
func TestStreamMissed(t *testing.T) {
	q := furnished()
	base, l := serveEvents(t, q, Options{})
	before := l.Model().LastEvent()
	makeTables(q, 0, 100)
	s := follow(t, base, "/v1/events", fmt.Sprint(before))
	if kind, data := s.next(); kind != "missed" || data != fmt.Sprintf(`{"after":%d}`, before) {
		t.Errorf("%s %s", kind, data)
	}
	if s.id != fmt.Sprint(before+36) {
		t.Errorf("place %s, want %d", s.id, before+36)
	}
	if got := s.table(); got != "t036" {
		t.Errorf("first is %s", got)
	}
	// An id of a process whose clock ran ahead.
	s = follow(t, base, "/v1/events", fmt.Sprint(before+1e9))
	if kind, _ := s.next(); kind != "missed" {
		t.Errorf("%s", kind)
	}
}

// Streams end with the server's life, so that its shutdown ends.
func TestStreamsEndWithTheServer(t *testing.T) {
	life, end := context.WithCancel(t.Context())
	l := watched(t, furnished())
	server := httptest.NewServer(Handler((*front.Lookout)(l), Options{Context: life}))
	defer server.Close()
	s := follow(t, server.URL, "/v1/events", "")
	end()
	if _, err := io.Copy(io.Discard, s.answer.Body); err != nil {
		t.Error(err)
	}
	if err := server.Config.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestStreamsAreBounded(t *testing.T) {
	base, _ := serveEvents(t, furnished(), Options{Streams: 1})
	s := follow(t, base, "/v1/events", "")
	r, _ := http.NewRequest(http.MethodGet, base+"/v1/events", nil)
	r.Header.Set("Accept", "text/event-stream")
	answer, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	if answer.StatusCode != http.StatusServiceUnavailable || answer.Header.Get("Retry-After") == "" {
		t.Errorf("%s", answer.Status)
	}
	s.answer.Body.Close()
}

// connection is a ResponseWriter on a connection that may be slow.
type connection struct {
	header http.Header
	conn   net.Conn
}

func (c *connection) Header() http.Header                 { return c.header }
func (c *connection) WriteHeader(int)                     {}
func (c *connection) Write(p []byte) (int, error)         { return c.conn.Write(p) }
func (c *connection) SetWriteDeadline(at time.Time) error { return c.conn.SetWriteDeadline(at) }
func (c *connection) FlushError() error                   { return nil }

// streamTo streams events to a connection, and closes it at the end.
func streamTo(h http.Handler, conn net.Conn) {
	r := httptest.NewRequest(http.MethodGet, "/v1/events", nil)
	r.Header.Set("Accept", "text/event-stream")
	h.ServeHTTP(&connection{http.Header{}, conn}, r)
	conn.Close()
}

func TestHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			streamTo(Handler((*front.Lookout)(told(newQuorum())), Options{}), ours)
		}()
		began := time.Now()
		lines := bufio.NewScanner(theirs)
		for beats := 0; beats < 3 && lines.Scan(); {
			if strings.HasPrefix(lines.Text(), ":") {
				beats++
				if silent := time.Since(began); silent != time.Duration(beats)*15*time.Second {
					t.Errorf("beat %d after %v", beats, silent)
				}
			}
		}
		theirs.Close()
		<-ended
	})
}

// A reader that takes nothing is cut when its time is over; it holds nobody up.
func TestSlowReaderIsCut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		ended := make(chan time.Duration, 1)
		began := time.Now()
		go func() {
			streamTo(Handler((*front.Lookout)(told(newQuorum())), Options{}), ours)
			ended <- time.Since(began)
		}()
		lines := bufio.NewReader(theirs)
		for range 3 { // retry, id and an empty line; then nothing is read
			if _, err := lines.ReadString('\n'); err != nil {
				t.Fatal(err)
			}
		}
		if took := <-ended; took != heartbeat+requestTimeout {
			t.Errorf("cut after %v", took)
		}
		if _, err := io.Copy(io.Discard, theirs); err != nil && !errors.Is(err, io.ErrClosedPipe) {
			t.Error(err)
		}
	})
}

func TestEventList(t *testing.T) {
	q := furnished()
	l := told(q, "/hbase", "/a/b")
	h := Handler((*front.Lookout)(l), Options{})
	before := l.Model().LastEvent()
	if e := read[Events](t, h, "/v1/events"); len(e.Rows) != 0 || e.Rows == nil || e.Missed || e.Last != before {
		t.Errorf("none: %+v", e)
	}
	makeTables(q, 0, 6)
	q.Write("/a/b/running", payload.NewClusterUp(start), 0)
	for _, c := range []struct {
		target string
		want   string
		last   uint64
	}{
		{"/v1/events", "t000 t001 t002 t003 t004 t005 cluster-up", before + 7},
		{"/v1/events?limit=2", "t005 cluster-up", before + 7},
		{"/v1/events?after=0&limit=2", "t000 t001", before + 2},
		{fmt.Sprintf("/v1/events?after=%d&limit=2", before+2), "t002 t003", before + 4},
		{fmt.Sprintf("/v1/events?after=%d", before+7), "", before + 7},
		{"/v1/events?kind=cluster-up", "cluster-up", before + 7},
		{"/v1/events?kind=cluster-up&after=0&limit=1", "cluster-up", before + 7},
		{"/v1/clusters/hbase/events?limit=1", "t005", before + 7},
		{"/v1/clusters/hbase/events?after=0&limit=6", "t000 t001 t002 t003 t004 t005", before + 6},
	} {
		e := read[Events](t, h, c.target)
		var got []string
		for _, row := range e.Rows {
			name := row.Name
			if name == "" {
				name = string(row.Kind)
			}
			got = append(got, name)
		}
		if strings.Join(got, " ") != c.want || e.Last != c.last || e.Missed {
			t.Errorf("%s: %q, last +%d, missed %v; want %q, +%d", c.target, got, e.Last-before, e.Missed, c.want, c.last-before)
		}
	}
	makeTables(q, 10, 100)
	if e := read[Events](t, h, fmt.Sprintf("/v1/events?after=%d&limit=1", before+1)); !e.Missed || len(e.Rows) != 1 || e.Rows[0].ID != e.Last {
		t.Errorf("after the ring went round: %+v", e)
	}
}

func TestStreamOfAClusterReportsOutages(t *testing.T) {
	q := furnished()
	base, l := serveEvents(t, q, Options{})
	s := follow(t, base, "/v1/clusters/hbase/events", "")
	q.Go(errors.New("zk1 refuses"))
	ctx, stop := context.WithCancel(t.Context())
	hbasemodel.Pursue(ctx, q, l.Model(), func(error) { stop() })
	if kind, data := s.next(); kind != "view-lost" || !strings.Contains(data, "zk1 refuses") {
		t.Errorf("got the event %s, %s; want view-lost with its reason", kind, data)
	}
}
