package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/config"
)

// besideFlags are the variables that are neither serve's options nor about how --zk is
// entered: those that say whom to ask, and those that a command gets which runs under ours.
var besideFlags = []string{
	"HQUORUM_ZK", "HQUORUM_ADMIN", "HQUORUM_ZK_SASL_PASSWORD", "HQUORUM_HBASE_PRINCIPAL", "HQUORUM_KEYTAB",
	"HQUORUM_HBASE_TLS", "HQUORUM_HBASE_CACERT", "HQUORUM_HBASE_CERT", "HQUORUM_HBASE_KEY",
	clusterVariable, "HQUORUM_EPOCH", "HQUORUM_MASTER", "HQUORUM_SERVER", "HQUORUM_ZNODE",
}

// ofService are the variables by which Kubernetes tells every pod of a service called hquorum.
var ofService = regexp.MustCompile(`^\w+_(SERVICE_(HOST|PORT)\w*=|PORT_\d+_\w+=|PORT=\w+://)`)

// knownVariables returns the names of all variables that hquorum reads or sets.
var knownVariables = sync.OnceValue(func() []string {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	new(config.Options).Register(flags)
	new(joinFlags).register(flags) // includes the credentials for --zk
	known := slices.Clone(besideFlags)
	flags.VisitAll(func(f *pflag.Flag) { known = append(known, input.EnvName(f.Name)) })
	return known
})

// lookupKnown looks up a variable, unless misspelt reports it as ignored. Flags that are not settings, such as
// --config and --check, have no variable.
func lookupKnown(name string) (string, bool) {
	if !slices.Contains(knownVariables(), name) {
		return "", false
	}
	return input.LookupEnv(name)
}

// misspelt says which variables of an environment look as if hquorum should heed them, and
// do nothing.
func misspelt(environment []string) (warnings []string) {
	known := knownVariables()
	for _, variable := range environment {
		variable, marked := strings.CutPrefix(variable, "\ufeff")
		name, value, _ := strings.Cut(variable, "=")
		if !strings.HasPrefix(name, "HQUORUM_") || value == "" || ofService.MatchString(variable) {
			continue
		}
		if marked {
			warnings = append(warnings, name+" has a byte order mark before its name and does nothing: save its file without one")
			continue
		}
		if slices.Contains(known, name) {
			continue
		}
		warning := name + " is not an hquorum variable and is ignored"
		if like := nearest(name, known); len(like) > 0 {
			warning += fmt.Sprintf("; did you mean %s?", strings.Join(like, " or "))
		}
		warnings = append(warnings, warning)
	}
	return warnings
}

// nearest returns the names that word may have been meant to be, as cobra finds commands.
func nearest(word string, names []string) []string {
	all := cobra.Command{SuggestionsMinimumDistance: 2}
	for _, name := range names {
		all.AddCommand(&cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}})
	}
	return all.SuggestionsFor(word)
}
