// Package record defines what hquorum keeps in its store: the keys and the encoded values.
//
// The tree is a log. Each Record holds a batch of transactions, and each Page a part of the tree
// as it was at one moment; the pages, and the records that they lack, are the whole tree. Zxids
// are final, and those of a Record follow each other without a gap.
//
// Each record has Append, which encodes it behind a version byte, and a Decode
// function. Encodings are compact and canonical: what decodes encodes to the
// same bytes again. Decoding is strict and never panics: any other input is an
// error that matches ErrCorrupt, or ErrVersion where a newer server wrote it.
//
// Keys, relative to the store's prefix; a zxid has 16 hex digits:
//
//	m/meta           the format (FormatMeta), or a Restoring
//	m/head           the Head of the last Record
//	m/sum            the checksum of all that the log consists of (package checksum)
//	l/<zxid>         Record, by its last transaction
//	p/<zxid>         Page, by the Record that it was written with
//	o<path>/<czxid>  Node that holds an office, as it was created
//	m/relay          Relay
//	m/source         Source, while the tree is a copy of a ZooKeeper's
//	m/copier         there while somebody copies a ZooKeeper into the store
//	m/back           there while new sessions get passwords that a ZooKeeper would give them: its
//	                 servers, as in its zoo.cfg, if the tree has moved from them
//	m/server/<id>    there while the server lives
//	m/turn/<id>      there while the server asks the others to let it write
//	m/fence/<id>     the store's own
//
// The first release had one key for each znode (format 1). Snapshots still have that form, and
// a tree that is found in it is converted:
//
//	z<path>         Node, "z/" is the root, "z/hbase" is /hbase
//	c<path>         Counter, absent while the znode never had a child
//	s/<session id>  Session, 16 hex digits, attached to the session's lease
//	a/<ephemeral>   Arrival; an ephemeral is <session id>/<12 hex digits: ms><path>
//	d/<ephemeral>   Departure
//	m/meta          Meta
//	m/clock         Clock
//	m/writer        Writer
//	j               the events of the last transaction that needed to tell them
//
// There a zxid may be pending. It means "the revision of this key, at that position of its
// transaction": whoever decodes resolves it with znode.Zxid.Resolve and the key's ModRevision.
//
// Under the same prefix others keep what is no part of the tree: package election its queue
// (e...), package schema the tables of Go clusters and their history (t..., h...).
//
// The package holds values only and is safe for concurrent use. The data of a decoded Node
// aliases the input, which the caller must not modify afterwards; nothing of a Record does.
package record
