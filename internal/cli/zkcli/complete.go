package zkcli

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/shim/znode"
)

// quick is how long a completion may take: somebody waits at the keyboard.
const quick = 2 * time.Second

// Complete gives what may stand for the last of the words of a command, and what
// else of it may: commands, options, paths.
func Complete(ctx context.Context, o Options, words []string) []string {
	s := &shell{o: o, out: newOutput(o.Out)}
	s.o.Client.CallTimeout = min(o.Client.CallTimeout, quick)
	defer s.close()
	return s.candidates(ctx, words)
}

// complete is a liner.WordCompleter.
func (s *shell) complete(ctx context.Context, text string, at int) (head string, candidates []string, tail string) {
	runes := []rune(text)
	before, tail := string(runes[:at]), string(runes[at:])
	start := strings.LastIndexAny(before, blanks) + 1
	words := strings.Fields(before[:start])
	candidates = s.candidates(ctx, append(words, before[start:]))
	if len(candidates) == 1 && !strings.HasSuffix(candidates[0], "/") && tail == "" {
		candidates[0] += " "
	}
	return before[:start], candidates, tail
}

// candidates for the last word.
func (s *shell) candidates(ctx context.Context, words []string) []string {
	last := words[len(words)-1]
	var all []string
	switch {
	case len(words) == 1, len(words) == 2 && words[0] == "help":
		for _, v := range verbs() {
			all = append(all, v.name)
		}
	case strings.HasPrefix(last, "-"):
		if v, err := find(words[0]); err == nil {
			v.flags().VisitAll(func(f *pflag.Flag) {
				if f.Shorthand != "" {
					all = append(all, "-"+f.Shorthand)
				}
				all = append(all, "--"+f.Name)
			})
		}
	case strings.HasPrefix(last, "/"):
		all = s.paths(ctx, last)
	case words[len(words)-2] == "-m":
		all = []string{persistent, recursive}
	case words[0] == "printwatches":
		all = []string{"on", "off"}
	}
	all = slices.DeleteFunc(all, func(c string) bool { return !strings.HasPrefix(c, last) })
	slices.Sort(all)
	return all
}

// paths lists the znodes beside the one that is being typed.
func (s *shell) paths(ctx context.Context, typed string) []string {
	ctx, cancel := context.WithTimeout(ctx, quick)
	defer cancel()
	session, err := s.open(ctx)
	if err != nil {
		return nil
	}
	above := znode.Path(typed[:max(strings.LastIndexByte(typed, '/'), 1)])
	names, _, err := session.Children(ctx, above, false)
	if err != nil {
		return nil
	}
	var all []string
	for _, name := range names {
		if !strings.ContainsAny(name, blanks+`"'`) && named(name) == name {
			all = append(all, string(above.Child(name)))
		}
	}
	return all
}
