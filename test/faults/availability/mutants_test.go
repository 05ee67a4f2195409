//go:build linux

package availability

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// edit replaces text that occurs exactly once in a product file.
type edit struct{ file, old, new string }

// mutant is a planted bug. faults are the faults that expose it.
type mutant struct {
	name   string
	faults []string
	edits  []edit
}

var planted = []mutant{
	{name: "a write is answered before it is committed",
		faults: []string{"etcd-no-space", "etcd-kill-leader", "etcd-stop-leader"}, edits: []edit{{
			"internal/zkserver/commit/pipeline.go", "return c.o.Store.Commit(ctx, txn)\n",
			"rev, err := c.o.Store.Commit(ctx, txn)\n" +
				"if err != nil && !errors.Is(err, store.ErrConflict) && len(txn.Ops) > 0 {\n" +
				"rev, err = c.o.Replica.Revision()+1, nil\n}\nreturn rev, err\n",
		}}},
	{name: "a session is resumed without regard to what its client has seen",
		faults: []string{"shim-late"}, edits: []edit{
			{"internal/zkserver/conn/handshake.go", "if seen <= shown.Zxid() {", "if seen <= shown.Zxid() || true {"},
			{
				"internal/zkserver/session/open.go",
				"return m.move(ctx, s, from)", "m.add(s, m.Registration())\nreturn s, nil",
			},
		}},
	{name: "the store's watch is opened without a revision", faults: []string{"shim-kill"}, edits: []edit{{
		// The first start is spared: servers that miss each other's registration fail before the round begins.
		// Later, a delay makes sure that there are changes to miss.
		"shim/store/etcd/watch.go", "s.delivered.Store(int64(from) - 1)",
		"if from > 50 {\ntime.Sleep(time.Second)\noptions = append(options, clientv3.WithRev(0))\n}\n" +
			"s.delivered.Store(int64(from) - 1)",
	}}},
	{name: "watches do not fire for what was compacted away", faults: []string{"compaction"}, edits: []edit{
		{
			"internal/zkserver/replica/load.go",
			"missed, ok := l.recordsAfter(old.head)", "missed, ok := l.recordsAfter(old.head)\nok = false",
		},
		{"internal/zkserver/replica/load.go", "d.fire(r.hooks.Event)", "_ = d"},
	}},
	{name: "a server writes behind a record that it does not know", faults: []string{"writer-stop"}, edits: []edit{{
		"internal/zkserver/commit/pipeline.go", "c.propose(b, c.flights[:c.proposed])",
		"if c.lastNumber >= 100 {\nb.txn.Compares = nil\n}\nc.propose(b, c.flights[:c.proposed])",
	}}},
	{name: "any password resumes a session", faults: []string{"client-reset"}, edits: []edit{{
		"internal/zkserver/session/open.go", "subtle.ConstantTimeCompare(rec.Password[:], password) != 1 {",
		"subtle.ConstantTimeCompare(rec.Password[:], password) != 1 && len(password) == 0 {",
	}}},
	{name: "a short session is resumed before its close is stored", faults: []string{"client-reset"}, edits: []edit{
		{"internal/zkserver/session/short.go", "if !ok {", "if !ok || true {"},
		// Other writes would store the close before the test's client is back.
		{"internal/zkserver/session/short.go", "short && m.end(ctx, s, true, func(commit.Outcome) {}) == nil",
			"short && time.AfterFunc(70*time.Millisecond, " +
				"func() { _ = m.End(m.ctx, s, func(commit.Outcome) {}) }) != nil"},
	}},
	{name: "what may have been done is tried again", faults: []string{"shim-lost-answers"}, edits: []edit{
		{"internal/zkserver/commit/applier.go", "return b.record.Head == rec.Head", "return false"},
		{"internal/zkserver/replica/metadata.go", "return r.recentHeads[i] == h, true", "return false, true"},
	}},
	{name: "the silence of clients is measured by the wall clock", faults: []string{"shim-clock"}, edits: []edit{{
		"internal/zkserver/session/manager.go", "return time.Since(m.start)",
		"return time.Duration(time.Now().UnixNano() - m.start.UnixNano())",
	}}},
	{name: "a reconnected client is not told of a deleted znode",
		faults: []string{"client-reset", "shim-kill"}, edits: []edit{{
			"internal/zkserver/conn/watches.go",
			"	for _, p := range r.Data {\n		switch n := lookup(v, p); {\n		case n == nil:\n" +
				"			c.sendMissed(nil, znode.EventDeleted, p)",
			"	for _, p := range r.Data {\n		switch n := lookup(v, p); {\n		case n == nil:\n" +
				"			c.o.Watches.AddData(p, c)",
		}}},
	{name: "a region server is taken for dead when it loses its connection",
		faults: []string{"client-reset"}, edits: []edit{{
			"internal/zkserver/crash/verdict.go", "return !accepts && unprompted && !p.portShared && p.direct(),",
			"return true || unprompted,",
		}, {
			"internal/zkserver/crash/verdict.go",
			"if t.Alive || s.vanished && t.IdleConnOpen {", "if t.Alive && false {",
		}, { // this wait outlasts the absences of the test's region servers
			"internal/zkserver/crash/verdict.go", "time.Since(s.since) < s.report.nextDueWithin():", "false:",
		}}},
	{name: "a tree is loaded without its checksum", faults: []string{"flipped-bits"}, edits: []edit{
		{"internal/storage/checksum/seal.go", "s.sealed && s.total != s.seal.total", "false"},
		{"internal/zkserver/check.go", "known && theirs.Zxid != 0", "known && false"},
	}},
	{name: "sessions age while the disks hang", faults: []string{"etcd-hung-disks"}, edits: []edit{{
		"internal/zkserver/session/expire.go", "m.paused = !m.storeAnswers()", "m.paused = false",
	}}},
	{name: "no crash is noticed", faults: []string{"client-delay"}, edits: []edit{{
		"internal/zkserver/crash/verdict.go", "d.o.Sessions.EndCrashed(p.id, epoch, p.absentSince)", "_ = epoch",
	}}},
}

