//go:build linux

package kubernetes

import (
	"os/exec"
	"strings"

	"github.com/hquorum/hquorum/test/harness/manual"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// page returns the passage of docs/kubernetes.md that follows the text from.
func (q *quorum) page(from string) *manual.Passage {
	q.Helper()
	return manual.Read(q.T, "kubernetes.md", from)
}

// try runs commands of the manual in the user's folder, for the quorum's namespace.
func (q *quorum) try(commands string) error {
	shell := exec.Command("sh", "-ec", strings.ReplaceAll(commands, " hbase ", " "+q.namespace+" "))
	shell.Dir = q.home
	return run(shell)
}

// paste is like try, but the commands must succeed.
func (q *quorum) paste(commands string) {
	q.Helper()
	peer.Need(q, q.try(commands))
}
