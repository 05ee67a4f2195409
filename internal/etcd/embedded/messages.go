package embedded

import (
	etcderrors "go.etcd.io/etcd/server/v3/etcdserver/errors"

	"github.com/hquorum/hquorum/internal/etcd/zaplog"
)

// This file has every log message and error text of etcd that hquorum matches. TestMessagesAreEtcds looks each of them
// up in etcd's source.

// logFilter keeps etcd's log to what an operator needs.
var logFilter = zaplog.Filter{
	Quiet: droppedMessages, Debug: debugMessages,
	Summed: []string{"took too long", "slow fdatasync", "read index"},
	Errors: []string{etcderrors.ErrCanceled.Error(), etcderrors.ErrStopped.Error(), missingTerm},
}

// droppedMessages are warnings of etcd that do not apply in this process. They are about listeners and logins that it
// does not have, and about refused requests, whose callers get the error anyway.
var droppedMessages = map[string]bool{
	"Running http and grpc server on single port. This is not recommended for production.": true,
	"simple token is not cryptographically signed":                                         true,
	// Logged while it is being closed.
	"server has stopped; skipping GoAttach": true,
	"leadership transfer failed":            true, // see Server.Close
	"failed to apply request":               true,
	// It spins until it has one entry.
	"failed to publish local member to cluster through raft": true,
}

// debugMessages are etcd's warnings about other members. The probes report the same in one line, with the cause, so
// these are logged at debug level.
var debugMessages = map[string]bool{
	"prober detected unhealthy status":                                   true,
	"failed to reach the peer URL":                                       true,
	"failed to get version":                                              true,
	"failed to unmarshal response":                                       true,
	"failed to unmarshal cluster response":                               true,
	"failed to get cluster response":                                     true,
	"request cluster ID mismatch":                                        true,
	"request sent was ignored due to cluster ID mismatch":                true,
	"request sent was ignored by remote peer due to cluster ID mismatch": true,
	"lost TCP streaming connection with remote peer":                     true,
	"closed TCP streaming connection with remote peer":                   true,
	"peer became inactive (message send to peer failed)":                 true,
	"rejected stream from remote peer because it was removed":            true,
	"failed to find remote peer in cluster":                              true,
	"rejecting promote learner: learner is not ready":                    true,
	"failed to promote a member":                                         true,
}

// missingTerm is etcd's error about a new database until its first term is stored. etcd retries by itself.
const missingTerm = "missing term information"

// closingFailed is etcd's last message when it cannot close its WAL, for example on a full disk. The goroutine must
// continue after it: it only has to finish, and the rest of the server waits for that.
const closingFailed = "failed to close Raft storage"

// snapshotSent is the message that etcd logs after it has streamed its database to a lagging member, and before
// it ends the stream. The receiver installs nothing until the stream ends.
const snapshotSent = "sent database snapshot to writer"

// closingReplaced is the message that etcd logs before it closes a database that a snapshot from the leader has
// replaced.
const closingReplaced = "closing old backend file"

// defragmenting is the message that etcd logs when it has locked the database for a defragmentation, and has created
// an empty file for the copy. That file's name begins with copyPrefix.
const defragmenting, copyPrefix = "defragmenting", "db.tmp."

// The headers in which an etcd names itself to another one.
const (
	ClusterIDHeader = "X-Etcd-Cluster-ID"
	peerURLsHeader  = "X-PeerURLs"
)

// contradictions has parts of the messages with which raft panics when a leader contradicts what a member has on its
// disk.
var contradictions = []string{"Was the raft log corrupted, truncated, or lost?", "conflict with committed entry"}

// unappliedScan begins raft's panic when it cannot read its log before an election.
const unappliedScan = "error scanning unapplied entries"
