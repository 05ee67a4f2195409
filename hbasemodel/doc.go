// Package hbasemodel turns the znodes of HBase clusters into typed views and
// typed events, HBase 1.x to 3.x.
//
// A Source tells a Sink the tree of a quorum and its changes; Model is the Sink.
// It finds the clusters by itself, or keeps to the parents it was given, and
// answers from memory: Clusters, Masters, RegionServers, MetaLocations, Tables
// and so on, or all of a cluster in one Snapshot. Subscribe and Events give what
// happened: masters elected, region servers that came and went, states of tables.
// Departures and Terms give who left and why, and who was in office when.
//
// It promises that
//   - one change costs the same whatever the cluster's size, and so does a
//     departure. Rows are built when they are read, only those that may have changed
//     since, and a view of which none has is handed out again as it is; only
//     Sizes looks at every znode, when one of the largest changed since;
//   - a view depends on the tree alone, and on what SetProbes and SetInventory were
//     told last, not on the way that led there. Departures
//     and Terms also tell the past: what the model saw go since it was made, and
//     what Departed told. They outlive Reset, and hold 10,000 and 100 rows at most;
//   - who left is there once, whether the cause was told before, after or never.
//     Who leaves is told in an event with the cause, or in a second one when the
//     cause becomes known (DepartureExplained). What was over before the model
//     first looked makes no event;
//   - a bad znode never fails a view: its row is there, with Origin.Err;
//   - a view that is empty says why: Keeping tells what is not there from what
//     this version of HBase keeps elsewhere;
//   - whoever reads a view after an event sees at least what the event told;
//   - events are told once and in order, with increasing ids. What changed while
//     the source was away is told after the next Ready as differences, marked
//     Late; the first snapshot tells nothing;
//   - JSON of every view and event can be read again into the same types;
//   - secrets are never shown: of token keys only the names, of access rights only
//     how many, of a peer's configuration only the keys;
//   - the Model that Public returns also hides all that ACLs protect.
//
// It asks of the caller that rows and slices that it hands out are not changed:
// they are shared by all readers.
//
// A Model is safe for concurrent use; its Sink methods must be called from one
// goroutine at a time. It starts no goroutines.
//
// The truth is HBase: ZNodePaths for the names, and the classes that each view
// names. What the bytes mean is package payload's.
package hbasemodel
