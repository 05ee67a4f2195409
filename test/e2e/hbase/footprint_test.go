package hbase

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// footprintTime is how long each phase of TestDefaultChecksDoNoHarm lasts.
const footprintTime = time.Minute

// footprint holds the metrics and the logs of an HBase's servers.
type footprint struct {
	// metrics are by server, bean and name.
	metrics map[string]float64
	logs    []string
}

// TestDefaultChecksDoNoHarm compares the metrics and logs of an HBase with default checks and with none, while a client
// writes. It logs each counter that differs, for the list in docs/doctor.md.
func TestDefaultChecksDoNoHarm(t *testing.T) {
	suite.In(t, suite.Routine)
	peer.ShareCores(t)
	for _, version := range []peer.HBaseVersion{peer.HBase22, peer.HBase26} {
		peer.RunSideBySide(t, string(version), func(t *testing.T) {
			w := startWatchedCluster(t, peer.HBaseOptions{
				Version: version, Masters: 1, RegionServers: 1, SessionTimeout: usualTimeout,
			})
			w.restartMasterWithWebUI()
			w.stage("create")
			w.startClients(table, "250 batch")
			defer w.stopClients()
			w.restartWithoutCounters(true)
			w.awaitHealthy()
			with := w.measure()
			w.restartWithoutCounters(false)
			time.Sleep(15 * time.Second) // until the servers have reconnected, and have updated their metrics
			w.compare(with, w.measure())
		})
	}
}

// measure returns by how much the counters and the logs grow in one phase. A slow get at its beginning must still show
// in the histograms at its end.
func (w *watchedCluster) measure() footprint {
	_, server := w.region("hbase:meta")
	_, _ = w.client.Get(w.ctx, judgeTable, "0", "f:f") // only so that the client knows the region
	before := w.footprint()
	time.AfterFunc(3*time.Second, (&stagedCluster{watchedCluster: w}).injectFault(server, "hold-gets"))
	_, _ = w.client.Get(w.ctx, judgeTable, "0", "f:f") // the row does not exist
	time.Sleep(footprintTime)
	grown := w.footprint()
	for n, log := range before.logs {
		grown.logs[n] = grown.logs[n][len(log):]
	}
	if strings.Contains(strings.Join(grown.logs, ""), "Stopping HBase metrics system") {
		return w.measure() // a region server resets its histograms by itself every 5 minutes
	}
	if got := grown.metrics["RegionServer,sub=IPC TotalCallTime_max"]; got < 2000 {
		w.t.Errorf("got %.0f ms as the longest call; want the get of 3 s", got)
	}
	for name, value := range before.metrics {
		grown.metrics[name] -= value
	}
	return grown
}

func (w *watchedCluster) footprint() footprint {
	f := footprint{metrics: map[string]float64{}}
	output := w.ask(w.views()[0], "masters", "-o", "json") + w.ask(w.views()[0], "rs", "-o", "json")
	ports := regexp.MustCompile(`"infoPort": ?([1-9]\d*)`).FindAllStringSubmatch(output, -1)
	if len(ports) != 2 {
		w.t.Fatalf("got %s; want the web ports of the master and the region server", output)
	}
	for n, role := range []string{"Master", "RegionServer"} {
		const prefix = "Hadoop:service=HBase,name="
		answer, err := http.Get("http://127.0.0.1:" + ports[n][1] + "/jmx?qry=" + prefix + role + ",*")
		w.must(err)
		var page struct{ Beans []map[string]any }
		w.must(errors.Join(json.NewDecoder(answer.Body).Decode(&page), answer.Body.Close()))
		for _, bean := range page.Beans {
			for name, value := range bean {
				f.metrics[strings.TrimPrefix(fmt.Sprint(bean["name"], " ", name), prefix)], _ = value.(float64)
			}
		}
	}
	for _, server := range w.cluster.Alive() {
		log, err := os.ReadFile(server.LogFile)
		w.must(err)
		f.logs = append(f.logs, string(log))
	}
	return f
}

func (w *watchedCluster) compare(with, without footprint) {
	statistic := regexp.MustCompile(`_(min|max|mean|median|percentile|rate)$|RangeCount`)
	for _, name := range slices.Sorted(maps.Keys(with.metrics)) {
		got, want := with.metrics[name], without.metrics[name]
		switch {
		case got > want && strings.Contains(name, " exceptions"):
			w.t.Errorf("%s: got %.0f more with the checks; want %.0f, as without them", name, got, want)
		case math.Abs(got-want) > 0.05*math.Abs(want) && !statistic.MatchString(name):
			w.log("%s: %+.0f with the checks, %+.0f without", name, got, want)
		}
	}
	stderr := regexp.MustCompile(`(?m)^.*(WARN|ERROR).*(Rpc|RPC|ipc).*$`)
	for n, log := range with.logs {
		w.log("logged with the checks:\n%s\nand without:\n%s", log, without.logs[n])
		if got := stderr.FindString(log); got != "" {
			w.t.Errorf("got %q in a log; want no complaint about a call", got)
		}
	}
}
