package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/testkit/reference"
)

// This file generates the lists of commands and flags in docs/cli.md and docs/settings.md.

// visibleFlags returns the flags that --help shows.
func visibleFlags(set *pflag.FlagSet) []*pflag.Flag {
	return sortFlags(set, make([]config.Group, 1))[0]
}

// registeredFlags returns the flags that register declares, in that order.
func registeredFlags(register func(*pflag.FlagSet)) []*pflag.Flag {
	cmd := &cobra.Command{}
	cmd.Flags().SortFlags = false
	register(cmd.Flags())
	shortenDefaults(cmd)
	return visibleFlags(cmd.Flags())
}

// hasFlag reports whether one of flags has the name, the help and the default of f.
func hasFlag(flags []*pflag.Flag, f *pflag.Flag) bool {
	return slices.ContainsFunc(flags, func(g *pflag.Flag) bool {
		return g.Name == f.Name && g.Usage == f.Usage && g.DefValue == f.DefValue
	})
}

// describeFlag returns what --help says about a flag, as Markdown.
func describeFlag(f *pflag.Flag) string {
	value, renamed := placeholders[f.Value.Type()]
	if !renamed {
		value = f.Value.Type()
	}
	name := "`" + strings.TrimSpace("--"+f.Name+" "+value) + "`"
	if f.Shorthand != "" {
		name = "`-" + f.Shorthand + "`, " + name
	}
	text := "**" + name + "**: " + reference.Sentence(f.Usage)
	if !slices.Contains([]string{"", "[]", "false", "0"}, f.DefValue) {
		text += " Default: `" + f.DefValue + "`."
	}
	return text
}

func TestManualListsSettings(t *testing.T) {
	serve := serveCommand()
	shortenDefaults(serve)
	settings := registeredFlags(new(config.Options).Register)
	topics := append([]config.Group{{Title: "The main flags"}}, config.Groups()...)
	var index, body strings.Builder
	for i, flags := range sortFlags(serve.Flags(), topics) {
		index.WriteString(reference.Item(reference.Link(topics[i].Title)))
		fmt.Fprintf(&body, "\n### %s\n\n", topics[i].Title)
		for _, f := range flags {
			text := describeFlag(f)
			if f.DefValue == "0" || f.DefValue == "false" && hasFlag(settings, f) {
				text += " Default: `" + f.DefValue + "`."
			}
			if f.Annotations["shared"] != nil {
				text += " Must be the same on all members."
			}
			if hasFlag(settings, f) {
				text += " Variable: `" + input.EnvName(f.Name) + "`."
			}
			for _, key := range f.Annotations["zoo.cfg"] {
				text += " In zoo.cfg: `" + key + "`."
			}
			body.WriteString(reference.Item(text))
		}
	}
	reference.Check(t, "../../docs/settings.md", "flags", index.String()+body.String(), *update)
}

// sharedFlags are flags that the manual explains once, and not under each command that has them.
type sharedFlags struct {
	title string
	page  string // where they are explained, if not under their title in docs/cli.md
	whole bool   // a command refers to the group only if it has all of its flags
	flags []*pflag.Flag
}

// allSharedFlags returns the groups. A flag of a command belongs to the first one that has it.
func allSharedFlags() []sharedFlags {
	logins := registeredFlags(new(Credentials).Register)
	source := withoutFlags(registeredFlags(new(options).registerAPI), logins)
	session := withoutFlags(registeredFlags(new(options).registerSession), logins)
	settings, storage := visibleFlags(serveCommand().Flags()), visibleFlags(checkCommand().Flags())
	return []sharedFlags{
		{title: "Server settings", page: "settings.md#all-flags", whole: true, flags: settings},
		{title: "Opening a session", whole: true, flags: session},
		{title: "Source and output", flags: source},
		{title: "Logging in to the quorum", flags: logins},
		{title: "Calling HBase", flags: registeredFlags(new(HBaseCredentials).Register)},
		{title: "Finding the data", flags: withoutFlags(storage, source)},
	}
}

// withoutFlags returns those of flags that others lacks.
func withoutFlags(flags, others []*pflag.Flag) []*pflag.Flag {
	return slices.DeleteFunc(slices.Clone(flags), func(f *pflag.Flag) bool { return hasFlag(others, f) })
}

