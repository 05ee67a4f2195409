// Package hbasemodel turns the znodes of HBase 1.x to 3.x into typed views and events. A lookout keeps a Model up to
// date:
//
//	now, err := l.Model().Snapshot("/hbase") // all views, of one moment
//	for _, s := range now.RegionServers.Rows {
//		fmt.Println(s.Server.Address())
//	}
//
// Masters, RegionServers, MetaLocations, Tables and so on return one view each. Departures and Terms say who has left
// and why, and who was the active master when. They keep the latest 10,000 and 100 rows. Subscribe and Events report
// what happens. To fill a Model without a lookout, pass it to a Source as its Sink.
//
// Views:
//   - All answers come from memory. A change costs the same in a cluster of any size.
//   - A broken znode never fails a view: its row has Origin.Err.
//   - An empty view says in Keeping whether this version of HBase keeps the data elsewhere.
//   - Rows and slices are shared by all readers. Do not modify them.
//   - Views omit the keys of tokens, and the values of a peer's configuration.
//
// Events:
//   - Each comes once, in order, with an increasing ID. A view that is read afterwards shows the change.
//   - The first snapshot causes none.
//   - ViewLost says that the quorum is away. The changes meanwhile come afterwards, marked as Late, and then
//     ViewRestored.
//   - Event.Job tells a job from an HBase, and Event.Failed a failure from a planned stop.
//   - If the cause of a departure becomes known later, DepartureExplained follows.
//
// The JSON of each view and event can be read back into its type.
//
// A Model is safe for concurrent use, but only one goroutine at a time may call its methods of Sink. It starts no
// goroutines. The source of truth is HBase's class ZNodePaths, and the classes that each view names.
package hbasemodel
