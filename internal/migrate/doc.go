// Package migrate moves a running ZooKeeper's data and clients to hquorum, and plans a rollback.
//
// A server starts as a Copy of the ZooKeeper (`hquorum join`). The Copy first fetches the whole tree, and then each
// change as it happens. It joins an ensemble as an observer, or reads the files of a standalone server. Neither
// ZooKeeper nor its clients are affected. If several servers share a store, one copies and the others stand by.
//
// RequestMove (`hquorum move`) asks the server that runs on a data directory to replace the ZooKeeper. That is the
// cutover, which cutover.go describes. PlanRollback lists the steps for going back (`hquorum leave`), and StageOf
// reports which state a migration is in.
//
// The package promises that the client ports open only after the copy has become the quorum, and that the store never
// holds a partial tree that a server would mistake for a complete one. The caller must call Copy.Prepare before it
// creates the server from the store, and Copy.Run afterwards. The two must not be called concurrently. Run handles any
// number of requests to move, one at a time.
package migrate
