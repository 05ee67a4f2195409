package api

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	front "github.com/hquorum/hquorum/lookout"
)

func TestOnlyReading(t *testing.T) {
	h := Handler((*front.Lookout)(watched(t, furnished())), Options{})
	for _, method := range []string{"POST", "PUT", "DELETE", "PATCH", "OPTIONS", "TRACE", "CONNECT", "MKCOL"} {
		for _, path := range []string{"/v1/clusters", "/v1/clusters/hbase/events", "/v1/openapi.json", "/nothing"} {
			w := httptest.NewRecorder()
			h.ServeHTTP(w, httptest.NewRequest(method, path, bytes.NewBufferString("{}")))
			if w.Code != http.StatusMethodNotAllowed || w.Header().Get("Allow") != "GET, HEAD" || w.Header().Get("Content-Type") != "application/problem+json" {
				t.Errorf("%s %s: %d %v %s", method, path, w.Code, w.Header(), w.Body)
			}
		}
	}
}

func TestHeaders(t *testing.T) {
	h := Handler((*front.Lookout)(watched(t, furnished())), Options{})
	for _, target := range []string{"/v1/state", "/v1/clusters/nowhere", "/v1/clusters/hbase/zkdump", "/v1/nothing"} {
		header := ask(h, target, "Origin", "http://elsewhere.example").Header()
		for name, want := range map[string]string{
			"X-Content-Type-Options": "nosniff", "Cache-Control": "no-store", "Access-Control-Allow-Origin": "",
		} {
			if got := header.Get(name); got != want {
				t.Errorf("%s: %s %q, want %q", target, name, got, want)
			}
		}
	}
}

func TestHead(t *testing.T) {
	server := httptest.NewServer(Handler((*front.Lookout)(watched(t, furnished())), Options{}))
	defer server.Close()
	for _, path := range []string{"/v1/clusters", "/v1/events"} {
		answer, err := http.Head(server.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if answer.StatusCode != http.StatusOK || answer.ContentLength <= 0 {
			t.Errorf("%s: %s, %d bytes", path, answer.Status, answer.ContentLength)
		}
	}
}

func TestETag(t *testing.T) {
	q := furnished()
	l := watched(t, q, "/hbase")
	h := Handler((*front.Lookout)(l), Options{})
	const target = "/v1/clusters/hbase/tables"
	tag := ask(h, target).Header().Get("ETag")
	for _, header := range []string{tag, `"other", ` + tag, tag[len("W/"):], "*"} {
		if w := ask(h, target, "If-None-Match", header); w.Code != http.StatusNotModified || w.Body.Len() > 0 || w.Header().Get("ETag") != tag {
			t.Errorf("If-None-Match: %s: %d, %d bytes", header, w.Code, w.Body.Len())
		}
	}
	if w := ask(h, target, "If-None-Match", `"other"`); w.Code != http.StatusOK {
		t.Errorf("another tag: %d", w.Code)
	}
	q.Write("/hbase/table/a", payload.Table{State: payload.TableDisabling}, 0)
	reach(t, l, func() bool { v, _ := l.Model().Tables("/hbase"); return v.Rows[0].State == payload.TableDisabling })
	if w := ask(h, target, "If-None-Match", tag); w.Code != http.StatusOK || w.Header().Get("ETag") == tag {
		t.Errorf("after a change: %d", w.Code)
	}
	if w := ask(h, "/v1/clusters/nowhere"); w.Header().Get("ETag") != "" {
		t.Error("a problem has an ETag")
	}
}

func TestCompression(t *testing.T) {
	h := Handler((*front.Lookout)(watched(t, furnished())), Options{})
	plain := ask(h, "/v1/openapi.json")
	for header, want := range map[string]string{
		"gzip": "gzip", "br, GZIP;q=0.5": "gzip", "gzip;q=0": "", "gzip; q=0.000": "", "br": "", "": "",
	} {
		w := ask(h, "/v1/openapi.json", "Accept-Encoding", header)
		if got := w.Header().Get("Content-Encoding"); got != want {
			t.Errorf("Accept-Encoding: %s: %q, want %q", header, got, want)
			continue
		}
		body := w.Body.Bytes()
		if want != "" {
			z, err := gzip.NewReader(w.Body)
			if err != nil {
				t.Fatal(err)
			}
			if body, err = io.ReadAll(z); err != nil {
				t.Fatal(err)
			}
		}
		if !bytes.Equal(body, plain.Body.Bytes()) {
			t.Errorf("Accept-Encoding: %s: another body", header)
		}
		if w.Header().Get("ETag") != plain.Header().Get("ETag") {
			t.Errorf("Accept-Encoding: %s: another ETag", header)
		}
	}
	if w := ask(h, "/v1/state", "Accept-Encoding", "gzip"); w.Header().Get("Content-Encoding") != "" {
		t.Error("a few bytes are compressed")
	}
}

// A time that JSON does not know fails one answer, and nothing else.
func TestUnspeakable(t *testing.T) {
	q := furnished()
	l := told(q, "/hbase")
	h := Handler((*front.Lookout)(l), Options{})
	far := time.UnixMilli(math.MaxInt64)
	l.Model().Writer().Report(hbasemodel.Event{Kind: hbasemodel.AnomalyRaised, Cluster: "/hbase", Time: far})
	if w := ask(h, "/v1/clusters/hbase/tables"); w.Code != http.StatusOK {
		t.Errorf("the tables: %d %s", w.Code, w.Body)
	}
	checkProblem(t, h, "/v1/events", http.StatusInternalServerError, "year outside of range")
	server := httptest.NewServer(h)
	defer server.Close()
	s := follow(t, server.URL, "/v1/events?after=0", "")
	if kind, _ := s.next(); kind != "missed" || s.id != fmt.Sprint(l.Model().LastEvent()) {
		t.Errorf("%s, place %s", kind, s.id)
	}
	s.answer.Body.Close()
	l.Model().Ready(q.Zxid()+2, far)
	checkProblem(t, h, "/v1/clusters/hbase/tables", http.StatusInternalServerError, "year outside of range")
}
