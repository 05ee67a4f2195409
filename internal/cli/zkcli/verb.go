package zkcli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// verb is a command.
type verb struct {
	name, short string
	usage       string // behind the name
	least, most int    // arguments beside the options
	path        bool   // the first of them is the path of a znode
	options     func(*pflag.FlagSet)
	// offline says that no session is needed.
	offline bool
	do      func(ctx context.Context, c *call) error
}

// changing are the verbs that change the tree.
var changing = []string{"create", "set", "delete", "deleteall", "setAcl", "setquota", "delquota"}

// call is a command under way.
type call struct {
	*shell
	*zkclient.Session // nil for a verb that is offline
	verb              *verb
	args              []string
	path              znode.Path // of the znode that the verb is about
	options           *pflag.FlagSet
}

func find(name string) (*verb, error) {
	for _, v := range verbs() {
		if v.name == name {
			return v, nil
		}
	}
	if other := suggestions[name]; other != "" {
		return nil, fmt.Errorf("%w: %s; %s", ErrNoCommand, name, other)
	}
	return nil, fmt.Errorf("%w: %s; `help` lists the commands", ErrNoCommand, name)
}

// suggestions says what to do where ZooKeeper, or an older one, has a command that is
// not here.
var suggestions = map[string]string{
	"rmr":      "use deleteall",
	"ls2":      "use ls -s",
	"exit":     "use quit",
	"reconfig": "clients cannot change the members of the quorum; see `hquorum member`",
}

// run runs a command.
func (s *shell) run(ctx context.Context, words []string) error {
	v, err := find(words[0])
	if err != nil {
		return err
	}
	c := &call{shell: s, verb: v, options: v.flags()}
	if err := c.options.Parse(words[1:]); errors.Is(err, pflag.ErrHelp) {
		_, err = io.WriteString(s.out, v.help())
		return err
	} else if err != nil {
		return fmt.Errorf("%s: %w; put data that begins with - after --. Usage: %s", v.name, err, v.line())
	}
	c.args = c.options.Args()
	switch n := len(c.args); {
	case n < v.least:
		return fmt.Errorf("%s needs more arguments. Usage: %s", v.name, v.line())
	case n > v.most:
		return fmt.Errorf("%s does not take %q; quote arguments that contain spaces. Usage: %s", v.name, c.args[v.most], v.line())
	}
	if v.path {
		c.path = znode.Path(c.args[0])
		if err := c.path.Validate(); err != nil {
			return fmt.Errorf("%q: %w", c.args[0], err)
		}
	}
	if s.o.Past && slices.Contains(changing, v.name) {
		return fmt.Errorf("%s: the past cannot be changed", v.name)
	}
	if !v.offline {
		if c.Session, err = s.open(ctx); err != nil {
			return err
		}
	}
	return c.explainRefusal(ctx, explain(v.do(ctx, c)))
}

func (v *verb) flags() *pflag.FlagSet {
	f := pflag.NewFlagSet(v.name, pflag.ContinueOnError)
	f.SetOutput(io.Discard)
	f.SortFlags = false
	if v.options != nil {
		v.options(f)
	}
	return f
}

func (v *verb) line() string { return strings.TrimSpace(v.name + " " + v.usage) }

func (v *verb) help() string {
	text := v.line() + "\n  " + v.short + "\n"
	if options := v.flags().FlagUsages(); options != "" {
		text += options
	}
	return text
}

// has says whether a switch is on.
func (c *call) has(option string) bool {
	f := c.options.Lookup(option)
	return f != nil && f.Value.String() == "true"
}

// version is that of -v; any if it is not given.
func (c *call) version() int32 {
	v, err := c.options.GetInt32("version")
	if err != nil {
		return -1
	}
	return v
}

// print writes a line of the result.
func (c *call) print(format string, args ...any) {
	_, _ = io.WriteString(c.out, escapeControls(fmt.Sprintf(format, args...))+"\n") // the flush at the command's end says
}

// printResult prints the result: for people by show, or v in Options.Format.
func (c *call) printResult(v any, show func()) error {
	c.result = v
	if c.o.Format == nil {
		show()
	}
	return nil
}

// done gives the stat of the znode that was changed, which is printed if it was asked for.
func (c *call) done(s znode.Stat) error {
	return c.printResult(of(c.path, &s), func() { c.statIfAsked(s) })
}

// statIfAsked prints a stat with -s.
func (c *call) statIfAsked(s znode.Stat) {
	if c.has("stat") {
		c.stat(s)
	}
}

// warnSessionEnds warns that what the command has done ends with it.
func (c *call) warnSessionEnds(what string) {
	if len(c.o.Command) > 0 {
		c.logf("%s with this command's session", what)
	}
}
