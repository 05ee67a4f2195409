package cli

import (
	"fmt"
	"go/scanner"
	"go/token"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

func TestMistakesGetHints(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for line, want := range map[string]string{
		"serve --endpoints a:2379":       "unknown flag: --endpoints; did you mean --etcd-endpoints?",
		"serve --zkaddr :2181":           "did you mean --listen?",
		"serve -endpoints=a:2379":        "did you mean --etcd-endpoints?",
		"serve --datadir d":              "did you mean --data-dir?",
		"serve --dataDir=d":              "did you mean --data-dir?",
		"serve --cafile ca.pem":          "did you mean --etcd-cacert?",
		"--zkaddr :2181 --endpoints a:1": "did you mean hquorum serve --listen?",
		"status --zkaddr a:2181":         "did you mean --zk?",
		"status --json":                  "did you mean --output json?",
		"status -zk a:2181":              "did you mean --zk?",
		"zk -zk a:2181 ls /":             "did you mean --zk?",
		"member list --datadir d":        "did you mean --data-dir?",
		"zk --auth digest:a:b ls /":      "did you mean --zk-auth or --at?",
		"serve --json":                   "unknown flag: --json; see hquorum serve --help",
		"status --nothing-like-it":       "; see hquorum status --help",
		"status -x":                      "; see hquorum status --help",
		"start":                          `unknown command "start"; did you mean hquorum serve?`,
		"start --listen :2181":           "did you mean hquorum serve?",
		"stop":                           "systemctl stop hquorum",
		"member lst":                     `unknown command "lst" for "hquorum member"; did you mean list?`,
		"snapshot backup":                "; see hquorum snapshot --help",
		"status --timeout soon":          `must be a duration like "30s" or "5m"`,
	} {
		args, cmd := strings.Fields(line), Command("")
		cmd.SetArgs(args)
		cmd.SetOut(io.Discard)
		err := hintCommand(args, cmd.Execute())
		if err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("hquorum %s: got %v; want an error that ends with %q", line, err, want)
		}
	}
}

func TestHintsHideNoCommand(t *testing.T) {
	for word := range foreignCommands {
		if found, _, err := Command("").Find([]string{word}); err == nil {
			t.Errorf("got the command %q for %q; want none, or its hint would replace its errors", found.Name(), word)
		}
	}
}

// TestAdviceCanBeFollowed checks that each `hquorum …` in a message is an existing command with existing flags.
func TestAdviceCanBeFollowed(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	quoted := regexp.MustCompile("`hquorum ([^`]+)`")
	found := 0
	for _, text := range literals(t, "../..") {
		for _, match := range quoted.FindAllStringSubmatch(text, -1) {
			found++
			words := strings.Fields(match[1])
			cmd, _, err := Command("").Find(words)
			if err != nil || !cmd.HasParent() {
				t.Errorf("`hquorum %s`: there is no such command", match[1])
				continue
			}
			for _, word := range words {
				name, isFlag := strings.CutPrefix(word, "--")
				name, _, _ = strings.Cut(name, "=")
				// The commands of hquorum zk have their own flags.
				if isFlag && name != "help" && cmd.Flags().Lookup(name) == nil && cmd.Name() != "zk" {
					t.Errorf("`hquorum %s`: %s has no flag %s", match[1], cmd.CommandPath(), word)
				}
			}
		}
	}
	if found < 30 {
		t.Errorf("only %d commands are named", found)
	}
}

// literals returns the string literals in the Go files below a directory, except in tests.
func literals(t *testing.T, root string) (all []string) {
	t.Helper()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == ".git" || d.Name() == "test" || d.Name() == "testdata"):
			return filepath.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		file := token.NewFileSet().AddFile(path, -1, len(source))
		var words scanner.Scanner
		words.Init(file, source, nil, 0)
		for {
			switch _, kind, text := words.Scan(); kind {
			case token.STRING:
				literal, err := strconv.Unquote(text)
				if err != nil {
					return fmt.Errorf("%s: %s: %w", path, text, err)
				}
				all = append(all, literal)
			case token.EOF:
				return nil
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}