// summary names those flags of the group that a command has. It returns "" if there are none.
func (s sharedFlags) summary(flags []*pflag.Flag) string {
	var present, absent []string
	for _, f := range s.flags {
		if hasFlag(flags, f) {
			present = append(present, "`--"+f.Name+"`")
		} else {
			absent = append(absent, "`--"+f.Name+"`")
		}
	}
	target := "(" + cmp.Or(s.page, reference.Anchor(s.title)) + ")"
	link := "[" + s.title + "]" + target
	switch {
	case len(present) == 0, s.whole && len(absent) > 0:
		return ""
	case len(absent) == 0:
		return link
	case len(present) == 1:
		return "[" + present[0] + "]" + target
	case len(absent) < len(present):
		return link + " (without " + strings.Join(absent, ", ") + ")"
	}
	return link + " (only " + strings.Join(present, ", ") + ")"
}

// helpBlock matches a run of indented lines, such as a table, or else a paragraph.
var helpBlock = regexp.MustCompile(`(?m)(^ .*\n)+|(^\S.*\n)+`)

// wideTable matches a block that is too wide for the page even without its indentation. It becomes a list.
var wideTable = regexp.MustCompile(`.{103}`)

// helpAsMarkdown converts the description or the examples of a command.
func helpAsMarkdown(help string) (text string) {
	for _, block := range helpBlock.FindAllString(help+"\n", -1) {
		switch {
		case !strings.HasPrefix(block, " "):
			text += "\n" + reference.Wrap("", reference.Markdown(block))
		case wideTable.MatchString(block):
			text += "\n"
			for row := range strings.Lines(block) {
				term, meaning, _ := strings.Cut(strings.TrimSpace(row), "  ")
				text += reference.Item("`" + term + "`: " + reference.Sentence(strings.TrimSpace(meaning)))
			}
		default:
			text += "\n```" + strings.ReplaceAll("\n"+block, "\n  ", "\n") + "```\n"
		}
	}
	return text
}

// describeCommand returns the section about a command.
func describeCommand(cmd *cobra.Command, shared []sharedFlags) string {
	text := "\n### " + cmd.CommandPath() + "\n"
	if cmd.Runnable() && strings.Contains(cmd.Use, " ") {
		text += "\n" + reference.Wrap("", "Usage: `"+cmd.UseLine()+"`")
	}
	long, _, _ := strings.Cut(cmd.Long, "\n\nFive commands") // the page compares them once
	text += helpAsMarkdown(cmp.Or(long, cmd.Short+".")) + helpAsMarkdown(cmd.Example)
	flags := visibleFlags(cmd.LocalFlags())
	var own string
	var others []string
	for _, group := range shared {
		if summary := group.summary(flags); summary != "" {
			others, flags = append(others, summary), withoutFlags(flags, group.flags)
		}
	}
	for _, f := range flags {
		own += reference.Item(describeFlag(f))
	}
	if len(others) > 0 {
		own += reference.Item("Common flags: " + strings.Join(others, ", ") + ".")
	}
	return strings.TrimRight(text+"\n"+own, "\n") + "\n"
}

// withSubcommands returns a command and all commands below it, without hidden ones and help topics.
func withSubcommands(cmd *cobra.Command) (all []*cobra.Command) {
	if !cmd.IsAvailableCommand() {
		return nil
	}
	all = append(all, cmd)
	for _, sub := range cmd.Commands() {
		all = append(all, withSubcommands(sub)...)
	}
	return all
}

func TestManualListsCommands(t *testing.T) {
	const page = "../../docs/cli.md"
	root, shared := Command(""), allSharedFlags()
	var index, common, body strings.Builder
	for _, group := range slices.Concat(groups, []*cobra.Group{{Title: "Other commands:"}}) {
		fmt.Fprintf(&index, "\n%s\n\n", group.Title)
		for _, top := range root.Commands() {
			if top.GroupID != group.ID {
				continue
			}
			for _, cmd := range withSubcommands(top) {
				link := reference.Link(cmd.CommandPath())
				index.WriteString(reference.Item(link + ": " + reference.Sentence(cmd.Short)))
				body.WriteString(describeCommand(cmd, shared))
			}
		}
	}
	for _, group := range shared {
		if group.page == "" {
			fmt.Fprintf(&common, "\n### %s\n\n", group.title)
			for _, f := range group.flags {
				common.WriteString(reference.Item(describeFlag(f)))
			}
		}
	}
	reference.Check(t, page, "index", index.String(), *update)
	reference.Check(t, page, "flags", common.String(), *update)
	reference.Check(t, page, "commands", body.String(), *update)
}

func TestManualListsVariables(t *testing.T) {
	variables := slices.Clone(besideFlags)
	for _, f := range registeredFlags(new(Credentials).Register) {
		variables = append(variables, input.EnvName(f.Name))
	}
	reference.Mentions(t, "../../docs/cli.md", variables...)
}
