// Package shimsource shows hbasemodel the tree of a zkserver.Server in the same
// process: no connection, no session, no copy of the data.
//
// It promises what hbasemodel.Quorum says. Each Ready is one state of the tree,
// and all changes up to it, in the order in which they happened, have been told;
// a znode that came and went in between may not be. Zxids of deletions are
// known. A sink that is slow delays nobody: it is told fewer intermediate
// states, and the whole tree again if it lags by thousands of events.
//
// It asks for a zkserver.Server, which it does not close; Follow ends with it. A
// Source is safe for concurrent use, each Follow for itself.
//
// While the server's store is out of reach Follow and what is asked of the store
// end with Server.Health's error, a quarter of a second late at most.
//
// Why ephemeral znodes are gone is told of those that zkserver.Config.Noted chooses,
// what clients asked for in vain of those that zkserver.Config.Sought does.
package shimsource
