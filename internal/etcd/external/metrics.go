package external

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// This file scrapes the metrics of etcd's members, for what their status lacks: the quota, and how long their disks
// take to flush.

const (
	// These are the quotas of an etcd and of a PD that nobody has configured.
	defaultQuota = 2 << 30
	pdQuota      = 8 << 30
	// maxMetricsBytes limits how much of a member's metrics is read.
	maxMetricsBytes = 4 << 20
)

// gauges holds what a member reports only at /metrics of its client port. A field is zero if it is not known.
type gauges struct {
	id, version            string
	leads                  bool
	size, inUse, quota     int64
	flushes, flushSeconds  float64       // since the member started
	commits, commitSeconds float64       // of the database, likewise
	flush                  time.Duration // the mean since the previous scrape
	certificateEnds        time.Time
}

// get asks for a page at an endpoint, on a new connection.
func get(ctx context.Context, secrets *tls.Config, endpoint, path string) (*http.Response, error) {
	scheme := "https://"
	if secrets == nil || plain(endpoint) {
		scheme = "http://"
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+addressOf(endpoint)+path, nil)
	if err != nil {
		return nil, err
	}
	return (&http.Transport{TLSClientConfig: secrets.Clone(), DisableKeepAlives: true}).RoundTrip(req)
}

// scrape reads a member's gauges. It is no error if the member serves none.
func scrape(ctx context.Context, secrets *tls.Config, endpoint string, limit time.Duration) gauges {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	resp, err := get(ctx, secrets, endpoint, "/metrics")
	if err != nil {
		return gauges{}
	}
	defer resp.Body.Close()
	g := parseGauges(io.LimitReader(resp.Body, maxMetricsBytes))
	if resp.TLS != nil && len(resp.TLS.PeerCertificates) > 0 {
		g.certificateEnds = resp.TLS.PeerCertificates[0].NotAfter
	}
	return g
}

func parseGauges(text io.Reader) (g gauges) {
	for lines := bufio.NewScanner(text); lines.Scan(); {
		series, number, _ := strings.Cut(lines.Text(), " ")
		name, labels, _ := strings.Cut(series, "{")
		_, label, _ := strings.Cut(strings.TrimSuffix(labels, `"}`), `"`)
		value, _ := strconv.ParseFloat(number, 64) // 0 means unknown
		switch name {
		case "etcd_server_id":
			g.id = label
		case "etcd_server_version":
			g.version = label
		case "etcd_server_is_leader":
			g.leads = value == 1
		case "etcd_mvcc_db_total_size_in_bytes":
			g.size = int64(value)
		case "etcd_mvcc_db_total_size_in_use_in_bytes":
			g.inUse = int64(value)
		case "etcd_server_quota_backend_bytes":
			g.quota = int64(value)
		case "etcd_disk_wal_fsync_duration_seconds_count":
			g.flushes = value
		case "etcd_disk_wal_fsync_duration_seconds_sum":
			g.flushSeconds = value
		case "etcd_disk_backend_commit_duration_seconds_count":
			g.commits = value
		case "etcd_disk_backend_commit_duration_seconds_sum":
			g.commitSeconds = value
		}
	}
	return g
}

// after returns g, completed with the values that depend on the previous scrape. Behind a load balancer, that scrape
// may be another member's.
func (g gauges) after(before gauges) gauges {
	if n := g.flushes - before.flushes; n > 0 && g.id == before.id && g.flushSeconds > before.flushSeconds {
		g.flush = time.Duration((g.flushSeconds - before.flushSeconds) / n * float64(time.Second))
	}
	g.quota = cmp.Or(g.quota, before.quota)
	return g
}

// complete fills in the fields that a substitute status from askStatus lacks.
func (g gauges) complete(s *pb.StatusResponse) {
	s.Version, s.DbSize, s.DbSizeInUse = cmp.Or(g.version, s.Version), g.size, g.inUse
	if g.leads {
		s.Leader = s.Header.MemberId
	}
}

// database describes a member's database. A negative quota means that etcd has none.
func (g gauges) database(s *pb.StatusResponse, pd bool) membership.Database {
	d := membership.Database{Size: s.GetDbSize(), InUse: s.GetDbSizeInUse(), Quota: cmp.Or(s.GetDbSizeQuota(), g.quota)}
	usual := int64(defaultQuota)
	if pd {
		usual = pdQuota
	}
	if d.Quota == 0 && d.Size <= usual { // a larger database disproves the assumption
		d.Quota, d.QuotaAssumed = usual, true
	}
	return d
}

// diskInterval is the time between two scrapes while reads are slow.
const diskInterval = time.Second

// diskStats is what a member's metrics have shown of its disk since reads became slow. The metrics count only finished
// flushes, so a hung disk appears as one that finishes none.
type diskStats struct {
	last        gauges
	slowest     time.Duration // the longest mean flush between two scrapes
	lastFlushAt time.Time     // when a scrape last showed a finished flush
}

// after returns d, updated with a new scrape.
func (d diskStats) after(g gauges, now time.Time) diskStats {
	if g.id == "" {
		return d
	}
	// A commit of the database takes two flushes.
	flushes := g.flushes - d.last.flushes + 2*(g.commits-d.last.commits)
	seconds := g.flushSeconds - d.last.flushSeconds + g.commitSeconds - d.last.commitSeconds
	if g.id == d.last.id && flushes > 0 { // behind a load balancer, it may be another member's
		d.slowest, d.lastFlushAt = max(d.slowest, time.Duration(seconds/flushes*float64(time.Second))), now
	}
	d.last = g
	return d
}

// followDisk scrapes a member's metrics if no endpoint answers reads quickly.
func (m *monitor) followDisk(e *endpoint, scrape func() gauges) {
	m.mu.Lock()
	d, quick := e.disk, slices.ContainsFunc(m.endpoints, func(e *endpoint) bool {
		return e.works(time.Now()) && e.latency < timeouts.Slow
	})
	m.mu.Unlock()
	if quick {
		d = diskStats{}
	} else {
		d = d.after(scrape(), time.Now())
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	e.disk = d
	m.flush.Store(int64(slowestFlush(m.endpoints, time.Now())))
}

// slowestFlush returns the longest flush among the members whose disks work, or 0 unless those are a majority.
func slowestFlush(all []*endpoint, now time.Time) (slowest time.Duration) {
	working := without(all, func(e *endpoint) bool { return now.Sub(e.disk.lastFlushAt) >= timeouts.StuckFlush })
	if len(working) < majority(len(all)) {
		return 0
	}
	for _, e := range working {
		slowest = max(slowest, e.disk.slowest)
	}
	return slowest
}
