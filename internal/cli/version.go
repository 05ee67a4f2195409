package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
)

// pseudo matches the commit in a pseudo-version, which go install records for an untagged commit.
var pseudo = regexp.MustCompile(`\d{14}-([0-9a-f]{12})$`)

// build describes this program.
type build struct {
	Version string `json:"version"`
	Commit  string `json:"commit,omitempty"`
	Go      string `json:"go"`
	Etcd    string `json:"etcd"`
}

// describeBuild describes this program. It uses commit if the build information has none.
func describeBuild(commit string) build {
	b := build{Version: version.Number, Commit: commit, Go: runtime.Version(), Etcd: "v" + embedded.Version}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return b
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			b.Commit = s.Value
		}
	}
	if m := pseudo.FindStringSubmatch(info.Main.Version); m != nil {
		b.Commit = cmp.Or(b.Commit, m[1])
	}
	return b
}

// String returns the line that `version` and --version print.
func (b build) String() string {
	return strings.TrimSpace(fmt.Sprintf("hquorum %s (%s, etcd %s) %s", b.Version, b.Go, b.Etcd, b.Commit))
}

func versionCommand(commit string) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(describeBuild(commit))
			}
			_, err := fmt.Fprintln(cmd.OutOrStdout(), describeBuild(commit))
			return err
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}
