package config

// Group is a heading in --help, with the flags under it.
type Group struct {
	Title string
	// Topic is set for flags that few people need. The server's --help only names them, and `hquorum help TOPIC`
	// explains them.
	Topic string
	// Flags are names, or patterns such as tls-*.
	Flags []string
}

// Groups arranges the server's options for --help. Options that are in no group come first: they are the few that
// most people need.
var Groups = []Group{
	{"HBase", "", []string{
		"znode-parent", "guard", "hbase-checks", "hbase-networks", "crash-detection*", "unreachable-timeout", "silence",
		"hbase-counters",
	}},
	{"Members, and older ways to form a quorum", "peers", []string{
		"name", "join", "listen-peer", "initial-cluster*", "discovery-*", "peer-*", "relay-*",
	}},
	{"Your own etcd", "etcd", []string{
		"etcd-endpoints", "prefix", "etcd-c*", "etcd-key", "etcd-user", "etcd-password*",
	}},
	{"Storage, history, start and stop", "storage", []string{
		"journal-dir", "etcd-quota", "keep-history", "history-*", "keep-departures", "require-data", "restored",
		"alone", "drain-timeout",
	}},
	{"Logs and monitoring", "monitoring", []string{
		"log-*", "audit-log", "trace-*", "admin-hosts", "pprof", "4lw-whitelist",
	}},
	{"ZooKeeper's settings", "zookeeper", []string{
		"tick-time", "m??-session-timeout", "max-client-cnxns", "enforce-quota", "extended-types", "read-only-mode",
		"container-check-interval", "jute-maxbuffer",
	}},
	{"TLS for clients", "tls", []string{"listen-tls", "port-unification", "tls-*", "x509-*"}},
	{"Authentication of clients", "authentication", []string{
		"digest-auth", "super-digest", "jaas-*", "sasl-*", "kerberos-*", "require-auth",
	}},
	{"Throttling", "throttling", []string{
		"max-cnxns", "request-*", "throttled-*", "large-request-*", "connection-throttle-*",
	}},
}
