// Package succession starts an election as soon as the leader's process has died, instead of after raft's timeout of
// two to four seconds. It only makes an election start sooner, so raft's safety does not depend on it. A member that a
// firewall has cut off never starts one by itself.
package member
