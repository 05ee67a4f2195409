package config

import (
	"cmp"
	"slices"
	"strconv"
	"sync"

	"github.com/spf13/pflag"
)

// This file has the traits of an option: its group in --help, its key in zoo.cfg, and whether it is secret or must be
// equal on all members. They are stored as annotations of its flag.

// option is a declared option. Its methods add traits, so that one declaration says everything about it.
type option struct{ *pflag.Flag }

// The traits are annotations of the flag.
const (
	groupTrait       = "group"
	zooKeyTrait      = "zoo.cfg"
	sharedTrait      = "shared"
	secretTrait      = "secret"
	minUnitlessTrait = "bare from"

	yes = "yes"
)

func (o option) with(trait, value string) option {
	if o.Annotations == nil {
		o.Annotations = map[string][]string{}
	}
	o.Annotations[trait] = []string{value}
	return o
}

// in lists the option under a heading of --help.
func (o option) in(g Group) option { return o.with(groupTrait, g.Title) }

// zooKey sets the key in zoo.cfg that is equivalent to the option.
func (o option) zooKey(key string) option { return o.with(zooKeyTrait, key) }

// shared marks an option that must be the same on all members. It must not be secret, because members exchange it.
func (o option) shared() option { return o.with(sharedTrait, yes) }

// secret marks an option whose value is never printed.
func (o option) secret() option {
	if l, is := o.Value.(*list); is {
		l.secret = true
	}
	return o.with(secretTrait, yes)
}

// minUnitless sets the smallest number that is plausible without a unit.
func (o option) minUnitless(least int64) option {
	return o.with(minUnitlessTrait, strconv.FormatInt(least, 10))
}

// shownAs sets how --help writes the default.
func (o option) shownAs(initial string) option {
	o.DefValue = initial
	return o
}

// declarations returns all options of a server, in the order of their declaration.
var declarations = sync.OnceValue(func() (all []*pflag.Flag) {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	set.SortFlags = false
	new(Options).Register(set)
	set.VisitAll(func(f *pflag.Flag) { all = append(all, f) })
	return all
})

// declared returns the names of the options whose trait has the given value.
func declared(trait, value string) (names []string) {
	for _, f := range declarations() {
		if slices.Contains(f.Annotations[trait], value) {
			names = append(names, f.Name)
		}
	}
	return names
}

// optionOf returns the option that is equivalent to a key in zoo.cfg, or "".
func optionOf(key string) string { return cmp.Or(declared(zooKeyTrait, key)...) }

// Group is a heading in --help, with the flags under it.
type Group struct {
	Title string
	// Topic is set for flags that few people need. The server's --help only names them, and `hquorum help TOPIC`
	// explains them.
	Topic string
	// Flags are names, or patterns such as tls-*.
	Flags []string
}

var (
	hbaseGroup      = Group{Title: "HBase", Flags: []string{"hbase-networks"}} // a flag of other commands
	peersGroup      = Group{Title: "Members", Topic: "peers"}
	etcdGroup       = Group{Title: "Your own etcd", Topic: "etcd"}
	storageGroup    = Group{Title: "Storage, history, start and stop", Topic: "storage"}
	monitoringGroup = Group{Title: "Logs and monitoring", Topic: "monitoring"}
	zooKeeperGroup  = Group{Title: "ZooKeeper's settings", Topic: "zookeeper"}
	tlsGroup        = Group{Title: "TLS for clients", Topic: "tls"}
	authGroup       = Group{Title: "Authentication of clients", Topic: "authentication"}
	throttlingGroup = Group{Title: "Throttling", Topic: "throttling"}
)

// Groups arranges the server's options for --help. Options that are in no group come first: they are the few that
// most people need.
func Groups() []Group {
	all := []Group{
		hbaseGroup, peersGroup, etcdGroup, storageGroup, monitoringGroup, zooKeeperGroup, tlsGroup, authGroup,
		throttlingGroup,
	}
	for i, g := range all {
		all[i].Flags = append(declared(groupTrait, g.Title), g.Flags...)
	}
	return all
}
