package sim

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var flagPlanted = flag.Bool("planted", false, "run TestPlanted with all bugs, each of which needs a build")

// plant is a planted bug. It replaces text that occurs exactly once in a product file.
type plant struct{ name, file, old, new string }

// planted lists bugs in how servers write, forward writes, end sessions and use their disks and the
// journal. The key is the test that finds them.
var planted = map[string][]plant{
	"TestSimulation": {
		{
			"what was answered while a server had missed changes is done again", "internal/shim/commit/applier.go",
			"Adopt(all, a.answer)", "Adopt(all, nil)",
		},
		{
			"a refusal is answered though the tree has changed since", "internal/shim/commit/applier.go",
			"done = v.Zxid() == b.head.Zxid", "done = true",
		},
		{
			"the sessions of a server that is not seen end at once", "internal/shim/session/orphans.go",
			"if now.Sub(o.since) >= m.orphanTimeout(s, writes)", "if m.orphanTimeout(s, writes) > 0",
		},
		{
			"a page is written as if it held the changes since", "internal/shim/replica/pages.go",
			"p = &record.Page{At: v.head.Zxid,", "p = &record.Page{At: v.head.Zxid + 3,",
		},
	},
	"TestContention": {
		{
			"what another server may have done is handed to the next one", "internal/shim/commit/forward.go",
			"return h, !slices.ContainsFunc(", "return h, true || slices.ContainsFunc(",
		},
		{
			"who writes does the writes of a term that has ended", "internal/shim/commit/batch.go",
			"(w.Term == 0 || w.Term == b.term)", "true",
		},
		{
			"a session goes on after what was not answered", "internal/shim/commit/blocked.go",
			"return is && r.Epoch <= epoch", "return is && r.Epoch < epoch",
		},
		{
			"a server is not told that its write has failed", "internal/shim/commit/run.go",
			"c.endsTerm = c.endsTerm || w.Term != 0", "_ = w.Term",
		},
	},
	"TestDistant": {
		{
			"the refusal of an early record is final", "internal/shim/commit/pipeline.go",
			"case r.err != nil && b.early:", "case false:",
		},
		{
			"an early record may outlive its predecessor", "internal/shim/commit/pipeline.go",
			"\tif !b.early {\n", "\tif b.early {\nb.txn.Compares[0].Value = nil\n} else {\n",
		},
		{
			"the checksum omits the records in flight", "internal/shim/checksum/after.go",
			"editsOf(t.Ops)...", "editsOf(t.Ops[:0])...",
		},
		{
			"a record is planned on the last one in flight only", "internal/shim/commit/batch.go",
			"earlier.tree.SetView(view)", "earlier.tree.SetView(v)",
		},
	},
	"TestDisks": {
		{
			"a change is applied without its checksum", "internal/shim/checksum/store.go",
			"if !s.follow(editsOf(c.Events), c.Revision, found) {", "if !s.follow(editsOf(c.Events), c.Revision, nil) {",
		},
		{
			"a tree is loaded without its checksum", "internal/shim/checksum/verify.go",
			"s.sealed && s.total != s.seal.total", "false",
		},
		{
			"a server renews its lease while its replica is stuck", "internal/shim/session/renew.go",
			" && !m.o.Lagging() {", " {",
		},
	},
	"TestDisks/journal": {
		{
			"sessions age while the journal hangs", "internal/shim/session/renew.go",
			"time.Now().Add(-m.o.Committer.JournalStall())", "time.Now()",
		},
	},
	"TestSilence": {
		{
			"a held connection is answered after the lease has run out", "internal/shim/conn/hold.go",
			"c.await(c.o.Sessions.Leased(), c.burst.start)", "c.await(c.o.Sessions.Leased(), time.Time{})",
		},
		{
			"a held connection reads an old tree", "internal/shim/conn/dispatch.go",
			"case c.fresh():", "case true:",
		},
	},
	"TestJournal": {
		{
			"a write is answered before it is on disk", "internal/shim/journal/journal.go",
			"if err := f.Sync(); err != nil {", "if err := error(nil); err != nil {",
		},
		{
			"a start forgets the last record of the journal", "internal/shim/journal/recover.go",
			"	for _, r := range records {\n		if r.Before", "	for _, r := range records[:max(len(records)-1, 0)] {\n		if r.Before",
		},
		{
			"a start leaves the journal alone", "internal/shim/journal/recover.go",
			"for _, r := range records {\n		txn.Ops", "for _, r := range records[:0] {\n		txn.Ops",
		},
		{
			"records are written over that the store lacks", "internal/shim/commit/journal.go",
			"		c.o.Journal.Turn()\n", "		c.o.Journal.Turn()\n		c.o.Journal.Turn()\n",
		},
		{
			"a transfer lacks the last record", "internal/shim/commit/journal.go",
			"	j.ahead.Add(&b.record) // one server writes", "	if c.number%50 != 0 {\n		j.ahead.Add(&b.record)\n	}",
		},
		{
			"a write that may be on disk is said to have failed", "internal/shim/commit/journal.go",
			"c.fail(b.writes, fmt.Errorf(\"%w: %w\", store.ErrUnknown, err))", "c.fail(b.writes[1:], fmt.Errorf(\"%w: %w\", store.ErrUnknown, err))\n		c.applier.journaled(b)",
		},
		{
			"the store's older tree replaces that of the server", "internal/shim/replica/load.go",
			"r.loaded && l.journal && l.head.Zxid < old.head.Zxid", "false",
		},
	},
}

// quick names the one bug that is tried with -long, even without -planted.
const quick = "a start forgets the last record of the journal"

// overlay writes a mutated file and its list for `go test -overlay`, and returns the list's path.
func overlay(t *testing.T, file, old, new string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../..", file))
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(string(text), old); n != 1 {
		t.Fatalf("%s has %q %d times: this bug has to follow the product", file, old, n)
	}
	dir := t.TempDir()
	mutated, list := filepath.Join(dir, filepath.Base(file)), filepath.Join(dir, "overlay.json")
	replace, err := json.Marshal(map[string]map[string]string{"Replace": {path: mutated}})
	if err != nil {
		t.Fatal(err)
	}
	for name, b := range map[string]string{mutated: strings.Replace(string(text), old, new, 1), list: string(replace)} {
		if err := os.WriteFile(name, []byte(b), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return list
}

// TestPlanted checks that the simulation finds each planted bug within 1000 seeds. It finds most within 100.
func TestPlanted(t *testing.T) {
	for test, plants := range planted {
		for _, p := range plants {
			t.Run(p.name, func(t *testing.T) { p.find(t, test) })
		}
	}
}

// find checks that test finds the bug.
func (p plant) find(t *testing.T, test string) {
	list := overlay(t, p.file, p.old, p.new)
	if !*flagPlanted && (p.name != quick || !*flagLong) {
		t.Skip("only whether it fits: run it with -planted")
	}
	binary := filepath.Join(t.TempDir(), "sim.test")
	if out, err := exec.Command("go", "test", "-c", "-overlay", list, "-o", binary, ".").CombinedOutput(); err != nil {
		t.Fatalf("go test -c: %v\n%s", err, out)
	}
	out, err := exec.Command(binary, "-test.run", "^"+test+"$", "-test.failfast", "-seeds", "1000").CombinedOutput()
	if err == nil {
		t.Fatal("not found by 1000 seeds")
	}
	for line := range strings.Lines(string(out)) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "P") && strings.Contains(line, ": ") {
			t.Log(line)
			return
		}
	}
	t.Fatalf("no violation is told:\n%s", out)
}
