// Package catalog tells what the tables of an HBase look like: their column families
// and attributes, with those that somebody set told apart from HBase's defaults. That
// is not in the quorum: the active master is asked (MasterService), which the quorum
// names. A master that is a Go program is asked the same way.
//
// It promises that
//   - what cannot be answered is an error at once, or after Options.Timeout, that says
//     what is unreachable: the quorum (locate.ErrQuorum), the master (MasterError), or
//     that there is none (ErrNoMaster);
//   - it only reads, and asks for a page of tables at a time;
//   - Shell writes what HBase's own shell makes the same table from.
//
// It logs in as Options.RPC does, also with Kerberos. A Catalog is safe for
// concurrent use and has no goroutines of its own.
//
// The truth is HBase: MasterRpcServices, TableDescriptorBuilder,
// ColumnFamilyDescriptorBuilder, and hbase-shell's admin.rb.
package catalog
