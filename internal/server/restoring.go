package server

import (
	"os"
	"path/filepath"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/config"
)

// restoringFile returns the path of a marker file that exists while a restore fills a new data directory. The restore
// also records in etcd that it has begun, but etcd takes a moment to start. If the restore is killed before that, the
// file keeps a server from founding an empty quorum there.
func restoringFile(o config.Options) string { return filepath.Join(o.DataDir, "RESTORING") }

// BeginRestore keeps servers from founding a quorum in the data directory until EndRestore is called. It ignores
// errors, because the restore runs into the same ones and explains them.
func BeginRestore(o config.Options) {
	if !o.RequireData && o.CheckDir() == nil && disk.MakeDir(o.DataDir) == nil {
		_ = disk.Replace(restoringFile(o), []byte("A restore has begun here. If it was interrupted, run it again.\n"))
	}
}

// EndRestore records that the data directory contains the restored tree.
func EndRestore(o config.Options) {
	_ = os.Remove(restoringFile(o)) // the file is harmless once there is a tree
}

func restoreBegun(o config.Options) bool {
	_, err := os.Stat(restoringFile(o))
	return o.Embedded() && err == nil
}
