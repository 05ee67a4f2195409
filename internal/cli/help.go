package cli

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/config"
)

// This file formats --help: it groups the flags under headings, and moves rarely needed ones to help topics. It also
// generates the manual pages from the same texts.

var (
	// sourceFlags select the server or the files that a command reads.
	sourceFlags = config.Group{Title: "Where to look (default: the server on this machine)", Flags: []string{
		"zk", "admin", "zk-data", "zk-data-log", "cluster", "timeout",
	}}
	// loginFlags is rarely needed, so --help lists only its names. `hquorum help credentials` explains them.
	loginFlags = config.Group{Title: "TLS and logins", Topic: "credentials", Flags: []string{
		"zk-c*", "zk-key", "zk-tls-*", "zk-sasl-*", "zk-auth", "hbase-principal", "keytab", "principal", "krb5-conf",
		"hbase-tls", "hbase-cacert", "hbase-cert", "hbase-key",
	}}
	ensembleFlags = config.Group{Title: "A secure ZooKeeper ensemble", Flags: []string{"quorum-*"}}
)

// helpWidth is the width of --help, and usageColumn the column in which the explanation of a flag begins.
const helpWidth, usageColumn = 100, 34

// groupFlags makes --help of root and all its commands list the flags in groups, and fit a narrow terminal.
func groupFlags(root *cobra.Command) {
	cobra.AddTemplateFunc("flagGroups", flagGroups)
	const plain = "Flags:\n{{.LocalFlags.FlagUsages | trimTrailingWhitespaces}}"
	root.SetUsageTemplate(strings.Replace(root.UsageTemplate(), plain, "{{flagGroups .}}", 1))
	shortenDefaults(root)
	help := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		out := cmd.OutOrStdout()
		width := terminalWidth(out)
		if width == 0 || width >= helpWidth {
			help(cmd, args)
			return
		}
		var text strings.Builder
		root.SetOut(&text)
		help(cmd, args)
		root.SetOut(out)
		cmd.Print(fitHelp(text.String(), width))
	})
}

// checkCommands are the commands that are easily confused, each with the question that it answers.
var checkCommands = [][2]string{
	{"status", "is HBase healthy?"},
	{"doctor", "what is wrong with HBase or the quorum, and what should I do?"},
	{"health", "does this hquorum server accept clients?"},
	{"check", "is hquorum's stored data intact?"},
	{"check-backend", "could a server keep its data on this etcd, PD or disk?"},
}

// compareChecks ends the help of each of the checkCommands with the questions of all.
func compareChecks(root *cobra.Command) {
	text := "\n\nFive commands check something:"
	for _, c := range checkCommands {
		text += fmt.Sprintf("\n  %-13s  %s", c[0], c[1])
	}
	for _, c := range checkCommands {
		cmd, _, _ := root.Find(c[:1]) // it exists
		cmd.Long += text
	}
}

// shortenDefaults writes the default durations of cmd and all its commands as the manual does: 1m, not 1m0s.
func shortenDefaults(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if d, err := time.ParseDuration(f.DefValue); err == nil && f.Value.Type() == "duration" {
			f.DefValue = config.Duration(d)
		}
	})
	for _, c := range cmd.Commands() {
		shortenDefaults(c)
	}
}

// flagGroups returns the flags of a command under their headings. Flags that belong to no group come first.
func flagGroups(cmd *cobra.Command) string {
	flags := cmd.LocalFlags()
	all := []config.Group{{Title: "Flags"}}
	if flags.Lookup("zk") != nil && flags.Lookup("cluster") != nil {
		all = append(all, sourceFlags)
	}
	all = append(slices.Concat(all, config.Groups()), ensembleFlags, loginFlags)
	members := sortFlags(flags, all)
	serves := flags.Lookup("print-config") != nil // other commands have few of the server's flags
	var parts []string
	for i, group := range all {
		switch {
		case len(members[i]) == 0:
		case group.Topic == loginFlags.Topic, serves && group.Topic != "":
			var names []string
			for _, f := range members[i] {
				names = append(names, "--"+f.Name)
			}
			lines := wrap(strings.Join(names, ", "), helpWidth-6)
			parts = append(parts, fmt.Sprintf("%s (see hquorum help %s):\n      %s", group.Title, group.Topic,
				strings.Join(lines, "\n      ")))
		default:
			parts = append(parts, group.Title+":"+explainFlags(members[i]))
		}
	}
	return strings.Join(parts, "\n\n")
}

