// Package schema keeps the tables and column families of a cluster whose master is
// a Go program, in the etcd that its quorum lives in.
//
//	tables, err := schema.New(schema.Options{Etcd: backend.Client})
//	orders := schema.Table{Schema: hbaserpc.TableSchema{
//		Table:    payload.TableName{Namespace: "default", Qualifier: "orders"},
//		Families: []hbaserpc.FamilySchema{{Name: "f"}},
//	}}
//	orders, err = tables.Create(ctx, term, orders) // term is an election.Term
//	orders.State = payload.TableDisabled
//	orders, err = tables.Modify(ctx, term, orders)
//
// What is kept is HBase's own TableSchema, so that what a master is told by its
// clients (hbaserpc), keeps, and tells them is one thing; fields of later versions
// of HBase are kept too. Attributes that a schema does not name mean what HBase's
// clients take them for: VERSIONS 1, no TTL, BLOOMFILTER ROW, BLOCKSIZE 65536 and so
// on.
//
// It promises that
//   - a change lands only while the master is in office: it is one etcd transaction
//     under the term's fence, whatever this process believes (ErrFenced);
//   - of two that change one version of a table one does, and the other is told
//     (ErrChanged, ErrExists, ErrNoTable); a table is never made in a namespace that
//     is being dropped, nor a namespace dropped under a table (ErrNotEmpty);
//   - a change whose outcome is not known says so (ErrUnknown) and is not repeated;
//     since it names the version that it changes, asking again cannot do it twice;
//   - what HBase's master would refuse is refused, with the same reasons
//     (ErrInvalid);
//   - Watch tells every table and namespace that differs from what its caller knew,
//     over compactions and breaks;
//   - the last versions of each table can be looked at (History), until it is
//     dropped.
//
// It decides nothing: whether a table must be disabled before it is dropped or
// changed, and what becomes of its regions, is the master's to say. The state of a
// table is kept with it and is a version like any.
//
// A Store is safe for concurrent use and owns no goroutine; Watch runs in its
// caller's. It does not close the etcd client.
//
// The truth is HBase: HBase.proto (TableSchema, ColumnFamilySchema,
// NamespaceDescriptor), TableName, ColumnFamilyDescriptorBuilder and
// TableDescriptorChecker of 2.6; for the keys, docs/design/storage.md.
package schema
