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

// lostTree reports whether err says that the stored tree is damaged or gone, rather than out of reach.
func lostTree(err error) bool {
	return errors.Is(err, zkserver.ErrDamaged) || errors.Is(err, datadir.ErrMissing) ||
		errors.As(err, new(fault.DamageError))
}

// stepsFromHistory says how a single server gets its tree back from its history, or returns "" if it has none, or if
// that does not help against cause. The data directory stays in place, because it may be a mount point.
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

// restoreSteps returns the doctor's words for restoring a zxid from this server's history, or nil if it keeps none.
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

// pathArgument returns a path for a command that may run in another directory.
func pathArgument(path string) string {
	absolute, _ := filepath.Abs(path)
	return textfmt.ShellQuote(cmp.Or(absolute, path))
}
