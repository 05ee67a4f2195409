// Package checksum protects the data in a store end to end, from the server that writes it to every server that reads
// it. etcd verifies its WAL, but not its database.
//
// Each transaction that extends the log also puts record.SumKey, which holds a seal:
//
//	version  1 byte: 1
//	total    8 bytes: the sum of the CRC-32Cs of all covered keys, each with its value
//	change   8 bytes: the same sum over the puts of this transaction
//	zxid     8 bytes: of the last record that the writer had applied; 0 if there is no digest
//	digest   8 bytes: of the writer's tree after that record
//	crc      4 bytes: CRC-32C of everything before it, in any version
//
// The covered keys are the records, the pages, the keys under record.RegistrationPrefix, record.HeadKey and
// record.MetaKey. The total therefore reveals a damaged value, a damaged key, a lost key and a deleted key that has
// reappeared.
//
// Data that a release before 1.1.0 wrote last has no seal, or a covered key that is newer than the seal. It is
// unverified until the next seal is written.
//
// A seal that has proved wrong is withdrawn by a transaction that only deletes it. Every Store then reads the data
// again before it writes the next seal.
//
// The tables of Go clusters are written by other programs, and carry checksums of their own (Sign).
//
// A Store is safe for concurrent use.
package checksum
