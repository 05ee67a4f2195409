package server

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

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
