package hbaseclient

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// Ask runs f, which calls a server, and records the outcome in silence. If the server failed to answer a moment ago,
// Ask returns that earlier error instead.
func Ask(silence *hbaserpc.Silence, server payload.ServerName, now func() time.Time, f func() error) error {
	begun := now()
	if err := silence.Before(server, begun); err != nil {
		return err
	}
	err := f()
	ended := now()
	silence.After(server, ended, ended.Sub(begun), err)
	return err
}
