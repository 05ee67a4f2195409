package api

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestKeysOfTheLastReleaseTakeEffect sets each key of the release's --print-config to its default, in a file and as a
// variable. The server must take the value from there.
func TestKeysOfTheLastReleaseTakeEffect(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	binary, file := peer.Current(t), filepath.Join(t.TempDir(), "hquorum.yaml")
	printed, err := output(t, binary, nil, "serve", "--print-config")
	peer.Need(t, err)
	var keys, variables []setting
	current := regexp.MustCompile(`(?m)[\w-]+: ".*"$`).FindAllString(printed, -1)
	for _, line := range recordedLines(t, "keys.txt", current) {
		key, value, _ := strings.Cut(line, ": ")
		keys = append(keys, setting{"key " + key, line, key + " .*hquorum.yaml"})
		if value = strings.Trim(value, `"`); value != "" { // an empty variable counts as unset
			name := "HQUORUM_" + strings.ToUpper(strings.ReplaceAll(key, "-", "_"))
			variables = append(variables, setting{"variable " + name, name + "=" + value, key + " .*" + name})
		}
	}
	checkSettings(t, keys, func(texts []string) (string, error) {
		peer.Need(t, os.WriteFile(file, []byte(strings.Join(texts, "\n")), 0o600))
		return output(t, binary, nil, "serve", "--check", "--config", file)
	})
	checkSettings(t, variables, func(env []string) (string, error) {
		return output(t, binary, env, "serve", "--check")
	})
}

// A setting has a name for breaks_test.go, its text, and a pattern for its row in the output of --check.
type setting struct{ what, text, row string }

// checkSettings tries the settings together, which saves time. One that has an exception is tried alone.
func checkSettings(t *testing.T, all []setting, try func(texts []string) (string, error)) {
	t.Helper()
	var texts []string
	for _, s := range all {
		if !isIntendedBreak(s.what) {
			texts = append(texts, s.text)
		}
	}
	together, err := try(texts)
	if err != nil {
		checkKept(t, "serve --check", err)
		return
	}
	for _, s := range all {
		out, err := together, error(nil)
		if isIntendedBreak(s.what) {
			out, err = try([]string{s.text})
		}
		checkKept(t, s.what, cmp.Or(err, errIfGone(regexp.MustCompile("(?m)^"+s.row).MatchString(out))))
	}
}

// TestVariablesOfTheLastReleaseAreKnown sets the variables that the manual names. hquorum warns of those that it does
// not know.
func TestVariablesOfTheLastReleaseAreKnown(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	binary := peer.Current(t)
	for _, name := range findInRelease(t, pages, `\b(HQUORUM_[A-Z_]+)`, 10) {
		if name != "HQUORUM_PD_SERVER" { // which is for a test
			out, err := output(t, binary, []string{name + "=1"}, "version")
			checkKept(t, "variable "+name, cmp.Or(err, errIfGone(!strings.Contains(out, name))))
		}
	}
}