// overlay writes the mutated files and their list for `go build -overlay`, and returns the list's path.
func (m mutant) overlay(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	replaced, texts := map[string]string{}, map[string]string{}
	for _, e := range m.edits {
		path := filepath.Join(root, e.file)
		if texts[path] == "" {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			texts[path] = string(text)
		}
		if n := strings.Count(texts[path], e.old); n != 1 {
			t.Fatalf("%s has %q %d times: this mutant has to follow the product", e.file, e.old, n)
		}
		texts[path] = strings.Replace(texts[path], e.old, e.new, 1)
		replaced[path] = filepath.Join(dir, strings.ReplaceAll(e.file, "/", "_"))
		if err := os.WriteFile(replaced[path], []byte(texts[path]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	list, err := json.Marshal(map[string]any{"Replace": replaced})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(path, list, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestPlantsFit checks that the mutants still apply to the product's code.
func TestPlantsFit(t *testing.T) {
	suite.In(t, suite.Planted)
	for _, m := range planted {
		t.Run(m.name, func(t *testing.T) { m.overlay(t) })
		for _, name := range m.faults {
			if faults[name] == nil {
				t.Errorf("%s: there is no fault %s", m.name, name)
			}
		}
	}
}

// TestMutants checks that each planted bug is found within twenty rounds.
func TestMutants(t *testing.T) {
	suite.In(t, suite.Planted)
	const rounds = 20
	for _, m := range planted {
		t.Run(m.name, func(t *testing.T) {
			const program = "github.com/hquorum/hquorum/cmd/hquorum"
			binary := filepath.Join(t.TempDir(), "hquorum")
			said, err := exec.Command("go", "build", "-o", binary, "-overlay", m.overlay(t), program).CombinedOutput()
			if err != nil {
				t.Fatalf("go build: %v\n%s", err, said)
			}
			t.Setenv("HQUORUM_BIN", binary)
			for i := range uint64(rounds) {
				o := options(t, *flagSeed+i)
				o.Setup, o.Faults = etcds, m.faults
				var violations []judge.Violation
				t.Run(fmt.Sprint(o.Seed), func(t *testing.T) { violations = round(t, o).Violations })
				for _, v := range violations {
					if v.Property != "P17" && v.Property != "P18" { // too vague
						t.Logf("found in round %d: %s: %s", i+1, v.Property, v.Text)
						return
					}
				}
			}
			t.Errorf("not found in %d rounds", rounds)
		})
	}
}
