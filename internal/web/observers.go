package web

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/supervisor"
)

// This file runs metric collection and page requests under the supervisor, so that a panic or a hang in them cannot
// stop the server.

// collectTimeout is how long a scrape waits for the metrics about HBase.
const collectTimeout = 4 * time.Second

var (
	observerFailed = prometheus.NewDesc("hquorum_observer_failed",
		"1 while this monitoring component hangs, or has not recovered from a panic.", []string{"part"}, nil)
	observerPanics = prometheus.NewDesc("hquorum_observer_panics_total",
		"Panics in this monitoring component.", []string{"part"}, nil)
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

// modelTimeout is how long a request waits for the model's lock.
const modelTimeout = 3 * time.Second

// supervisedPages runs the requests for the dashboard and the API as a supervised part.
type supervisedPages struct {
	part  *supervisor.Part
	model *hbasemodel.Model
	next  http.Handler

	running sync.Map // its keys are the requests that are being answered
}

// ServeHTTP implements http.Handler.
func (p *supervisedPages) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if p.hangsAt(r.URL.Path) || !p.modelAnswers() {
		refusePlainly(w, r, http.StatusServiceUnavailable,
			"this view is missing, because a part of hquorum that only observes hangs or is overloaded; see its log")
		return
	}
	p.running.Store(r, nil)
	defer p.running.Delete(r)
	err := p.part.Do(r.Context(), func(ctx context.Context) { p.next.ServeHTTP(w, r.WithContext(ctx)) })
	if err != nil {
		refusePlainly(w, r, http.StatusInternalServerError, "this view is missing: "+err.Error())
	}
}

// hangsAt reports whether an earlier request for path hangs although its client has left. Further requests for it would
// only use up the CPU.
func (p *supervisedPages) hangsAt(path string) bool {
	for key := range p.running.Range {
		if r := key.(*http.Request); r.URL.Path == path && r.Context().Err() != nil {
			return p.part.State().Hangs
		}
	}
	return false
}

func (p *supervisedPages) modelAnswers() bool {
	_, answers := supervisor.Call(p.part, modelTimeout, func() bool {
		_, ready := p.model.Observed()
		return ready
	})
	return answers
}

// refusePlainly sends an error response without the dashboard's help.
func refusePlainly(w http.ResponseWriter, r *http.Request, status int, why string) {
	if isAPI(r) {
		api.Refuse(w, status, why)
		return
	}
	http.Error(w, why, status)
}
