package server

import (
	"context"
	"errors"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
)

// nowhere is a storage without members.
type nowhere struct{}

func (nowhere) Databases(context.Context) []backend.DatabaseStatus { return nil }

func (nowhere) Disks() []backend.Disk { return nil }
func (nowhere) Warnings() []error     { return nil }

// somewhere is a storage of two members, one of which is away.
type somewhere struct{}

func (somewhere) Databases(context.Context) []backend.DatabaseStatus {
	return []backend.DatabaseStatus{
		{Endpoint: "https://user:secret@e1:2379", Database: backend.Database{Size: 300, InUse: 200, Quota: 1000},
			Alarms: []string{"NOSPACE"}, HasLeader: true, Term: 7, Flush: 2 * time.Millisecond},
		{Endpoint: "e2:2379", Err: errors.New("away")},
	}
}

func (somewhere) Disks() []backend.Disk {
	return []backend.Disk{{Dir: "/data", Flush: 600 * time.Millisecond, Problem: errors.New("slow")}}
}

func (somewhere) Warnings() []error { return []error{errors.New("slow"), zkserver.ErrDamaged} }

func TestDatabases(t *testing.T) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(databases{somewhere{}, backend.KindEtcd, "3.6.5"})
	w := httptest.NewRecorder()
	admin.MetricsHandler(registry).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	var got []string
	for line := range strings.Lines(w.Body.String()) {
		if !strings.HasPrefix(line, "#") {
			got = append(got, strings.TrimSpace(line))
		}
	}
	want := []string{
		`hquorum_backend_alarms{endpoint="e1:2379"} 1`,
		`hquorum_backend_damaged_members 1`,
		`hquorum_backend_flush_seconds{endpoint="e1:2379"} 0.002`,
		`hquorum_backend_has_leader{endpoint="e1:2379"} 1`,
		`hquorum_backend_info{kind="etcd",version="3.6.5"} 1`,
		`hquorum_backend_raft_term{endpoint="e1:2379"} 7`,
		`hquorum_backend_up{endpoint="e1:2379"} 1`,
		`hquorum_backend_up{endpoint="e2:2379"} 0`,
		`hquorum_database_in_use_bytes{endpoint="e1:2379"} 200`,
		`hquorum_database_quota_bytes{endpoint="e1:2379"} 1000`,
		`hquorum_database_size_bytes{endpoint="e1:2379"} 300`,
		`hquorum_disk_flush_seconds{dir="/data"} 0.6`,
		`hquorum_disk_trouble{dir="/data"} 1`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	problems, err := promlint.NewWithMetricFamilies(families).Lint()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		t.Errorf("%s: %s", p.Metric, p.Text)
	}
}

// etcd's metrics are told where it runs in this process, and its fsyncs then are
// ZooKeeper's fsynctime.
func TestEtcdMetrics(t *testing.T) {
	registry := prometheus.NewRegistry()
	fsync := prometheus.NewHistogram(prometheus.HistogramOpts{Name: "etcd_disk_wal_fsync_duration_seconds", Buckets: []float64{0.001, 0.002, 0.004}})
	other := prometheus.NewCounter(prometheus.CounterOpts{Name: "go_something_total"})
	registry.MustRegister(fsync, other)
	for _, seconds := range []float64{0.0005, 0.0015, 0.0015, 0.003} {
		fsync.Observe(seconds)
	}
	names := func(embedded bool) (list []string, median, sum float64) {
		families, err := etcdMetrics{registry, embedded}.Gather()
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range families {
			if list = append(list, f.GetName()); f.GetName() == "fsynctime" {
				s := f.Metric[0].GetSummary()
				median, sum = s.Quantile[0].GetValue(), s.GetSampleSum()
			}
		}
		return list, median, sum
	}
	if list, _, _ := names(false); len(list) != 1 || list[0] != "go_something_total" {
		t.Errorf("with etcd elsewhere: %q", list)
	}
	list, median, sum := names(true)
	if len(list) != 3 || median != 2 || math.Abs(sum-6.5) > 1e-9 {
		t.Errorf("with etcd here: %q, median %v ms, sum %v ms", list, median, sum)
	}
}
