package web

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/hquorum/hquorum/internal/base/supervisor"
)

// collectTimeout is how long a scrape waits for the metrics about HBase.
const collectTimeout = 4 * time.Second

var (
	observerFailed = prometheus.NewDesc("hquorum_observer_failed",
		"1 while this observing part hangs, or has not recovered from a panic.", []string{"part"}, nil)
	observerPanics = prometheus.NewDesc("hquorum_observer_panics_total",
		"Panics in this observing part.", []string{"part"}, nil)
)

// Supervised returns a collector for the state of the parts, and for the metrics of c. If c panics or hangs, only its
// own metrics are missing.
func Supervised(parts *supervisor.Supervisor, c ...prometheus.Collector) prometheus.Collector {
	return supervisedCollector{parts, c}
}

type supervisedCollector struct {
	parts *supervisor.Supervisor
	inner []prometheus.Collector
}

// Describe implements prometheus.Collector.
func (c supervisedCollector) Describe(out chan<- *prometheus.Desc) {
	out <- observerFailed
	out <- observerPanics
	for _, inner := range c.inner {
		inner.Describe(out)
	}
}

// Collect implements prometheus.Collector.
func (c supervisedCollector) Collect(out chan<- prometheus.Metric) {
	inner, _ := supervisor.Call(c.parts.Part("metrics"), collectTimeout, c.collectInner)
	for _, m := range inner {
		out <- m
	}
	for _, part := range c.parts.States() {
		failed := 0.0
		if part.Failed {
			failed = 1
		}
		out <- prometheus.MustNewConstMetric(observerFailed, prometheus.GaugeValue, failed, part.Name)
		out <- prometheus.MustNewConstMetric(observerPanics, prometheus.CounterValue, float64(part.Panics), part.Name)
	}
}

func (c supervisedCollector) collectInner() (all []prometheus.Metric) {
	metrics := make(chan prometheus.Metric)
	var collecting supervisor.Group
	collecting.Go(context.Background(), func() {
		defer close(metrics)
		for _, inner := range c.inner {
			inner.Collect(metrics)
		}
	})
	for m := range metrics {
		all = append(all, m)
	}
	collecting.Wait()
	return all
}
