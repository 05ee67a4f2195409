package server

import (
	"context"
	"errors"
	"math"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// storage is where the data is kept, as metrics tell of it. A backend.Backend is one.
type storage interface {
	Databases(context.Context) []backend.DatabaseStatus
	Disks() []backend.Disk
	Warnings() []error
}

// gatherer has the server's metrics, those of where the data is kept, those of Go and
// of the process and, if etcd runs in this one, etcd's own.
func gatherer(
	server prometheus.Collector, of storage, kind backend.Kind, version string, embedded bool,
) prometheus.Gatherer {
	registry := prometheus.NewRegistry()
	registry.MustRegister(server, databases{of, kind, version})
	process := etcdMetrics{prometheus.DefaultGatherer, embedded}
	return prometheus.Gatherers{registry, process}
}

// askTime bounds how long a scrape waits for where the data is kept.
const askTime = time.Second

// databases tells how where the data is kept fares.
type databases struct {
	of      storage
	kind    backend.Kind
	version string
}

var (
	backendInfo = prometheus.NewDesc("hquorum_backend_info", "Always 1: the kind of backend, and etcd's version.",
		[]string{"kind", "version"}, nil)
	backendUp = prometheus.NewDesc("hquorum_backend_up", "1 if this member of etcd reports its status.",
		[]string{"endpoint"}, nil)
	backendAlarms = prometheus.NewDesc("hquorum_backend_alarms",
		"Alarms and errors that this member of etcd reports, such as a reached quota.", []string{"endpoint"}, nil)
	databaseSize = prometheus.NewDesc("hquorum_database_size_bytes", "Size of this etcd member's database file.",
		[]string{"endpoint"}, nil)
	databaseInUse = prometheus.NewDesc("hquorum_database_in_use_bytes", "Bytes of the database file that are in use.",
		[]string{"endpoint"}, nil)
	databaseQuota = prometheus.NewDesc("hquorum_database_quota_bytes",
		"Maximum size of the database file; etcd's default if etcd does not report it.", []string{"endpoint"}, nil)
	backendLeader = prometheus.NewDesc("hquorum_backend_has_leader", "1 if this member of etcd knows a leader.",
		[]string{"endpoint"}, nil)
	backendTerm = prometheus.NewDesc("hquorum_backend_raft_term",
		"The Raft term of this member of etcd, which rises with each election.", []string{"endpoint"}, nil)
	backendFlush = prometheus.NewDesc("hquorum_backend_flush_seconds",
		"How long this etcd member's recent flushes to disk took; 0 if that is not known.", []string{"endpoint"}, nil)

	diskFlush = prometheus.NewDesc("hquorum_disk_flush_seconds",
		"The median of the last flushes in this directory, or how long one has been hanging.", []string{"dir"}, nil)
	diskTrouble = prometheus.NewDesc("hquorum_disk_trouble",
		"1 while the disk of this directory is slow, hangs or cannot be written.", []string{"dir"}, nil)
	damagedMembers = prometheus.NewDesc("hquorum_backend_damaged_members",
		"Members of an external etcd that are avoided because their data is damaged.", nil, nil)
)

// Describe implements prometheus.Collector.
func (d databases) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{backendInfo, backendUp, backendAlarms, databaseSize, databaseInUse, databaseQuota} {
		out <- desc
	}
	out <- backendLeader
	out <- backendTerm
	out <- backendFlush
	out <- diskFlush
	out <- diskTrouble
	out <- damagedMembers
}

// Collect implements prometheus.Collector.
func (d databases) Collect(out chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), askTime)
	defer cancel()
	gauge := func(desc *prometheus.Desc, v float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, v, labels...)
	}
	gauge(backendInfo, 1, string(d.kind), d.version)
	for _, disk := range d.of.Disks() {
		trouble := 0.0
		if disk.Problem != nil {
			trouble = 1
		}
		gauge(diskFlush, disk.Flush.Seconds(), disk.Dir)
		gauge(diskTrouble, trouble, disk.Dir)
	}
	damaged := slices.DeleteFunc(d.of.Warnings(), func(err error) bool { return !errors.Is(err, zkserver.ErrDamaged) })
	gauge(damagedMembers, float64(len(damaged)))
	for _, f := range d.of.Databases(ctx) {
		endpoint := f.Endpoint
		if u, err := url.Parse(endpoint); err == nil && u.Host != "" {
			endpoint = u.Host // never what else a URL may hold
		}
		if f.Err != nil {
			gauge(backendUp, 0, endpoint)
			continue
		}
		gauge(backendUp, 1, endpoint)
		gauge(backendAlarms, float64(len(f.Alarms)), endpoint)
		gauge(databaseSize, float64(f.Size), endpoint)
		gauge(databaseInUse, float64(f.InUse), endpoint)
		led := 0.0
		if f.HasLeader {
			led = 1
		}
		gauge(backendLeader, led, endpoint)
		gauge(backendTerm, float64(f.Term), endpoint)
		gauge(backendFlush, f.Flush.Seconds(), endpoint)
		if f.Quota > 0 {
			gauge(databaseQuota, float64(f.Quota), endpoint)
		}
	}
}

// etcdMetrics are those that this process registered by default: Go's, its own and,
// as etcd's server is part of it, etcd's, which say nothing unless that runs.
type etcdMetrics struct {
	all      prometheus.Gatherer
	embedded bool
}

// Gather implements prometheus.Gatherer. Where etcd runs here, its log's is ZooKeeper's
// fsynctime.
func (e etcdMetrics) Gather() ([]*dto.MetricFamily, error) {
	all, err := e.all.Gather()
	kept := all[:0]
	var fsync *dto.MetricFamily
	for _, family := range all {
		name := family.GetName()
		if !e.embedded && (strings.HasPrefix(name, "etcd_") || strings.HasPrefix(name, "grpc_") || strings.HasPrefix(name, "os_fd_")) {
			continue
		}
		if kept = append(kept, family); name == "etcd_disk_wal_fsync_duration_seconds" && len(family.Metric) == 1 {
			fsync = fsyncTime(family.Metric[0].GetHistogram())
		}
	}
	if fsync != nil {
		kept = append(kept, fsync)
	}
	return kept, err
}

// fsyncTime is a histogram of seconds as ZooKeeper tells it: a summary of
// milliseconds, with the median.
func fsyncTime(h *dto.Histogram) *dto.MetricFamily {
	median, half := math.NaN(), float64(h.GetSampleCount())/2
	for _, b := range h.GetBucket() {
		if h.GetSampleCount() > 0 && float64(b.GetCumulativeCount()) >= half {
			median = b.GetUpperBound() * 1000
			break
		}
	}
	name, help, kind := "fsynctime", "Time to flush a batch to etcd's log on disk since the start, milliseconds.",
		dto.MetricType_SUMMARY
	count, sum, share := h.GetSampleCount(), h.GetSampleSum()*1000, 0.5
	return &dto.MetricFamily{Name: &name, Help: &help, Type: &kind, Metric: []*dto.Metric{{Summary: &dto.Summary{
		SampleCount: &count, SampleSum: &sum, Quantile: []*dto.Quantile{{Quantile: &share, Value: &median}},
	}}}}
}
