package cli

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// listedFlags counts the entries of each flag in a help text. A mention in an explanation is not an entry.
func listedFlags(help string) map[string]int {
	counts := map[string]int{}
	for _, entry := range regexp.MustCompile(`(?m)^(?: {6}|  -\w, )(--[\w-]+(?:, --[\w-]+)*)`).
		FindAllStringSubmatch(help, -1) {
		for name := range strings.SplitSeq(entry[1], ", ") {
			counts[strings.TrimPrefix(name, "--")]++
		}
	}
	return counts
}

func TestHelpListsEveryFlagOnce(t *testing.T) {
	var check func(*cobra.Command)
	check = func(c *cobra.Command) {
		usage := c.UsageString()
		groups := flagGroups(c)
		if !strings.Contains(usage, groups) {
			t.Errorf("%s: got\n%s\nwant grouped flags", c.CommandPath(), usage)
		}
		first, _, _ := strings.Cut(groups, "\n\n")
		if n := strings.Count(first, "\n      --"); n > 14 {
			t.Errorf("%s: got %d flags in the first group, want only the most important", c.CommandPath(), n)
		}
		listed := listedFlags(groups)
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			want := 1
			if f.Hidden {
				want = 0
			}
			if listed[f.Name] != want {
				t.Errorf("%s: --%s is listed %d times, want %d", c.CommandPath(), f.Name, listed[f.Name], want)
			}
		})
		for line := range strings.SplitSeq(groups, "\n") {
			if utf8.RuneCountInString(line) > helpWidth || strings.Contains(line, "m0s") {
				t.Errorf("%s: got %q, want at most %d columns and short durations", c.CommandPath(), line, helpWidth)
			}
		}
		for _, sub := range c.Commands() {
			check(sub)
		}
	}
	check(Command(""))
}

func TestTopicsExplainWhatServeOnlyNames(t *testing.T) {
	help := func(topic string) string {
		root := Command("")
		var out bytes.Buffer
		root.SetOut(&out)
		root.SetArgs([]string{"help", topic})
		if err := root.Execute(); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	text := help("serve")
	if lines := strings.Count(text, "\n"); lines > 110 {
		t.Errorf("serve --help has %d lines; want at most 110", lines)
	}
	for _, topic := range regexp.MustCompile(`see hquorum help (\w+)`).FindAllStringSubmatch(text, -1) {
		text += help(topic[1])
	}
	text = strings.Join(strings.Fields(text), " ")
	serveCommand().Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && !strings.Contains(text, f.Usage) {
			t.Errorf("no help explains --%s; want %q", f.Name, f.Usage)
		}
	})
}

func TestVersionFlag(t *testing.T) {
	root := Command("abc")
	var out bytes.Buffer
	root.SetOut(&out)
	root.SetArgs([]string{"--version"})
	if err, want := root.Execute(), describeBuild("abc").String()+"\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", &out, err, want)
	}
}

func TestRefusalGivesItsReason(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "start it with --admin-hosts", http.StatusForbidden)
	}))
	defer server.Close()
	const want = "403 Forbidden: start it with --admin-hosts"
	for _, args := range [][]string{{"status"}, {"events", "--follow"}} {
		_, _, err := run(t, nil, append(args, "--admin", server.URL)...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", args, err, want)
		}
	}
}
