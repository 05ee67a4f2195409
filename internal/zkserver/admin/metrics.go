package admin

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/hquorum/hquorum/internal/zkserver/metrics"
)

// collector shows the figures to Prometheus, under the names that ZooKeeper's
// PrometheusMetricsProvider uses, and hquorum_.
type collector struct{ words *Words }

// Collector returns the server's metrics for a registry.
func Collector(w *Words) prometheus.Collector { return collector{w} }

// Describe implements prometheus.Collector; it tells nothing, which makes the
// collector an unchecked one.
func (c collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c collector) Collect(out chan<- prometheus.Metric) {
	f := c.words.figures()
	ensemble, _ := c.words.ensembleMetrics() // the program exports fsynctime, as a summary
	for _, m := range append(c.words.metrics(f), ensemble...) {
		kind := prometheus.GaugeValue
		if m.counter {
			kind = prometheus.CounterValue
		}
		out <- prometheus.MustNewConstMetric(prometheus.NewDesc(m.name, m.help, nil, nil), kind, m.value)
	}
	for _, s := range c.words.summaries(f) {
		out <- prometheus.MustNewConstSummary(prometheus.NewDesc(s.name, s.help, nil, nil), s.Count, s.Sum/s.unit, s.quantiles())
	}
	info := prometheus.NewDesc("hquorum_info", "Always 1: the version of hquorum, and of the ZooKeeper that it is "+
		"compatible with.", []string{"version", "zookeeper"}, nil)
	out <- prometheus.MustNewConstMetric(info, prometheus.GaugeValue, 1, c.words.source.Settings().Version, compatible)

	f.quotas(out)

	requests := prometheus.NewDesc("hquorum_request_seconds", "Time from request to reply.", []string{"kind"}, nil)
	out <- histogram(requests, f.Traffic.ReadTimes, second, 14, 34, "read")
	out <- histogram(requests, f.Traffic.WriteTimes, second, 14, 34, "write")
	sizes := prometheus.NewDesc("hquorum_commit_batch_writes", "Writes in a batch.", nil, nil)
	out <- histogram(sizes, f.Batches, 1, 1, 11)
	calls := prometheus.NewDesc("hquorum_store_call_seconds", "Duration of successful calls to etcd or the journal.",
		[]string{"call"}, nil)
	failures := prometheus.NewDesc("hquorum_store_failures_total", "Failed calls to etcd or the journal.",
		[]string{"call", "reason"}, nil)
	for _, r := range f.Store {
		out <- histogram(calls, r.Times, second, 14, 34, r.Call.String())
		for reason, n := range r.Failed {
			out <- prometheus.MustNewConstMetric(failures, prometheus.CounterValue, float64(n),
				r.Call.String(), metrics.FailureReason(reason).String())
		}
	}
}

const second = 1e9 // nanoseconds

// histogram has buckets at powers of two, from 2^low to 2^high of the snapshot's
// unit, two apart. Where that is a number of things, the bucket ends one below.
func histogram(
	desc *prometheus.Desc, s metrics.Snapshot, unit float64, low, high int, labels ...string,
) prometheus.Metric {
	buckets := map[float64]uint64{}
	step, below := 2, 0.0
	if unit == 1 {
		step, below = 1, 1
	}
	for exponent := low; exponent <= high; exponent += step {
		buckets[(float64(int64(1)<<exponent)-below)/unit] = s.AtMost(exponent)
	}
	return prometheus.MustNewConstHistogram(desc, s.Count, s.Sum/unit, buckets, labels...)
}

// runtimeGatherer has the server's metrics, and those of Go and the process.
func runtimeGatherer(w *Words) prometheus.Gatherer {
	registry := prometheus.NewRegistry()
	registry.MustRegister(Collector(w), collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return registry
}

// MetricsHandler answers Prometheus with what g has. What cannot be gathered is left
// out.
func MetricsHandler(g prometheus.Gatherer) http.Handler {
	return promhttp.HandlerFor(g, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError, MaxRequestsInFlight: 4})
}
