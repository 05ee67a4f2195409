package fault

import (
	"strings"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// This file words the instructions for an operator whose external etcd has lost data. The source of truth is
// docs/etcd.md.

// AcceptRestore explains how to continue from a restored etcd.
const AcceptRestore = "to continue from a restored etcd's older data, stop all servers, and start each once with " +
	"--restored, which ends all sessions"

// DecideAdvice explains the two remedies for a server that has seen writes that etcd lacks, while other servers are
// serving from that etcd.
func DecideAdvice(server string) string {
	return "if etcd was restored from a backup, start " + server + " once with --restored, which ends all older " +
		"sessions; if it has used a copy of etcd, as in a rehearsal, remove SEEN from its --data-dir, and restart it"
}

// LostServer describes a server from which the tree that etcd has lost can be recovered. Every field is optional.
type LostServer struct {
	// History is the directory of its history. Without one, the tree comes from its memory.
	History   string
	Endpoints []string
	Prefix    string
}

// RescueSteps explains how to get the tree from s back into etcd.
func RescueSteps(s LostServer) string {
	const stop = "stop all servers, jobs and Go programs on that etcd"
	save := "run `hquorum snapshot save tree.snap` on a server that is still running, only then " + stop
	if s.History != "" {
		save = stop + ", run `hquorum snapshot save --zk-data " + textfmt.ShellQuote(s.History) +
			" tree.snap` on a server that served until then"
	}
	if len(s.Endpoints) == 0 {
		return save + ", and restore that file (docs/etcd.md, A lost tree)"
	}
	return save + ", and " + RestoreSteps(s, "tree.snap")
}

// RestoreSteps explains how to replace the tree in the etcd of s with a snapshot.
func RestoreSteps(s LostServer, file string) string {
	endpoints, prefix := textfmt.ShellQuote(strings.Join(s.Endpoints, ",")), textfmt.ShellQuote(s.Prefix)
	return "run `hquorum snapshot restore --etcd-endpoints " + endpoints + " --prefix " + prefix +
		" --force " + prefix + " " + file + "` with the server's other --etcd options"
}
