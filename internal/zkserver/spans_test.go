package zkserver

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
)

func newRecorder(t *testing.T) (*spans, *tracetest.SpanRecorder) {
	t.Helper()
	recorder := tracetest.NewSpanRecorder()
	provider := sdk.NewTracerProvider(sdk.WithSpanProcessor(recorder))
	t.Cleanup(func() { _ = provider.Shutdown(context.Background()) })
	return newSpans(provider.Tracer("test")), recorder
}

// A batch's span holds its commit and its apply, by the times that were measured.
func TestSpansOfABatch(t *testing.T) {
	s, recorder := newRecorder(t)
	began := time.Now().Add(-100 * time.Millisecond)
	// The batch tells of this call.
	s.call(metrics.StoreCall{Call: metrics.Commit, Began: began, Took: 60 * time.Millisecond})
	s.batch(commit.Committed{Writes: 5, Ops: 7, Compares: 3, Began: began, Took: 60 * time.Millisecond})
	ended := recorder.Ended()
	if len(ended) != 3 {
		t.Fatalf("%d spans", len(ended))
	}
	stored, apply, batch := ended[0], ended[1], ended[2]
	if batch.Name() != "batch" || stored.Name() != "commit" || apply.Name() != "apply" {
		t.Errorf("spans %s, %s, %s", stored.Name(), apply.Name(), batch.Name())
	}
	if stored.Parent().SpanID() != batch.SpanContext().SpanID() || apply.Parent().SpanID() != batch.SpanContext().SpanID() {
		t.Error("commit and apply are not within the batch")
	}
	if !batch.StartTime().Equal(began) || !stored.EndTime().Equal(began.Add(60*time.Millisecond)) || !apply.StartTime().Equal(stored.EndTime()) || !batch.EndTime().Equal(apply.EndTime()) {
		t.Errorf("batch %v to %v, commit to %v, apply from %v to %v", batch.StartTime(), batch.EndTime(), stored.EndTime(), apply.StartTime(), apply.EndTime())
	}
}

func TestSpansOfTrouble(t *testing.T) {
	s, recorder := newRecorder(t)
	s.call(metrics.StoreCall{Call: metrics.Renew, Began: time.Now(), Took: time.Second, Err: errors.New("away")})
	ended := time.Now()
	s.slow()(conn.Slow{Session: 0x1a, Address: "10.0.0.1:4", Op: "MULT", Ended: ended, Took: 2 * time.Second})
	all := recorder.Ended()
	if len(all) != 2 || all[0].Name() != "store renew" || all[0].Status().Description != "away" {
		t.Fatalf("spans: %v", all)
	}
	if slow := all[1]; slow.Name() != "slow request" || slow.EndTime().Sub(slow.StartTime()) != 2*time.Second || slow.Attributes()[0].Value.AsString() != "0x1a" {
		t.Errorf("slow request: %v", all[1])
	}
}

// A server with a tracer tells of its sessions and batches, and never what is in them.
func TestServerTellsSpans(t *testing.T) {
	recorder := tracetest.NewSpanRecorder()
	provider := sdk.NewTracerProvider(sdk.WithSpanProcessor(recorder))
	store := memstore.New()
	defer store.Close()
	server, err := New(t.Context(), Config{Log: zerolog.Nop(), Tracer: provider.Tracer("test")}, store)
	if err != nil {
		t.Fatal(err)
	}
	dial := func(string, string, time.Duration) (net.Conn, error) { return server.Dial(context.Background()) }
	client, _, err := zk.Connect([]string{"127.0.0.1"}, 10*time.Second, zk.WithDialer(dial), zk.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.Create("/secretpath", []byte("secretdata"), 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	client.Close()
	if err := server.Close(); err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, span := range recorder.Ended() {
		names = append(names, span.Name())
		for _, a := range span.Attributes() {
			if strings.Contains(a.Value.String(), "secret") {
				t.Errorf("%s says %s", span.Name(), a.Value.String())
			}
		}
	}
	for _, want := range []string{"session opened", "session ended", "batch", "commit", "apply"} {
		if !slices.Contains(names, want) {
			t.Errorf("there is no %q among %q", want, names)
		}
	}
}

// Without a tracer what is told costs nothing.
func TestSpansOffCostNothing(t *testing.T) {
	s := &Server{spans: newSpans(nil)}
	if s.spans.slow() != nil {
		t.Error("somebody is told although nobody listens")
	}
	if n := testing.AllocsPerRun(100, func() {
		s.onBatch(commit.Committed{Writes: 3, Took: time.Millisecond})
		s.spans.call(metrics.StoreCall{Err: errors.ErrUnsupported})
		s.spans.session(1, nil)
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
