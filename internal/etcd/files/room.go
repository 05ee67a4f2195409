package files

import (
	"os"
	"path/filepath"

	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
)

// startRoom is the space for the first writes to the database.
const startRoom = 8 << 20

// SpaceNeeded returns how many more bytes the etcd in dir needs to start again, or 0 if it has never run.
func SpaceNeeded(dir string) int64 {
	logs, _ := os.ReadDir(datadir.ToWALDir(dir))
	if len(logs) == 0 {
		return 0
	}
	// At its start, etcd takes the space for the WAL's next file, or whatever is left.
	needed, last := startRoom+wal.SegmentSizeBytes, int64(0)
	for _, file := range logs {
		info, err := file.Info()
		switch {
		case err != nil:
		case file.Name() == "0.tmp": // a killed etcd has left that file
			needed -= min(info.Size(), wal.SegmentSizeBytes)
		case filepath.Ext(file.Name()) == ".wal":
			last = info.Size()
		}
	}
	if last > wal.SegmentSizeBytes { // it switches to the next file at once, and prepares another
		needed += wal.SegmentSizeBytes
	}
	return needed
}
