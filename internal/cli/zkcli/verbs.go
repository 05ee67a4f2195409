package zkcli

import "github.com/spf13/pflag"

// verbs returns all commands, in the order in which help lists them.
func verbs() []*verb {
	return []*verb{
		{
			name: "ls", usage: "[-s] [-w] [-R] path", short: "list the children of a znode; with -R all znodes below it", least: 1, most: 2,
			options: options(statOption, watchOption, func(f *pflag.FlagSet) { f.BoolP("recursive", "R", false, "the znode and all znodes below it") }),
			path:    true, do: ls,
		},
		{
			name: "stat", usage: "[-w] path", short: "show the stat of a znode", least: 1, most: 2,
			path: true, options: watchOption, do: showStat,
		},
		{
			name: "get", usage: "[-s] [-w] [-b] [-x] [--raw] [--hex] path", short: "show the data of a znode, decoded if it is HBase's", least: 1, most: 2,
			options: options(statOption, watchOption, func(f *pflag.FlagSet) {
				f.BoolP("base64", "b", false, "the data in base64")
				f.BoolP("hexdump", "x", false, "the data in hex, as zkCli prints it")
				f.Bool("hex", false, "the data in hex, as hexdump -C prints it")
				f.Bool("raw", false, "the unchanged bytes, including secrets, without a newline")
			}),
			path: true, do: get,
		},
		{
			name: "create", usage: "[-s] [-e] [-c] [-t ttl] path [data] [acl]", short: "create a znode", least: 1, most: 3,
			options: func(f *pflag.FlagSet) {
				f.BoolP("ephemeral", "e", false, "delete it when this session ends")
				f.BoolP("sequential", "s", false, "append a sequence number to the name")
				f.BoolP("container", "c", false, "delete it after its last child")
				f.Int64P("ttl", "t", 0, "delete it when it has no children and has not changed for this many milliseconds")
			},
			do: create,
		},
		{
			name: "set", usage: "[-s] [-v version] [-b] path data", short: "replace a znode's data", least: 2, most: 2,
			options: options(statOption, versionOption, func(f *pflag.FlagSet) { f.BoolP("base64", "b", false, "the given data is base64") }),
			path:    true, do: set,
		},
		{
			name: "delete", usage: "[-v version] [--force] path", short: "delete a znode that has no children",
			least: 1, most: 1, path: true, options: options(versionOption, forceOption), do: deleteOne,
		},
		{
			name: "deleteall", usage: "[-b batch size] [--force] path", short: "delete a znode and everything below it", least: 1, most: 1,
			options: func(f *pflag.FlagSet) {
				f.IntP("batch", "b", 1000, "how many to delete in one transaction (0: each by itself)")
				forceOption(f)
			},
			path: true, do: deleteAll,
		},
		{
			name: "getAcl", usage: "[-s] path", short: "show the ACL of a znode", least: 1, most: 1,
			path: true, options: statOption, do: getACL,
		},
		{
			name: "setAcl", usage: "[-s] [-v version] [-R] path acl", short: "set the ACL of a znode", least: 2, most: 2,
			options: options(statOption, func(f *pflag.FlagSet) {
				f.Int32P("version", "v", -1, "only if its ACL has this version (-1: any)")
				f.BoolP("recursive", "R", false, "also for all znodes below it")
			}),
			path: true, do: setACL,
		},
		{
			name: "addauth", usage: "scheme [auth]", short: "log in, for example: addauth digest user:password", least: 1, most: 2,
			do: addAuth,
		},
		{
			name: "whoami", short: "the identities that the server knows you by",
			do: whoAmI,
		},
		{
			name: "watch", usage: "[-m mode] [-n events] path", short: "watch a znode, and print its events until Ctrl-C or --timeout", least: 1, most: 1,
			options: options(modeOption, func(f *pflag.FlagSet) { f.IntP("events", "n", 0, "stop after this many events (0: never)") }),
			path:    true, do: watchPath,
		},
		{
			name: "addWatch", usage: "[-m mode] path", short: "report every change of a znode, until removewatches", least: 1, most: 1,
			path: true, options: modeOption, do: addWatch,
		},
		{
			name: "removewatches", usage: "path [-c|-d|-p|-r|-a] [-l]", short: "remove watches of a znode", least: 1, most: 1,
			options: func(f *pflag.FlagSet) {
				for _, t := range watcherTypes {
					f.BoolP(t.option, t.letter, false, t.what)
				}
				f.BoolP("local", "l", false, "remove the watch locally if there is no connection")
			},
			path: true, do: removeWatches,
		},
		{
			name: "printwatches", usage: "[on|off]", short: "show or set whether events are printed", most: 1, offline: true,
			do: printWatches,
		},
		{
			name: "setquota", usage: "-n|-b|-N|-B val path", short: "limit the znodes or bytes at and below a znode", least: 1, most: 1,
			options: func(f *pflag.FlagSet) {
				for _, b := range bounds {
					f.Int64P(b.option, b.letter, 0, "how many "+b.what)
				}
			},
			path: true, do: setQuota,
		},
		{
			name: "listquota", usage: "path", short: "show the quota of a znode, and how much is used", least: 1, most: 1,
			path: true, do: listQuota,
		},
		{
			name: "delquota", usage: "[-n|-b|-N|-B] path", short: "remove one limit, or the whole quota of a znode", least: 1, most: 1,
			options: func(f *pflag.FlagSet) {
				for _, b := range bounds {
					f.BoolP(b.option, b.letter, false, "how many "+b.what)
				}
			},
			path: true, do: delQuota,
		},
		{
			name: "sync", usage: "path", short: "wait until the server has all earlier writes", least: 1, most: 1,
			path: true, do: syncPath,
		},
		{
			name: "getEphemerals", usage: "[path]", short: "list this session's ephemeral znodes whose paths start with path", most: 1,
			do: ephemerals,
		},
		{
			name: "getAllChildrenNumber", usage: "path", short: "count all znodes below a znode", least: 1, most: 1,
			path: true, do: descendants,
		},
		{
			name: "config", usage: "[-s] [-w]", short: "show the dynamic configuration of the quorum, if it has one",
			options: options(statOption, watchOption),
			do:      config,
		},
		{
			name: "version", short: "show the versions of this command and of the server",
			do: version,
		},
		{
			name: "connect", usage: "[host:port,…]", short: "open a new session, with the same or another quorum", most: 1, offline: true,
			do: connect,
		},
		{
			name: "close", short: "close the session, which deletes its ephemeral znodes", offline: true,
			do: closeSession,
		},
		{
			name: "history", short: "show the last commands and their numbers", offline: true,
			do: history,
		},
		{
			name: "redo", usage: "cmdno", short: "repeat a command by its number in history", least: 1, most: 1, offline: true,
			do: redo,
		},
		{
			name: "help", usage: "[command]", short: "list the commands, or show how to use one", most: 1, offline: true,
			do: help,
		},
		{
			name: "quit", short: "close the session and exit", offline: true,
			do: quit,
		},
	}
}

func statOption(f *pflag.FlagSet)  { f.BoolP("stat", "s", false, "also print the znode's stat") }
func watchOption(f *pflag.FlagSet) { f.BoolP("watch", "w", false, "report its next change") }
func versionOption(f *pflag.FlagSet) {
	f.Int32P("version", "v", -1, "only if it has this version (-1: any)")
}
func forceOption(f *pflag.FlagSet) {
	f.Bool("force", false, "even if it belongs to a running HBase, or to HBase's replication peers and queues")
}
func modeOption(f *pflag.FlagSet) {
	f.StringP("mode", "m", recursive, "PERSISTENT watches the znode and its list of children, PERSISTENT_RECURSIVE everything below it")
}

// options combines several functions that add flags.
func options(all ...func(*pflag.FlagSet)) func(*pflag.FlagSet) {
	return func(f *pflag.FlagSet) {
		for _, add := range all {
			add(f)
		}
	}
}
