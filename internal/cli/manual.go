package cli

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/base/version"
)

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

// markup matches what Markdown would spoil: indented lines, such as a table, and the start of a <placeholder>.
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
