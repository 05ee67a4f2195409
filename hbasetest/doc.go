// Package hbasetest starts a fake HBase and its quorum inside a test. It needs no Java and no fixed port, and starts
// in milliseconds:
//
//	hbase := hbasetest.Start(t, 3)
//	hbase.CreateTable("orders", "g", "p")
//	locator, err := locate.New(locate.Options{Servers: hbase.Quorum()})
//	hbase.Crash(hbase.ServerOf("orders", "h"))
//
// The quorum is a real hquorum server that keeps its data in memory. The master and the region servers have sessions
// and znodes below /hbase as those of HBase 2.6 do, and listen on loopback. They answer the calls of the packages
// locate, catalog and lookout. They store no rows: a Get finds nothing, or fails with NotServingRegionException if the
// region is elsewhere. Other clients of HBase, such as gohbase, do not work with them.
//
// A test can add, stop, abort, pause and crash servers, change tables and their regions, and take the quorum away.
//
// Each method returns when the change is complete, so no region is ever seen in transition. The program under test
// learns of a change a moment later, as it would from HBase: just after a crash of the server of hbase:meta, a look-up
// can still fail. As with any HBase that has just started, a lookout needs about 20 s to call it healthy.
//
// A method that cannot do its job fails the test, so call it from the test's goroutine.
package hbasetest
