package proto

import "github.com/hquorum/hquorum/shim/znode"

// OriginsPath is an extension of hquorum. A getData of it returns Origins as JSON. It has an empty name, so nobody can
// create a znode there, and ZooKeeper always answers NoNode.
const OriginsPath znode.Path = "/zookeeper/origins//"

// Origins holds the host:port from which the sessions of masters and region servers last connected.
type Origins map[znode.SessionID]string
