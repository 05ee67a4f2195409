// Package snapshot saves the tree of an hquorum to a file, looks into such a
// file, and makes a tree of it again, in the same store or any other.
//
// It promises that
//   - a snapshot is the tree at one revision, saved while clients write;
//   - a file that is damaged or cut off anywhere is an error that matches
//     ErrDamaged and names the place, and nothing of it is restored;
//   - a restore fills an empty prefix only, unless it is told to clear it; until it
//     is complete no server serves from there (record.ErrRestoring), and it can be
//     run again;
//   - after a restore, zxids continue above those of the snapshot, of the tree that
//     it replaces, and of the clock (docs/design/storage.md says when that is not enough);
//   - a store in format 1 can be saved, and restored over;
//   - sessions are void after it, unless they are asked for: a client that has seen
//     what is undone is told so by the expiry of its session.
//
// It asks for a store that no server works on while a restore runs; one that lives is
// noticed. The whole tree is in memory while a snapshot is made of it, or it of one.
//
// # Format
//
// Numbers are big-endian. A file is the eight bytes "hqsnap", 0 and the version
// 1; frames; and the SHA-256 of everything before it. A frame is
//
//	kind    1 byte: H header, C chunk, T totals, E why there are no totals
//	stored  4 bytes: length of the body as it follows
//	raw     4 bytes: length of the body when it is unpacked
//	body    of H, T and E as it is, of C packed as the header says
//	crc     4 bytes: CRC-32C of the number of the frame (4 bytes, from 0) and of
//	        all of the frame before
//
// First comes one H and last one T, both JSON (Header, Totals), or an E with a
// text. A chunk holds records; each is the lengths of key and value and the
// revision of etcd that wrote it, as varints, then key and value. Keys are
// relative to the prefix and rise from record to record. They are those of build
// 70f9f03's store, whatever the store is like that was saved, and so are the values,
// which package record encodes:
//
//	z<path>         Node: "z/" is the root, "z/hbase" is /hbase
//	c<path>         Counter, absent for a znode that never had a child
//	s/<session id>  Session
//	a/<stay>        Arrival
//	d/<stay>        Departure
//	m/meta          Meta, with whose base all zxids are below those of a later revision
//	m/clock         Clock, of when the tree was so
//
// Any other key is as it was stored. A zxid may be left to the revision of its record, as
// build 70f9f03 does; there is none in what this build writes.
//
// The functions own no goroutines. A Tree is safe for concurrent reads.
package snapshot
