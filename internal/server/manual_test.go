package server

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/hquorum/hquorum/internal/testkit/reference"
	"github.com/hquorum/hquorum/internal/web"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/internal/zkserver/watch"
)

// This file generates the list of metrics in docs/metrics.md.

var update = flag.Bool("update", false, "write docs/metrics.md")

const metricsPage = "../../docs/metrics.md"

// leaderWithQuotas is a server that has every metric, including those that most servers lack.
type leaderWithQuotas struct{ admin.Source }

func (leaderWithQuotas) Serving() error           { return nil }
func (leaderWithQuotas) ReadOnly() bool           { return false }
func (leaderWithQuotas) Trouble() error           { return nil }
func (leaderWithQuotas) Damage() error            { return nil }
func (leaderWithQuotas) Watches() *watch.Manager  { return watch.New(conn.Frame) }
func (leaderWithQuotas) Settings() admin.Settings { return admin.Settings{Member: true, Leads: true} }

func (leaderWithQuotas) Figures() admin.Figures {
	return admin.Figures{Quotas: []admin.Quota{{Kept: true, Refused: 1}}, Store: []metrics.StoreReport{{}}}
}

// metricItems holds the list item for each metric, by its name.
type metricItems map[string]string

func (m metricItems) add(name, kind, help string, labels []string) {
	if len(labels) > 0 {
		kind += ", by `" + strings.Join(slices.Sorted(slices.Values(labels)), "`, `") + "`"
	}
	m[name] = reference.Item(fmt.Sprintf("**`%s`** (%s): %s", name, kind, reference.Markdown(help)))
}

func (m metricItems) addFamily(family *dto.MetricFamily) {
	var labels []string
	for _, label := range family.GetMetric()[0].GetLabel() {
		labels = append(labels, label.GetName())
	}
	m.add(family.GetName(), strings.ToLower(family.GetType().String()), family.GetHelp(), labels)
}

// description matches the text of a prometheus.Desc, which has no other way to read it.
var description = regexp.MustCompile(`fqName: "(\w+)", help: ("(?:\\.|[^"])*").*variableLabels: \{(.*?)\}`)

// addDescription adds a gauge or a counter. A description has no type, so it goes by the name.
func (m metricItems) addDescription(t *testing.T, desc *prometheus.Desc) {
	t.Helper()
	parts := description.FindStringSubmatch(desc.String())
	if parts == nil {
		t.Fatalf("got %s; want a match of %s", desc, description)
	}
	help, err := strconv.Unquote(parts[2])
	if err != nil {
		t.Fatal(err)
	}
	kind := "gauge"
	if strings.HasSuffix(parts[1], "_total") {
		kind = "counter"
	}
	m.add(parts[1], kind, help, strings.Fields(strings.ReplaceAll(parts[3], ",", " ")))
}

func allMetrics(t *testing.T) metricItems {
	t.Helper()
	words := admin.NewWords(leaderWithQuotas{}, nil)
	words.Include(func() admin.Ensemble { return admin.Ensemble{Etcd: &admin.Etcd{}} })
	registry := prometheus.NewRegistry()
	registry.MustRegister(admin.Collector(words))
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	all := metricItems{}
	for _, family := range append(families, fsyncTime(nil)) {
		all.addFamily(family)
	}
	descriptions := make(chan *prometheus.Desc)
	go func() {
		defer close(descriptions)
		web.Supervised(nil, web.Metrics(nil), web.QuorumMetrics(nil), databases{}).Describe(descriptions)
		for _, desc := range []*prometheus.Desc{quorumInfo, membersExpected, membersPresent, failuresSurvived} {
			descriptions <- desc
		}
	}()
	for desc := range descriptions {
		all.addDescription(t, desc)
	}
	return all
}

// metricTopics has the parts of the page, each with a pattern for its metrics. The first match counts.
var metricTopics = [][2]string{
	{"HBase", `^hquorum_(hbase|doctor)_`},
	{"quorum", `^hquorum_quorum_`},
	{"storage", `^hquorum_(backend|database|disk|storage|store|replica)_`},
	{"writes", `^hquorum_(commit|writes)_`},
	{"server", `^hquorum_`},
	{"ZooKeeper", ``},
}

func TestManualListsMetrics(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the metrics about file descriptors exist only on Linux")
	}
	all := allMetrics(t)
	for _, topic := range metricTopics {
		var text strings.Builder
		belongs := regexp.MustCompile(topic[1])
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if belongs.MatchString(name) {
				text.WriteString(all[name])
				delete(all, name)
			}
		}
		reference.Check(t, metricsPage, topic[0]+" metrics", text.String(), *update)
	}
}

// TestManualMissesNoMetric finds the metrics of a collector that allMetrics does not ask.
func TestManualMissesNoMetric(t *testing.T) {
	names := regexp.MustCompile(`"(hquorum_\w+)"`)
	for _, pattern := range []string{"../*/*.go", "../*/*/*.go"} {
		files, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range names.FindAllStringSubmatch(string(text), -1) {
				reference.Mentions(t, metricsPage, name[1])
			}
		}
	}
}
