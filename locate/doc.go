// Package locate finds the region of a row of an HBase table, the server that has
// it, and whether that server lives: what HBase's own clients do, and what no
// client can do: to know at once that a server is gone.
//
// A Locator takes three steps. The quorum says which region server has hbase:meta;
// that server's row of hbase:meta says which region has the row, and where it was
// last opened; the quorum's list of region servers says whether that one lives.
// It keeps what it finds, and asks again after TTL.
//
// It promises that
//   - the location of a region on a server that is gone is not kept: it is dropped
//     when the model of the quorum tells that the server's znode went. Those of a
//     table are dropped when its state changes. All are asked for again when hbase:meta
//     moves, or when the model lost sight of what happened;
//   - while the quorum is away, hbase:meta is asked where it last was. If that fails, the
//     error matches both ErrMeta and ErrQuorum;
//   - while hbase:meta cannot be asked, Locate gives the last known place within 100 ms,
//     marked as Stale. Fresh, Regions and Part fail instead;
//   - a region that moved between servers that live is found again after TTL, or at
//     once after Forget or Fresh: no znode tells of it. Fresh leaves what is known of
//     other regions;
//   - many who look for the same row ask hbase:meta once;
//   - what is kept is answered without allocating, and also while the quorum is
//     away; it then says that nobody knows whether the server lives;
//   - what cannot be answered is an error at once that names what is unreachable:
//     the quorum (ErrQuorum), or the server of hbase:meta (ErrMeta). What passes by
//     itself, such as a split, is tried again for about a second; for a server that
//     takes questions and does not answer one caller at a time waits, the others are
//     told at once.
//
// It asks hbase:meta as any client does, and logs in as Options.RPC says. Replicas of
// regions are not told. Rows and names that it hands out are shared by all readers
// and must not be changed. A Locator is safe for concurrent use.
//
// The truth is HBase: AsyncNonMetaRegionLocator, ConnectionImplementation.
// locateRegionInMeta, MetaTableAccessor, CatalogFamilyFormat and RegionInfo.
package locate
