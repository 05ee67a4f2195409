// Package observer follows a ZooKeeper ensemble, 3.4 to 3.9, as ZooKeeper's own observers do. It connects to
// the leader's quorum port, receives the tree or the changes since a given transaction, and then each
// transaction as it is committed.
//
// It promises that
//   - the ensemble sees only one more observer, without a vote or clients. No configuration names it, and it
//     may leave at any time. Only Ask adds transactions, and those change nothing;
//   - every committed transaction arrives, in order and exactly once;
//   - the Tree that Join returns is consistent: it shows the state at one moment.
//
// The caller must call Next promptly, because the leader keeps unread transactions in memory. An Observer is
// not safe for concurrent use, except for Close, Ask and Answers.
//
// The sources of truth are ZooKeeper's classes Learner, LearnerHandler and Leader.
package observer
