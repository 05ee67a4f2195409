// Package journal keeps records of the log in files until the store has them. After a crash, it copies the records that
// the store still lacks to the store.
//
// Once Append has returned nil, the record survives a crash of the process or a power loss at any moment. Recover
// copies each such record to the store exactly once, or reports that it cannot. The caller must ensure that nothing
// else writes to the files, and that no other server writes to the store. Home locates the files on disk, and opens and
// recovers them.
//
// # Files
//
// A journal has two files. While the records of one are transferred to the store, new records go to the other, so
// neither file has to grow. Each file begins with a 4 KiB block that identifies its owner. Each record begins on a new
// block, so that writing one record cannot damage another. The first block and the records are entries of this form,
// with big-endian numbers:
//
//	magic    4 bytes: "hqjF" for the first block, "hqjR" for a record
//	crc      4 bytes: CRC-32C of what follows
//	id       8 bytes: the journal's id, as in record.JournalMeta
//	length   4 bytes: of the content
//	content  in the first block, the prefix of the store's keys; otherwise a record.Record
//
// Entries are stored in 512-byte sectors, each of which ends with a CRC-32C of its other 508 bytes. Unused sectors have
// that checksum too. A disk writes a sector completely or not at all. So a record that was torn by a power loss, and
// therefore never acknowledged, consists of valid sectors, some old and some new. An invalid sector means damage.
//
// Old records stay in a file until they are overwritten. Recover recognises them by their zxids, which the store
// already has. The zxids also reveal a record that the disk has lost between two others.
//
// hquorum 1.0 wrote the magics "hqjf" and "hqjr", and no sector checksums. Recover reads such files, but cannot tell
// whether their last record is torn or damaged.
package journal
