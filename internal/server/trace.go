package server

import (
	"context"
	"fmt"
	stdlog "log"
	"os"
	"time"

	"github.com/go-logr/stdr"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/config"
)

// flushTime bounds how long the end waits for spans to be sent.
const flushTime = 3 * time.Second

func exportsTraces(o config.Options) bool {
	return o.TraceEndpoint+os.Getenv("OTEL_EXPORTER_OTLP_ENDPOINT")+os.Getenv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT") != ""
}

// startTraces returns a tracer, nil without an endpoint, and how it ends. Whoever
// receives the spans may be away: they are dropped then, and that is logged now and
// then.
func startTraces(ctx context.Context, o config.Options, log zerolog.Logger) (trace.Tracer, func(), error) {
	var options []otlptracegrpc.Option
	if !exportsTraces(o) {
		return nil, func() {}, nil
	}
	if o.TraceEndpoint != "" {
		options = append(options, otlptracegrpc.WithEndpointURL(o.TraceEndpoint))
	}
	sampled := log.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Minute})
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { sampled.Warn().Err(err).Msg("cannot send traces") }))
	otel.SetLogger(stdr.New(stdlog.Default())) // its own writes to stderr, which may hang
	exporter, err := otlptracegrpc.New(ctx, options...)
	if err != nil {
		return nil, nil, fmt.Errorf("--trace-endpoint: %w", err)
	}
	about, err := resource.Merge(
		resource.NewSchemaless(attribute.String("service.name", "hquorum"), attribute.String("service.version", version.Number)),
		resource.Environment(), // OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES come first
	)
	if err != nil {
		return nil, nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	provider := sdk.NewTracerProvider(sdk.WithBatcher(exporter), sdk.WithSampler(sdk.ParentBased(sdk.TraceIDRatioBased(o.TraceSample))), sdk.WithResource(about))
	end := func() {
		ctx, cancel := context.WithTimeout(context.Background(), flushTime)
		defer cancel()
		if err := provider.Shutdown(ctx); err != nil {
			log.Warn().Err(err).Msg("cannot flush the remaining traces")
		}
	}
	log.Info().Float64("sample", o.TraceSample).Msg("sending traces")
	return provider.Tracer("github.com/hquorum/hquorum"), end, nil
}
