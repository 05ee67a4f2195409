// Package cli implements the commands of hquorum: their flags, their output and their exit codes. The work itself is
// done in other packages.
//
// serve and join run a server (internal/server). move, leave and stay send requests to a server on this machine.
// snapshot, import, export, member and check-backend work on stored data. All other commands are clients of a quorum,
// and there are two kinds.
//
// Most use the HTTP API of package api (environment.apiCommand): status, masters, doctor and so on. With --admin they
// call a running hquorum server. With --zk they connect to any server of ZooKeeper's protocol, run their own monitor,
// and serve the API to themselves inside the process. Requests and responses are the same in both cases. A response
// notes if it lacks something that only hquorum knows, such as why a server left. locate and schema also call HBase's
// servers, and other commands do so for health checks. These commands never write.
//
// elect campaign, elect resign, rs register and rs drain open a session (environment.sessionCommand), and use the
// packages election and liveness. With --zk they connect to any quorum. With --etcd-endpoints they run a server
// without a listener inside the process. They write only what their help describes. The commands of hquorum zk are in
// package internal/cli/zkcli; this package only finds the quorum for them and formats their output.
//
// The package guarantees that:
//   - no client of a quorum hangs. --timeout limits every command, except those that run until they are stopped, such
//     as events --follow, elect campaign and rs register;
//   - -o json and -o yaml print the API's response unchanged if one request is enough. Commands that combine several,
//     such as doctor, print an object of their own;
//   - errors say what to do. The exit code is 1 for an error, unless the error is an ExitCode.
//
// Commands run one at a time, and each has its own state. Everything that a command starts has ended when it returns.
package cli