// sortFlags returns the visible flags of each group. The first group also gets those that belong to none.
func sortFlags(flags *pflag.FlagSet, all []config.Group) [][]*pflag.Flag {
	members := make([][]*pflag.Flag, len(all))
	flags.VisitAll(func(f *pflag.Flag) {
		matches := func(pattern string) bool { ok, _ := path.Match(pattern, f.Name); return ok }
		i := max(0, slices.IndexFunc(all, func(g config.Group) bool { return slices.ContainsFunc(g.Flags, matches) }))
		if !f.Hidden {
			members[i] = append(members[i], f)
		}
	})
	return members
}

// placeholders maps the type of a flag to the word that stands for its value in --help.
var placeholders = map[string]string{
	"bool": "", "stringSlice": "strings", "stringArray": "string", "float64": "float", "int64": "size",
}

// explainFlags returns the lines for some flags. Each line begins with a line break.
func explainFlags(flags []*pflag.Flag) string {
	var b strings.Builder
	indent := "\n" + strings.Repeat(" ", usageColumn)
	for _, f := range flags {
		name := "      --" + f.Name
		if f.Shorthand != "" {
			name = "  -" + f.Shorthand + ", --" + f.Name
		}
		value, renamed := placeholders[f.Value.Type()]
		if !renamed {
			value = f.Value.Type()
		}
		name = strings.TrimRight(name+" "+value, " ")
		if len(name)+2 > usageColumn {
			b.WriteString("\n" + name + indent)
		} else {
			fmt.Fprintf(&b, "\n%-*s", usageColumn, name)
		}
		usage := f.Usage
		if !slices.Contains([]string{"", "[]", "false", "0"}, f.DefValue) {
			usage += " (default " + f.DefValue + ")"
		}
		b.WriteString(strings.Join(wrap(usage, helpWidth-usageColumn), indent))
	}
	return b.String()
}

// serverTopics returns the help topics that explain the rarer flags of serve.
func serverTopics(serve *cobra.Command) (topics []*cobra.Command) {
	shortenDefaults(serve)
	groups := config.Groups()
	for i, flags := range sortFlags(serve.Flags(), groups) {
		if group := groups[i]; group.Topic != "" {
			topics = append(topics, &cobra.Command{
				Use: group.Topic, Short: group.Title,
				Long: group.Title + ". These are flags of hquorum serve:" + explainFlags(flags),
			})
		}
	}
	return topics
}

// credentialsTopic is `hquorum help credentials`.
func credentialsTopic() *cobra.Command {
	explain := func(register func(*pflag.FlagSet)) string {
		set := pflag.NewFlagSet("", pflag.ContinueOnError)
		set.SortFlags = false
		register(set)
		var flags []*pflag.Flag
		set.VisitAll(func(f *pflag.Flag) { flags = append(flags, f) })
		return explainFlags(flags)
	}
	return &cobra.Command{
		Use: "credentials", Short: "The flags for TLS, SASL and Kerberos",
		Long: "For the servers of --zk. Each flag is also a variable, such as HQUORUM_ZK_CACERT:" +
			explain(new(Credentials).Register) +
			"\n\nFor a secure HBase, in commands that ask its servers:" + explain(new(HBaseCredentials).Register),
	}
}

// manCommand is for packagers: `make dist` runs it. The pages take their date from SOURCE_DATE_EPOCH, if that is set.
func manCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "man DIRECTORY",
		Short:  "Write the manual pages",
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			cmd.Root().DisableAutoGenTag = true
			helpToMarkdown(cmd.Root())
			return doc.GenManTree(cmd.Root(), &doc.GenManHeader{Source: "hquorum " + version.Number}, args[0])
		},
	}
}

// markup matches text that Markdown would garble: indented lines, such as a table, and the start of a <placeholder>.
var markup = regexp.MustCompile(`(?m)(^[ \t].*\n)+|\\?<`)

// helpToMarkdown rewrites the help of cmd and its subcommands, because cobra reads it as Markdown.
func helpToMarkdown(cmd *cobra.Command) {
	protect := func(text string) string {
		if strings.HasSuffix(text, "\n") {
			return "\n```\n" + text + "```\n"
		}
		return `\<`
	}
	cmd.Long = markup.ReplaceAllStringFunc(cmp.Or(cmd.Long, cmd.Short)+"\n", protect)
	cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Usage = markup.ReplaceAllStringFunc(f.Usage, protect) })
	for _, sub := range cmd.Commands() {
		helpToMarkdown(sub)
	}
}
