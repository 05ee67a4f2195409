// Package join lets a server start as a copy of a running ZooKeeper, and replace that ZooKeeper later.
//
// A Copy first fetches the whole tree, and then each change as it happens. It joins an ensemble as an observer,
// or reads the files of a standalone server. Neither ZooKeeper nor its clients are affected. If several servers
// share a store, one copies and the others stand by. Move orders the server that runs on a data directory to
// replace the ZooKeeper.
//
// The package promises that the client ports open only after the copy has become the quorum, and that the store
// never holds a partial tree that a server would mistake for a complete one. The caller must call Prepare
// before it creates the server from the store, and Run afterwards.
//
// Prepare and Run must not be called concurrently. Run handles any number of requests to move, one at a time.
package migrate
