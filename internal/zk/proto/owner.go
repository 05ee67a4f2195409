package proto

// OwnerPrefix is an extension of hquorum. A getData of this prefix plus the path of a znode returns that znode's Stat,
// and says whether its owner is connected. No listing shows such a path, and ZooKeeper answers NoNode.
const OwnerPrefix = "/zookeeper/owner"

// The data of a path below OwnerPrefix.
const (
	// OwnerConnected means that the owner has a connection to the quorum, or may have one.
	OwnerConnected = "connected"
	// OwnerAbsent means that the owner has no connection, or that the znode has no owner.
	OwnerAbsent = "absent"
)
