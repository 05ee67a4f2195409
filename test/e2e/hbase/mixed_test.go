package hbase

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// mixedLoad is the load under which the doctor is tested, as arguments of testdata/Mixed.java: the pause in
// milliseconds, and then the kind of each client.
const mixedLoad = "500 get get get scan batch increment condition wrong-put"

// quickQuotas makes HBase apply quotas within seconds.
var quickQuotas = map[string]string{
	"hbase.quota.enabled":                                          "true",
	"hbase.quota.refresh.period":                                   "10000",
	"hbase.master.quotas.observer.chore.period":                    "5000",
	"hbase.regionserver.quotas.fs.utilization.chore.period":        "10000",
	"hbase.regionserver.quotas.policy.refresher.chore.period":      "5000",
	"hbase.regionserver.quotas.region.size.reporting.chore.period": "5000",
}

// startClients starts clients of testdata/Mixed.java.
func (w *watchedCluster) startClients(table, load string) {
	w.must(w.client.Do(w.ctx, nil, strings.Fields("run Mixed "+table+" "+load)...))
}

// stopClients stops all clients, and returns how many of their calls have succeeded and failed.
func (w *watchedCluster) stopClients() (counts string) {
	w.must(w.client.Do(w.ctx, &counts, "run", "Mixed", "stop"))
	w.log("the clients' calls: %s", counts)
	return counts
}

// TestDoctorIgnoresMistakes runs clients whose calls fail or store nothing, although HBase works as intended.
func TestDoctorIgnoresMistakes(t *testing.T) {
	suite.In(t, suite.Doctor)
	peer.ShareCores(t)
	for _, version := range []peer.HBaseVersion{peer.HBase26, peer.HBase22} {
		peer.RunSideBySide(t, string(version), func(t *testing.T) {
			w := startWatchedCluster(t, peer.HBaseOptions{
				Version: version, SessionTimeout: usualTimeout, Properties: quickQuotas,
			})
			for _, c := range []struct{ setup, load, want string }{
				{"create", "5 wrong-put wrong-batch scan" + strings.Repeat(" condition", 8), "wrong-batch failed"},
				{"read-only", mixedLoad, "increment failed"},
				{"throttle", mixedLoad, ""}, // clients wait and try again
			} {
				w.stage(c.setup)
				w.awaitHealthy()
				w.startClients(judgeTable, c.load)
				for range 70 {
					time.Sleep(time.Second)
					verdicts, _ := w.verdicts()
					if slices.ContainsFunc(verdicts, func(v verdict) bool { return !v.healthy() }) {
						t.Fatalf("after %s: got %q, want HEALTHY", c.setup, verdicts)
					}
				}
				w.log("%s\n%s", w.ask(w.views()[1], "status"), w.ask(w.views()[3], "status"))
				if got := w.stopClients(); !strings.Contains(got, c.want) {
					t.Errorf("after %s: got the calls %s, want %q", c.setup, got, c.want)
				}
			}
		})
	}
}
