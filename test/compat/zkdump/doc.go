// Package zkdump compares …/zkdump of the HTTP API with the text that HBase's own
// class prints of the same ZooKeeper, for the versions whose texts differ.
//
// It needs what package peer needs.
package zkdump
