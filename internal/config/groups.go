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
