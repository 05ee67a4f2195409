package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// removedOptions formed a quorum up to release 1.7.0. They are declared only so that the error can use their values.
var removedOptions = []string{
	"initial-cluster", "discovery-endpoints", "discovery-token", "initial-cluster-state", "initial-cluster-token",
}

func registerRemoved(fs *pflag.FlagSet) {
	for _, name := range removedOptions {
		listVar(fs, new([]string), name, nil, "removed: use --members").Hidden = true
	}
}

// RewriteError contains lines for the operator to copy, so it must be printed with its line breaks.
type RewriteError string

// Error implements error.
func (e RewriteError) Error() string { return string(e) }

// refuseRemoved returns an error if a removed option is set. The error has the lines that take its place.
func refuseRemoved(set *pflag.FlagSet, origins map[string]string) error {
	found := slices.DeleteFunc(slices.Clone(removedOptions), func(name string) bool { return valueOf(set, name) == "" })
	if len(found) == 0 {
		return nil
	}
	var where []string
	for _, name := range found {
		where = append(where, origins[name])
	}
	text := strings.Join(where, ", ") + ": no longer supported, since only --members forms a quorum. Remove that"
	members := formerMembers(set)
	if members == "" {
		return errors.New(text)
	}
	line := func(name, value string) string { return "\n  " + spell(name, value, found[0], where[0]) }
	text += ", and set this instead:\n" + line("members", members)
	advice := "The list must name all members, at their present addresses, and be the same on each."
	switch hasCert := valueOf(set, "peer-cert") != ""; {
	case hasCert && valueOf(set, "peer-cacert") == "":
		text += line("peer-cacert", "FILE")
		advice += "\nFILE has the CA certificates for the other members."
	case !hasCert && valueOf(set, "secret-file") == "":
		text += line("secret-file", "FILE")
		advice += "\nMake FILE once, with `hquorum secret FILE`, and copy it to all members."
	}
	return RewriteError(text + "\n\n" + advice +
		"\nThen restart the members one by one. They keep their data, and require TLS from then on.")
}

// formerMembers returns the value of --members that replaces the removed options, or "" if none is needed.
func formerMembers(set *pflag.FlagSet) string {
	switch cluster := valueOf(set, "initial-cluster"); {
	case valueOf(set, "etcd-endpoints") != "":
		return ""
	case cluster != "":
		return strings.NewReplacer("http://", "", "https://", "").Replace(cluster)
	case valueOf(set, "members") == "" && valueOf(set, "listen-peer") != "": // only the data knows the others
		return valueOf(set, "name") + "=" + bootstrap.Address(valueOf(set, "listen-peer")) + ",NAME=HOST:PORT,…"
	}
	return ""
}

// spell writes an option for the source in which the option like is set: the command line, the environment or a file.
func spell(name, value, like, origin string) string {
	switch origin {
	case "--" + like:
		return "--" + name + " " + textfmt.ShellQuote(value)
	case input.EnvName(like):
		return input.EnvName(name) + "=" + value
	}
	return fmt.Sprintf("%s: %q", name, value)
}

func valueOf(set *pflag.FlagSet, name string) string { return text(set.Lookup(name).Value) }
