package server

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// This file builds the instructions for recovering a tree from the history, which errors and findings include.

// lostTree reports whether err means that the stored tree is damaged or gone, rather than unreachable.
func lostTree(err error) bool {
	return errors.Is(err, zkserver.ErrDamaged) || errors.Is(err, datadir.ErrMissing) ||
		errors.As(err, new(fault.DamageError))
}

// stepsFromHistory returns instructions for recovering the tree of a single server from its history. It returns "" if
// the server has no history, or if that would not fix cause. The instructions leave the data directory in place,
// because it may be a mount point.
func stepsFromHistory(o config.Options, cause error) string {
	history := historyDir(o)
	if !lostTree(cause) || !o.Alone() || history == "" {
		return ""
	}
	if _, err := os.Stat(filepath.Join(history, "version-2")); err != nil {
		return ""
	}
	aside, etcd := "", datadir.Dir{Path: o.DataDir}.Etcd()
	if _, err := os.Stat(etcd); err == nil {
		aside = fmt.Sprintf("`mv %s %s`, ", pathArgument(etcd), pathArgument(datadir.AsidePath(o.DataDir)))
	}
	return fmt.Sprintf("A single server needs no backup for that, because its history has the tree: stop the server "+
		"and HBase, run `hquorum snapshot save --zk-data %s tree.snap`, %sand `hquorum snapshot restore --data-dir %s "+
		"--prefix %s tree.snap`, and start them again",
		pathArgument(history), aside, pathArgument(o.DataDir), textfmt.ShellQuote(o.External.Prefix))
}

// restoreSteps returns a function that gives the doctor's instructions for restoring the tree as of a zxid from this
// server's history. It returns nil if the server keeps no history.
func restoreSteps(o config.Options) func(zxid int64) string {
	history := historyDir(o)
	if history == "" {
		return nil
	}
	host, _ := os.Hostname()
	host = cmp.Or(host, "the server's machine")
	rest := fmt.Sprintf("Stop all members of the quorum, and move their data directories aside. On %s, run `hquorum "+
		"snapshot restore --data-dir %s before.snap`. Start that member, and then the others.",
		host, pathArgument(o.DataDir))
	if !o.Embedded() {
		own := fault.LostServer{Endpoints: o.External.Endpoints, Prefix: o.External.Prefix}
		rest = "Stop all hquorum servers, and the programs that use their prefix in etcd. Then " +
			fault.RestoreSteps(own, "before.snap") + ". Start the servers."
	}
	return func(zxid int64) string {
		return fmt.Sprintf("On %s, save the moment before the deletion: `hquorum snapshot save --zk-data %s --at %#x "+
			"before.snap`. %s", host, pathArgument(history), zxid, rest)
	}
}

// pathArgument returns path as an absolute, shell-quoted argument, for a command that may run in another directory.
func pathArgument(path string) string {
	absolute, _ := filepath.Abs(path)
	return textfmt.ShellQuote(cmp.Or(absolute, path))
}
