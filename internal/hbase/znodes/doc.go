// Package znodes knows every znode that HBase 1.x to 3.x keeps below its parent: its kind, its message and a summary.
// Package payload has the main messages, and this one adds those of replication, locks, procedures and security. It
// makes the same promises about bad input as package payload.
//
// Null data and empty data are distinguished. The keys of tokens are neither decoded nor passed on, and the JSON of a
// peer has only the keys of its configuration. All functions are safe for concurrent use.
//
// The sources of truth are HBase's class ZNodePaths, and the files ZooKeeper.proto, Replication.proto, Snapshot.proto,
// ErrorHandling.proto, AccessControl.proto, VisibilityLabels.proto and RSGroup.proto.
package znodes
