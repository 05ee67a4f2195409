package admin

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// receiver takes traces by OTLP/gRPC.
type receiver struct {
	collector.UnimplementedTraceServiceServer

	mu    sync.Mutex
	spans []string
	text  strings.Builder
}

// Export implements collector.TraceServiceServer.
func (r *receiver) Export(_ context.Context, request *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.text.WriteString(request.String())
	for _, resource := range request.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, span := range scope.Spans {
				r.spans = append(r.spans, span.Name)
			}
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

// TestTraces: a real receiver gets spans of what a server does, under the service's name, and nothing of what is in
// the znodes; a receiver that has gone holds nobody up.
func TestTraces(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r, server := &receiver{}, grpc.NewServer()
	collector.RegisterTraceServiceServer(server, r)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(listener)
	}()
	defer func() {
		server.Stop()
		<-done
	}()
	hquorum := startHquorum(t, "--trace-endpoint", "http://"+listener.Addr().String(), "--trace-sample", "1")
	client := busy(t, hquorum.Addr())
	client.Close()
	if err := hquorum.Stop(); err != nil { // which sends what is left
		t.Fatal(err)
	}
	r.mu.Lock()
	spans, text := slices.Clone(r.spans), r.text.String()
	r.mu.Unlock()
	for _, want := range []string{"batch", "commit", "apply", "session opened", "session ended"} {
		if !slices.Contains(spans, want) {
			t.Errorf("there is no span %q among %d", want, len(spans))
		}
	}
	if batches := strings.Count(strings.Join(spans, "\n"), "batch"); batches < 20 {
		t.Errorf("%d batches of at least 20", batches)
	}
	if !strings.Contains(text, "hquorum") || strings.Contains(text, "/a/e") || strings.Contains(text, "/none") {
		t.Errorf("the spans do not name the service, or do name znodes")
	}

	server.Stop()
	away := startHquorum(t, "--trace-endpoint", "http://"+listener.Addr().String(), "--trace-sample", "1")
	busy(t, away.Addr())
}
