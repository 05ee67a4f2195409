package embedded

import (
	"bytes"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// hooks are the messages at which hquorum runs code of its own inside etcd.
var hooks = []string{closingFailed, snapshotSent, closingReplaced, defragmenting}

// TestHooksAreListed keeps docs/design/testing.md and the list above complete.
func TestHooksAreListed(t *testing.T) {
	page, err := os.ReadFile("../../../docs/design/testing.md")
	source, sourceErr := os.ReadFile("server.go")
	if err := errors.Join(err, sourceErr); err != nil {
		t.Fatal(err)
	}
	if got := bytes.Count(source, []byte("onMessage(")) + 1; got != len(hooks) { // crashes.go has the other one
		t.Errorf("the server has %d hooks; want the %d that this test knows", got, len(hooks))
	}
	for _, message := range hooks {
		if !bytes.Contains(page, []byte("| `"+message+"` |")) {
			t.Errorf("docs/design/testing.md lacks %q; want a row for each hook", message)
		}
	}
}

// TestMessagesAreEtcds looks each text that hquorum matches up in the source of the etcd that it is built with. After
// an upgrade of etcd it fails for every message that was reworded.
func TestMessagesAreEtcds(t *testing.T) {
	list := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "go.etcd.io/etcd/server/v3",
		"go.etcd.io/raft/v3")
	dirs, err := list.Output()
	if err != nil {
		t.Fatalf("go list fails with %v; want the directories of etcd and raft", err)
	}
	var theirs []string
	for dir := range strings.Lines(string(dirs)) {
		err := filepath.WalkDir(strings.TrimSpace(dir), func(path string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
				theirs = append(theirs, texts(t, path)...)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	ours := texts(t, "messages.go")
	if len(ours) < len(droppedMessages)+len(debugMessages) {
		t.Fatalf("found %d texts in messages.go; want all of them", len(ours))
	}
	for _, text := range ours {
		whole := droppedMessages[text] || debugMessages[text] ||
			slices.Contains(hooks, text)
		if !slices.ContainsFunc(theirs, func(s string) bool {
			return s == text || !whole &&
				strings.Contains(s, text)
		}) {
			t.Errorf("etcd's source no longer has %q; want messages.go to have its new wording", text)
		}
	}
}

// texts returns the string literals in a Go file, except for its imports.
func texts(t *testing.T, path string) (all []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if literal, is := n.(*ast.BasicLit); is && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value) // the parser has checked it
			all = append(all, text)
		}
		_, imports := n.(*ast.ImportSpec)
		return !imports
	})
	return all
}
