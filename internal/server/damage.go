package server

import (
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
