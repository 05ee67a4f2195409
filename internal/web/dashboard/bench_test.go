package dashboard

import (
	"bytes"
	"context"
	"net/http"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// large is a dashboard over 2,000 region servers and 20,000 tables.
func large(b *testing.B) (*board, *sourcetest.Quorum) {
	b.Helper()
	q := sourcetest.NewQuorum(time.Now)
	q.Cluster(2000, 20000)
	l := monitor.New(monitor.Options{Quorum: q})
	ctx, stop := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() { _ = l.Run(ctx) })
	b.Cleanup(func() { stop(); done.Wait() })
	for changes := l.Changes(); l.State().Phase != monitor.Watching; {
		if err := changes.Next(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
	return newBoard(l, Options{}), q
}

// The cost of a page, and its size.
func BenchmarkPage(b *testing.B) {
	board, _ := large(b)
	for _, p := range pages {
		b.Run(p.title, func(b *testing.B) {
			b.ReportAllocs()
			var out bytes.Buffer
			for b.Loop() {
				out.Reset()
				if err := board.view(b.Context(), p, url.Values{}).render(&out); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(out.Len()), "bytes/page")
		})
	}
}

// nobody reads a stream.
type nobody struct{ bytes int }

func (n *nobody) Header() http.Header              { return http.Header{} }
func (n *nobody) WriteHeader(int)                  {}
func (n *nobody) SetWriteDeadline(time.Time) error { return nil }
func (n *nobody) FlushError() error                { return nil }
func (n *nobody) Write(p []byte) (int, error)      { n.bytes += len(p); return len(p), nil }

// The cost that one change has for each reader of the overview, and what is sent. A
// server that comes or goes brings the grid.
func BenchmarkUpdate(b *testing.B) {
	board, q := large(b)
	states := []payload.TableState{payload.TableDisabled, payload.TableEnabled}
	n := 0
	for name, change := range map[string]func(){
		"table": func() { q.Write("/hbase/table/table12345", payload.Table{State: states[n&1]}, 0) },
		"server": func() {
			if s := sourcetest.Server(1234); n&1 == 0 {
				q.Leave("/hbase/rs/"+s.String(), hbasemodel.Departure{Cause: hbasemodel.CauseClosed})
			} else {
				q.Join("rs", s, sourcetest.ServerSession+1234)
			}
		},
		"heartbeat": func() {},
	} {
		b.Run(name, func(b *testing.B) {
			request, err := http.NewRequest(http.MethodGet, "/live", nil)
			if err != nil {
				b.Fatal(err)
			}
			to := &nobody{}
			s := &stream{board: board, page: pages[0], w: to, rc: http.NewResponseController(to), ready: map[string]time.Time{}}
			b.ReportAllocs()
			for b.Loop() {
				change()
				n++
				clear(s.ready) // each change as if it were the first for long
				if name == "heartbeat" {
					s.counted = time.Time{}
				}
				if _, err := s.look(b.Context(), request); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(to.bytes)/float64(b.N), "bytes/event")
		})
	}
}
