package snapshot

// SaveZooKeeper makes a snapshot of any quorum of ZooKeeper's protocol, for those
// who move to hquorum.
//
// It promises that the snapshot has all znodes that are not ephemeral with their
// data, ACLs, versions, times and zxids, and that sequential names go on; it fails
// rather than leave out what the session may not read. Ephemeral znodes are left
// out, since their sessions stay behind. Containers and znodes with a time to live
// come out as persistent ones: no server tells which they are.
//
// It reads hundreds of znodes at a time, but not all at one moment. If no znode's data or
// children are newer than the zxid at which it began, the snapshot shows exactly that
// moment. It reports every other znode. A new ACL has no zxid, and can go unnoticed.
//
// It asks for a session that may read everything. It owns no goroutine.
//
// The truth is ZooKeeper's DataTree and DataNode.
