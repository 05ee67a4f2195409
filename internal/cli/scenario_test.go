package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/report"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestScenariosFireAndClearEveryRule plays the files in testdata/scenarios, whose README explains them.
func TestScenariosFireAndClearEveryRule(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	files, err := filepath.Glob("testdata/scenarios/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("got %q, %v; want scenarios", files, err)
	}
	cleared, played := map[string]bool{}, 0
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			played++
			synctest.Test(t, func(t *testing.T) { play(t, file, cleared) })
		})
	}
	for _, r := range doctor.AllRules() {
		if played == len(files) && !cleared[r.ID] {
			t.Errorf("got no scenario in which %s %s fires and clears; want one", r.ID, r.Name)
		}
	}
}

// play runs one file, and adds the rules whose findings have ended to cleared.
func play(t *testing.T, file string, cleared map[string]bool) {
	var s *simulation
	var before []doctor.Anomaly
	datadriven.RunTest(t, file, func(t *testing.T, d *datadriven.TestData) string {
		for line := range strings.Lines(d.Input) {
			if options, fresh := strings.CutPrefix(line, "three servers"); fresh {
				s, before = newSimulation(t, strings.Fields(strings.TrimPrefix(options, ", silence"))), nil
			} else if strings.TrimSpace(line) == "no hbase" {
				s, before = simulationAfter(t, nil, nil), nil
			} else {
				s.step(strings.TrimSpace(line))
			}
		}
		s.wait(0)
		text, found := s.screens(d.Cmd, d.HasArg("all"))
		for _, a := range before {
			lasts := slices.ContainsFunc(found, func(b doctor.Anomaly) bool { return b.Rule == a.Rule })
			cleared[a.Rule] = cleared[a.Rule] || !a.Early && !lasts
		}
		before = found
		return regexp.MustCompile(`\n+`).ReplaceAllString(text, "\n")
	})
}

// command runs a part of a command against the simulation's API, and returns its output and exit code.
func (s *simulation) command(format Format, run func(*job) error) (out string, code int) {
	var text strings.Builder
	err := run(&job{
		options: &options{output: format, timeout: time.Second, givesVerdict: true}, apiClient: s.client,
		page: page{w: &text, now: s.now(), zone: time.UTC},
	})
	if exit, is := errors.AsType[ExitCode](err); is || err == nil {
		return text.String(), int(exit)
	}
	return text.String(), 1
}

// screens returns the output of status, doctor and the metrics; the command that full names is shown in
// full. It fails the test if they disagree, so that -rewrite cannot approve that.
func (s *simulation) screens(full string, all bool) (string, []doctor.Anomaly) {
	ctx := s.t.Context()
	status, _ := s.command(asTable, func(j *job) error {
		o, err := j.overview(ctx)
		s.must(err)
		return printResult(j, o, showOverview)
	})
	var found doctorResult
	body, code := s.command(asJSON, func(j *job) error { return runDoctor(ctx, j, false) })
	s.must(json.Unmarshal([]byte(cmp.Or(body, "{}")), &found))
	v, series := found.Verdicts["/hbase"], s.scrape()
	if lines := strings.Count(status, "\n"); v.Up == 0 && lines > 24 {
		s.t.Errorf("got %d lines without a region server; want at most 24:\n%s", lines, status)
	}
	want := map[doctor.Health]int{monitor.Warning: 2, monitor.Critical: 3}[v.State]
	if v.State != "" && !v.Stale && len(s.l.Members().Problems) == 0 {
		metric := fmt.Sprintf("hquorum_hbase_verdict{state=%q} 1", v.State)
		word := strings.HasPrefix(strings.Replace(status, "NO HBASE", "UNCHECKED", 1), strings.ToUpper(string(v.State)))
		if code != want || !slices.Contains(series, metric) || !word {
			s.t.Errorf("got exit code %d, %q and %q; want all to say %s", code, series, status, v.State)
		}
	}
	// The alerts see only causes, so a bad verdict needs one of its severity.
	cause := regexp.MustCompile(`^hquorum_doctor_causes\{.*severity="` + string(v.State))
	if want != 0 && !slices.ContainsFunc(series, cause.MatchString) {
		s.t.Errorf("got %q; want a cause for the verdict %s", series, v.State)
	}
	text, _, _ := strings.Cut(status, "\n\n")
	switch full {
	case "status":
		text = status
	case "doctor":
		out, _ := s.command(asTable, func(j *job) error { return runDoctor(ctx, j, all) })
		text += "\n" + out
	case "incident":
		out, _ := s.command(asTable, func(j *job) error {
			return printResource(ctx, j, clusterPath("/hbase", "/incident"), nil, func(p *page, i *api.Incident) {
				showIncident(p, report.New(i.Incident, p.zone, all))
			})
		})
		text += "\n" + out
	}
	text += fmt.Sprintf("\n> doctor exits with %d\n", code)
	for _, a := range found.Rows {
		kind := strings.TrimSuffix(string(a.Severity)+", from "+a.Cause, ", from ")
		text += ">   " + a.Rule + " " + kind + ": " + report.Message(a) + "\n"
	}
	for _, a := range found.Pending {
		text += ">   " + a.Rule + " pending\n"
	}
	for _, a := range found.Silenced {
		text += ">   " + a.Rule + " silenced: " + a.Message + "\n"
	}
	for _, line := range series {
		if full == "status" || strings.Contains(line, "verdict{") {
			text += "> " + line + "\n"
		}
	}
	return text, found.Rows
}

// scrape returns the series that are not 0, without the label cluster.
func (s *simulation) scrape() (series []string) {
	families, err := s.metrics.Gather()
	s.must(err)
	for _, f := range families {
		for _, m := range f.GetMetric() {
			var labels []string
			for _, l := range m.GetLabel()[1:] {
				labels = append(labels, fmt.Sprintf("%s=%q", l.GetName(), l.GetValue()))
			}
			if value := m.GetGauge().GetValue(); value > 0 {
				series = append(series, fmt.Sprintf("%s{%s} %v", f.GetName(), strings.Join(labels, ","), value))
			}
		}
	}
	return series
}
