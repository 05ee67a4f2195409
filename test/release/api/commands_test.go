package api

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/cli"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

var (
	write   = flag.Bool("write", false, "record this checkout's flags and keys as those of the release")
	errGone = errors.New("it is gone")
)

// recordedLines returns the lines of a file in testdata. With -write, it first overwrites the file with the lines in
// now.
func recordedLines(t *testing.T, name string, now []string) []string {
	t.Helper()
	file := filepath.Join("testdata", name)
	if *write {
		save(t, file, strings.Join(now, "\n")+"\n")
	}
	all := lines(read(t, file))
	if len(all) < 50 {
		t.Fatalf("%s has %d lines; want at least 50", file, len(all))
	}
	return all
}

func errIfGone(found bool) error {
	if !found {
		return errGone
	}
	return nil
}

// TestFlagsOfTheLastReleaseExist looks for each command and flag that the release's --help shows.
func TestFlagsOfTheLastReleaseExist(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	var visible []string
	accepted := map[string][]string{}
	var list func(*cobra.Command)
	list = func(c *cobra.Command) {
		line, all := c.CommandPath()+":", []string{}
		add := func(f *pflag.Flag) {
			names := []string{"--" + f.Name}
			if f.Shorthand != "" {
				names = append(names, "-"+f.Shorthand)
			}
			if all = append(all, names...); !f.Hidden {
				line += " " + strings.Join(names, " ")
			}
		}
		c.LocalFlags().VisitAll(add)
		c.InheritedFlags().VisitAll(add)
		if accepted[c.CommandPath()] = all; !c.Hidden {
			visible = append(visible, line)
		}
		for _, sub := range c.Commands() {
			list(sub)
		}
	}
	list(root())
	for _, line := range recordedLines(t, "flags.txt", visible) {
		command, flags, _ := strings.Cut(line, ":")
		now, found := accepted[command]
		if checkKept(t, command, errIfGone(found)); found {
			for name := range strings.FieldsSeq(flags) {
				checkKept(t, command+" "+name, errIfGone(slices.Contains(now, name)))
			}
		}
	}
}

// root returns hquorum's commands, with those that cobra adds at the start.
func root() *cobra.Command {
	c := cli.Command("")
	c.InitDefaultHelpCmd()
	c.InitDefaultCompletionCmd()
	c.InitDefaultVersionFlag()
	return c
}

// commandLines returns the manual's calls of hquorum, in blocks and in sentences, as lists of arguments.
func commandLines(t *testing.T) (all [][]string) {
	t.Helper()
	texts := findInRelease(t, pages, "`(hquorum [a-z-][^`]*)`", 50)
	calls := map[string]string{ // by the kind of block; a console also has output
		"": `(?m)(?:^\s*|\$ |bin/|sudo )(hquorum [a-z-].*)`, "console": `(?m)^\$ (?:bin/|sudo )?(hquorum [a-z-].*)`,
	}
	shell := strings.NewReplacer("\\\n", "", "$(hostname)", "localhost", "/opt/job", "true")
	for _, block := range findInRelease(t, pages, "(?s)```(.*?)```", 50) {
		if call, ok := calls[regexp.MustCompile(`^\w*`).FindString(block)]; ok {
			for _, match := range regexp.MustCompile(call).FindAllStringSubmatch(shell.Replace(block), -1) {
				texts = append(texts, match[1])
			}
		}
	}
	end, word := regexp.MustCompile(`(?s)\s[#>|&].*`), regexp.MustCompile(`'[^']*'|"[^"]*"|\S+`)
	for _, text := range texts {
		args := word.FindAllString(end.ReplaceAllString(text, ""), -1)[1:]
		for i := range args {
			args[i] = strings.Trim(args[i], `'"`)
		}
		if args[0] != "generations" { // `hquorum generations` is a key in etcd
			all = append(all, args)
		}
	}
	slices.SortFunc(all, slices.Compare)
	return slices.CompactFunc(all, slices.Equal)
}

// TestCommandLinesOfTheLastReleaseParse parses the manual's command lines, and runs none.
func TestCommandLinesOfTheLastReleaseParse(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	for _, args := range commandLines(t) {
		c, rest, err := root().Find(args)
		if err == nil {
			c.InitDefaultHelpFlag()
			err = c.ParseFlags(rest)
		}
		if _, bare := errors.AsType[*pflag.ValueRequiredError](err); bare { // a sentence may only name a flag
			err = nil
		}
		if err == nil && c.Flags().NArg() > 0 {
			err = c.ValidateArgs(c.Flags().Args())
		}
		checkKept(t, "parsing hquorum "+strings.Join(args, " "), err)
	}
}

// output runs hquorum with further variables, and returns all that it prints. An error includes that.
func output(t *testing.T, binary string, env []string, args ...string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, out)
	}
	return string(out), err
}
