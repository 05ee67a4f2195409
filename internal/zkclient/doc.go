// Package zkclient is a client for any server of ZooKeeper's protocol. It supports every request of ZooKeeper
// 3.9, and encodes them with the records of internal/zk/proto. Programs outside this module should use package
// quorum.
//
// It promises that
//   - a Session is exactly one session. When its connection breaks it continues on another server, with its
//     identities and watches. Once it has ended it stays ended;
//   - every call returns when its context ends, or after Options.CallTimeout without a reply. A request that was
//     already sent may still take effect, as after ErrConnectionLoss;
//   - requests are sent in the order of their calls. None is sent twice, and none is sent after its caller has
//     given up;
//   - Options.OnEvent receives an event before the reply to any request that could show the change.
//
// The caller must call Close, which ends the session cleanly, so that its ephemeral znodes are deleted at once.
// Options.OnEvent and Options.OnConnection must not block or call the Session.
//
// A Session is safe for concurrent use. It owns one goroutine that connects and reads, and two more while it is
// connected or for each server that it tries. Close waits for them.
//
// The sources of truth are ZooKeeper's Programmer's Guide ("ZooKeeper Sessions", "ZooKeeper Watches") and its
// class ClientCnxn.
package zkclient
