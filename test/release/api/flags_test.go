package api

import (
	"slices"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/cli"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestReleasedFlagsStay checks that the released commands and flags still exist, and with them their variables and
// YAML keys.
func TestReleasedFlagsStay(t *testing.T) {
	suite.In(t, suite.Sample)
	var now []string
	var list func(*cobra.Command)
	list = func(c *cobra.Command) {
		c.InitDefaultHelpFlag()
		now = append(now, c.CommandPath())
		c.Flags().VisitAll(func(f *pflag.Flag) { now = append(now, c.CommandPath()+" --"+f.Name) })
		for _, sub := range c.Commands() {
			list(sub)
		}
	}
	list(cli.Command(""))
	slices.Sort(now)
	Compare(t, "testdata/flags.txt", now, *write)
}
