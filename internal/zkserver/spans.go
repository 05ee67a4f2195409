package zkserver

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	tracing "go.opentelemetry.io/otel/trace"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/shim/znode"
)

// spans tells a tracer what the server does: a span a batch of writes, a session's
// opening, moves and end, and requests that took long. It tells neither paths nor
// data. Without a tracer it is nil, and costs nothing.
type spans struct{ tracer tracing.Tracer }

func newSpans(t tracing.Tracer) *spans {
	if t == nil {
		return nil
	}
	return &spans{tracer: t}
}

// call tells of a call that the store failed.
func (s *spans) call(d metrics.StoreCall) {
	if s == nil || d.Err == nil {
		return
	}
	_, span := s.tracer.Start(context.Background(), "store "+d.Call.String(), tracing.WithTimestamp(d.Began), tracing.WithSpanKind(tracing.SpanKindClient))
	span.SetStatus(codes.Error, d.Err.Error())
	span.End(tracing.WithTimestamp(d.Began.Add(d.Took)))
}

// batch tells of a batch that was applied and answered just now.
func (s *spans) batch(b commit.Committed) {
	if s == nil {
		return
	}
	now, stored := time.Now(), b.Began.Add(b.Took)
	ctx, span := s.tracer.Start(context.Background(), "batch", tracing.WithTimestamp(b.Began), tracing.WithAttributes(attribute.Int("hquorum.writes", b.Writes)))
	if span.IsRecording() {
		_, commit := s.tracer.Start(ctx, "commit", tracing.WithTimestamp(b.Began), tracing.WithSpanKind(tracing.SpanKindClient),
			tracing.WithAttributes(attribute.Int("hquorum.ops", b.Ops), attribute.Int("hquorum.compares", b.Compares)))
		commit.End(tracing.WithTimestamp(stored))
		_, apply := s.tracer.Start(ctx, "apply", tracing.WithTimestamp(stored))
		apply.End(tracing.WithTimestamp(now))
	}
	span.End(tracing.WithTimestamp(now))
}

// session tells that a session was opened or moved, if rec is its record, or that
// it has ended.
func (s *spans) session(id znode.SessionID, rec *record.Session) {
	if s == nil {
		return
	}
	name := "session ended"
	attributes := []attribute.KeyValue{sessionAttribute(id)}
	if rec != nil {
		name = "session opened"
		if rec.Epoch > 0 {
			name = "session moved"
		}
		attributes = append(attributes, attribute.String("hquorum.server", rec.Server), attribute.Int64("hquorum.timeout_ms", int64(rec.Timeout)))
	}
	_, span := s.tracer.Start(context.Background(), name, tracing.WithAttributes(attributes...))
	span.End()
}

// slow is for conn.Options.
func (s *spans) slow() func(conn.Slow) {
	if s == nil {
		return nil
	}
	return func(slow conn.Slow) {
		_, span := s.tracer.Start(context.Background(), "slow request", tracing.WithTimestamp(slow.Ended.Add(-slow.Took)), tracing.WithSpanKind(tracing.SpanKindServer),
			tracing.WithAttributes(sessionAttribute(slow.Session), attribute.String("client.address", slow.Address), attribute.String("hquorum.operation", slow.Op)))
		span.End(tracing.WithTimestamp(slow.Ended))
	}
}

func sessionAttribute(id znode.SessionID) attribute.KeyValue {
	return attribute.String("hquorum.session", id.Hex())
}
