// Package record defines the keys and the encoded values that hquorum keeps in its store.
//
// The tree is stored as a log. A Record holds a batch of transactions, and a Page holds a part of the tree as
// it was at one moment. The pages, plus the records that they do not include yet, make up the whole tree.
// Zxids are final, and those of a Record are consecutive.
//
// Each stored type has a Decode function and an Append method, which writes a version byte and then the
// value. Encodings are compact and canonical: any input that decodes encodes to the same bytes again.
// Decoding is strict and never panics. Any other input yields an error that matches ErrCorrupt, or ErrVersion
// if a newer server wrote it.
//
// These are the keys, relative to the store's prefix. A zxid has 16 hex digits.
//
//	m/meta           the format (FormatMeta), or a Restoring
//	m/head           the Head of the last Record
//	m/sum            the checksum of the whole log (package checksum)
//	l/<zxid>         Record, by its last transaction
//	p/<zxid>         Page, by the Record with which it was written
//	o<path>/<czxid>  Node of an active master or a region server, as it was created
//	m/provenance     Provenance
//	m/relay          Secret
//	m/source         CopySource, while the tree is a copy of a ZooKeeper's
//	m/copier         exists while a process copies a ZooKeeper into the store
//	m/back           exists while new sessions get the passwords that ZooKeeper would give them; if the tree
//	                 has moved from a ZooKeeper, lists its servers as in its zoo.cfg
//	m/server/<id>    exists while the server is alive
//	m/turn/<id>      exists while the server asks the others to let it write
//	m/note/...       the notes that servers leave for each other (package notes)
//	m/fence/<id>     reserved for the store
//
// Build 70f9f03 had one key for each znode (format 1). Snapshots still use that format, and a server
// converts a store that is in it:
//
//	z<path>         Node, "z/" is the root, "z/hbase" is /hbase
//	c<path>         Counter, absent while the znode has never had a child
//	s/<session id>  Session, 16 hex digits, attached to the session's lease
//	a/<ephemeral>   Arrival; an ephemeral is <session id>/<12 hex digits: ms><path>
//	d/<ephemeral>   Departure
//	m/meta          Meta
//	m/clock         Clock
//	m/writer        Writer
//	j               the events of the last transaction that had to report any
//
// In format 1 a zxid may be pending, which means "this key's revision, at that position in its transaction".
// The reader resolves it with znode.Zxid.Resolve and the key's ModRevision.
//
// Other packages keep data under the same prefix that is not part of the tree. Package election keeps its
// queue there (e...), and package schema the tables of Go clusters and their history (t..., h...).
//
// The package holds only values, and is safe for concurrent use. The data of a decoded Node aliases the
// input, which the caller must not modify afterwards. A decoded Record never aliases its input.
package record
