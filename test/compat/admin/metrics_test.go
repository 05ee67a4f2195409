package admin

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestMetricNames: every metric that ZooKeeper's exporter shows is shown here too, of the same type and with the same
// quantiles, or has a reason why not.
func TestMetricNames(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	quotas := map[string]string{"zookeeper.enforceQuota": "true"}
	oracle, server := startZooKeeper(t, peer.ZooKeeperOptions{Exporter: true, Properties: quotas}), startHquorum(t, "--enforce-quota")
	overdo(t, busy(t, oracle.Addr()))
	overdo(t, busy(t, server.Addr()))
	theirs, ours := scrape(t, "http://"+oracle.MetricsAddr()+"/metrics"), scrape(t, "http://"+server.AdminAddr()+"/metrics")
	if len(theirs) < 150 {
		t.Fatalf("ZooKeeper shows %d metrics", len(theirs))
	}
	for _, name := range slices.Sorted(maps.Keys(theirs)) {
		want, got := theirs[name], ours[name]
		why, explained := meaningless[name]
		switch {
		case strings.HasPrefix(name, "jvm_") && name != "jvm_pause_time_ms":
		case got.kind == "" && !explained:
			t.Errorf("%s, a %s, is neither shown nor explained", name, want.kind)
		case got.kind != "" && explained:
			t.Errorf("%s is shown, and explained away: %s", name, why)
		case got.kind != "" && got.kind != want.kind:
			t.Errorf("%s is a %s, in ZooKeeper a %s", name, got.kind, want.kind)
		case got.kind != "" && (!slices.Equal(got.quantiles, want.quantiles) || !slices.Equal(got.samples, want.samples)):
			t.Errorf("%s has %q %q, in ZooKeeper %q %q", name, got.samples, got.quantiles, want.samples, want.quantiles)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(meaningless)) {
		if _, known := theirs[name]; !known {
			t.Errorf("%s is explained, but ZooKeeper does not show it", name)
		}
	}
	own := []string{"go_", "process_", "etcd_", "grpc_", "hquorum_", "os_fd_", "promhttp_"}
	for _, name := range slices.Sorted(maps.Keys(ours)) {
		if _, known := theirs[name]; !known && !slices.ContainsFunc(own, func(p string) bool { return strings.HasPrefix(name, p) }) {
			t.Errorf("%s is shown under no name of ours, and ZooKeeper has none such", name)
		}
	}
	if ours["fsynctime"].kind == "" {
		t.Error("fsynctime is not told by an embedded etcd")
	}
	_, zookeeper := get(t, "http://"+oracle.MetricsAddr()+"/metrics")
	_, hquorum := get(t, "http://"+server.AdminAddr()+"/metrics")
	if want, got := quotaLines(zookeeper), quotaLines(hquorum); len(want) != 5 || !slices.Equal(got, want) {
		t.Errorf("of quotas %q are told, by ZooKeeper %q", got, want)
	}
}

// quotaLines are what an exporter tells of quotas, as Go writes it, sorted.
func quotaLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "quota_") {
			lines = append(lines, strings.TrimSuffix(strings.Replace(strings.TrimSpace(line), ",}", "}", 1), ".0"))
		}
	}
	slices.Sort(lines)
	return lines
}
