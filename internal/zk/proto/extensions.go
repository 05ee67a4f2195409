package proto

import (
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/shim/znode"
)

// This file has hquorum's extensions of the protocol. Each is a getData of a special path, to which ZooKeeper responds
// with NoNode.

// DeparturesPrefix is an extension of hquorum. A getData of a DeparturesPath returns Departures as JSON.
const DeparturesPrefix = "/zookeeper/departures/"

// DeparturesPath returns the path for asking why znodes at or below root were deleted. cursor is 0, or comes from the
// last response on the same connection.
//
// The path has an empty element, as in /zookeeper/departures/0//hbase. So nobody can create a znode there, and
// ZooKeeper always responds with NoNode.
func DeparturesPath(cursor uint64, root znode.Path) znode.Path {
	return znode.Path(DeparturesPrefix+strconv.FormatUint(cursor, 10)+"/") + root
}

// ParseDeparturesPath is the inverse of DeparturesPath. ok is false for any other path.
func ParseDeparturesPath(p znode.Path) (cursor uint64, root znode.Path, ok bool) {
	rest, ok := strings.CutPrefix(string(p), DeparturesPrefix)
	if !ok {
		return 0, "", false
	}
	number, rest, _ := strings.Cut(rest, "/")
	cursor, err := strconv.ParseUint(number, 10, 64)
	return cursor, znode.Path(rest), err == nil && strings.HasPrefix(rest, "/")
}

// Departures is the response to a getData of a DeparturesPath. A row has the JSON form of hbasemodel.Departure.
type Departures[Row any] struct {
	// Rows are the departures that were recorded or corrected after the request's cursor.
	Rows []Row `json:"rows,omitempty"`
	// Cursor is to be passed in the next request. More means that further rows are available already.
	Cursor uint64 `json:"cursor"`
	More   bool   `json:"more,omitempty"`
	// Withheld means that rows were left out because of ACLs.
	Withheld bool `json:"withheld,omitempty"`
}

// OriginsPath is an extension of hquorum. A getData of it returns Origins as JSON. It has an empty element, so nobody
// can create a znode there, and ZooKeeper always responds with NoNode.
const OriginsPath znode.Path = "/zookeeper/origins//"

// Origins holds the host:port from which the sessions of masters and region servers last connected.
type Origins map[znode.SessionID]string

// OwnerPrefix is an extension of hquorum. A getData of this prefix plus the path of a znode returns that znode's Stat,
// and whether its owner is connected. No listing shows such a path, and ZooKeeper responds with NoNode.
const OwnerPrefix = "/zookeeper/owner"

// The data of a path below OwnerPrefix.
const (
	// OwnerConnected means that the owner has a connection to the quorum, or may have one.
	OwnerConnected = "connected"
	// OwnerAbsent means that the owner has no connection, or that the znode has no owner.
	OwnerAbsent = "absent"
)
