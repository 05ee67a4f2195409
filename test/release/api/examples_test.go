package api

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"text/template"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// A workspace is a module beside this checkout. Its path is below hquorum's, so that its tests may use the testkit.
type workspace struct {
	*testing.T
	dir string
	env []string
}

const workspaceModule = module + "/released"

func newWorkspace(t *testing.T) workspace {
	t.Helper()
	top, err := filepath.Abs(checkout)
	peer.Need(t, err)
	w := workspace{T: t, dir: t.TempDir(), env: append(os.Environ(), "GOWORK=")}
	w.run("mod", "init", workspaceModule)
	w.run("work", "init", ".", top)
	return w
}

func (w workspace) add(file, text string) {
	w.Helper()
	save(w.T, filepath.Join(w.dir, file), strings.ReplaceAll(text, module+"/examples/", workspaceModule+"/examples/"))
}

// run runs the command go.
func (w workspace) run(args ...string) {
	w.Helper()
	cmd := exec.CommandContext(w.Context(), "go", args...)
	cmd.Dir, cmd.Env = w.dir, w.env
	if out, err := cmd.CombinedOutput(); err != nil {
		w.Fatalf("go %s: %v\n%s\nThat worked in %s. Repair it, or list its upgrade in breaks_test.go.",
			strings.Join(args, " "), err, out, version)
	}
}

// addExamples adds the programs in examples/ with the tests that run them, and the packages' examples.
func (w workspace) addExamples() {
	w.Helper()
	files := releasedFiles(w.T, `^examples/.*\.go$|(^|/)example\w*_test\.go$`)
	if len(files) < 40 {
		w.Fatalf("got %d files of examples; want at least 40", len(files))
	}
	// gohbase is a module that imports nothing of hquorum. The unit tests of zetta's packages run no example.
	omitted := regexp.MustCompile(`^examples/(gohbase/|zetta/\w+/.*_test\.go$)`)
	for file, text := range files {
		if !omitted.MatchString(file) {
			w.add(file, applyUpgrade(w.T, file, text))
		}
	}
}

// addSnippets adds the manual's blocks of Go, with the test's addresses and table in place of those that they name. A
// whole program becomes a folder in snippets/. testdata/snippets.tmpl puts each other block into a test.
func (w workspace) addSnippets(quorum string) {
	w.Helper()
	local := strings.NewReplacer(`"localhost:2181"`, `"`+quorum+`"`, `":2181"`, `"127.0.0.1:0"`,
		`"zk1:2181,zk2:2181,zk3:2181"`, "address", `"zk1:2281"`, "address", `"shop:items"`, `"orders"`)
	blocks := map[string]string{} // by page and number, such as docs/go.md#1
	for page, text := range releasedFiles(w.T, pages) {
		for i, block := range regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(text, -1) {
			name := fmt.Sprint(page, "#", i+1)
			switch code := local.Replace(applyUpgrade(w.T, name, block[1])); {
			case regexp.MustCompile(`zk\d|:2[12]81`).MatchString(code):
				w.Fatalf("%s names an address; want one of the test's own in its place:\n%s", name, code)
			case strings.HasPrefix(code, "package main"):
				w.add(fmt.Sprintf("snippets/%s%d/main.go", strings.TrimSuffix(filepath.Base(page), ".md"), i+1), code)
			case !strings.HasPrefix(code, "client := gohbase."): // which uses nothing of hquorum's module
				blocks[name] = code
			}
		}
	}
	frame, err := template.New("").Delims("<<", ">>").Funcs(template.FuncMap{"snippet": func(name string) string {
		defer delete(blocks, name)
		return blocks[name]
	}}).Parse(read(w.T, "testdata/snippets.tmpl"))
	peer.Need(w, err)
	var tests strings.Builder
	peer.Need(w, frame.Execute(&tests, quorum))
	w.add("snippets/snippets_test.go", tests.String())
	for name := range blocks {
		w.Errorf("testdata/snippets.tmpl lacks %s; want a test for each block", name)
	}
}

// TestExamplesOfTheLastReleaseWork compiles the release's examples. Outside CI, it also runs those that state their
// output, and the programs that need no HBase.
func TestExamplesOfTheLastReleaseWork(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	t.Parallel()
	w := newWorkspace(t)
	w.addExamples()
	w.run("list", "-export", "-test", "-f", `{{""}}`, "./...") // compiles, but links nothing
	if suite.Runs(suite.Upgrade) {
		w.run("test", "-vet=off", "./...")
	}
}

// runSnippets runs the manual's snippets on a quorum with an HBase. If that is a real one, it also runs examples/hbase.
func runSnippets(t *testing.T, server *peer.Hquorum, java bool) {
	w := newWorkspace(t)
	w.env = append(w.env, "HQUORUM_BIN="+server.Binary())
	w.addSnippets(server.Addr())
	w.run("build", "-o", "snippets/bin/", "./snippets/...")
	w.run("test", "-vet=off", "./snippets")
	if java {
		w.addExamples()
		w.run("run", "./examples/hbase", "-quorum", server.Addr())
	}
}
