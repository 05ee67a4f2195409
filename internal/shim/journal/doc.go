// Package journal keeps records of the log in files until the store has them, and brings those to the store
// that it still lacks after a crash.
//
// It promises: a record that Append has returned nil for is there after the end of the process or a loss of power at
// any moment; Recover brings all of them to the store, each once, or says that it cannot. It asks for files that
// nobody else writes, and for a store that no other server writes to.
//
// # Files
//
// There are two. While the store takes the records of one, the next ones go to the other, so that neither has to grow.
// Each begins with a block of 4 KiB that says whose it is; records begin on a block of their own, so that writing
// one cannot damage another. Numbers are big-endian:
//
//	magic    4 bytes: "hqjF" for the first block, "hqjR" for a record
//	crc      4 bytes: CRC-32C of what follows
//	id       8 bytes: of the journal, which record.JournalMeta has, too
//	length   4 bytes
//	content  the prefix of the store's keys; a record.Record
//
// These bytes are stored in sectors of 512 bytes, each of which ends with a CRC-32C of its other 508 bytes. Unused
// sectors have that checksum, too. A disk writes a sector completely or not at all. So a record that a power cut has
// torn consists of valid sectors, old and new, and was never acknowledged. An invalid sector is damage.
//
// What a file held before stays in it until it is written over. Recover knows it by its zxid, which the store has
// already. So it also finds a record that the disk has lost in the midst of others.
//
// hquorum 1.0 wrote the magics "hqjf" and "hqjr", and no checksums of sectors. Recover reads such files, but cannot
// tell whether their last record is torn or damaged.
package journal
