package serverstate

import (
"github.com/hquorum/hquorum/hbasemodel"
"github.com/hquorum/hquorum/hbasemodel/payload"
)

// Elected reports whether a backup master has left because it became active.
func Elected(e hbasemodel.Event) bool {
	return e.Kind == hbasemodel.BackupLeft && e.Cause == hbasemodel.CauseWithdrawn
}

// Replaces reports whether an event's Old is the server that was there before.
func Replaces(kind hbasemodel.EventKind) bool {
	return kind == hbasemodel.MasterElected || kind == hbasemodel.RegionServerRestarted || kind == hbasemodel.MetaMoved
}

// ShortName returns host:port for the full name of a server, and any other text as it is.
func ShortName(name string) string {
	if server, err := payload.ParseServerName(name); err == nil {
		return server.Address()
	}
	return name
}
