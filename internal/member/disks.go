package member

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// AwaitRoom waits until the disk has room for etcd to start with its data. etcd would crash on a full disk, and the
// process would be restarted again and again. Without Config.Waiting, nobody would learn why it waits, so it fails.
func AwaitRoom(ctx context.Context, c Config) error {
	w := waiting{log: c.Log, tell: c.Waiting}
	for {
		full := c.Dir.CheckRoom()
		switch {
		case full == nil && w.reason != "":
			w.report("opening the database")
			return nil
		case full == nil, c.Waiting == nil:
			return full
		}
		w.report(full.Error())
		if err := timeouts.Sleep(ctx, roomInterval); err != nil {
			return errors.Join(full, err)
		}
	}
}

// roomInterval is the time between two checks of a full disk.
const roomInterval = 500 * time.Millisecond

// DiskDelays implements PolledQuorum.
func (m *member) DiskDelays() time.Duration { return m.disk.Delays() }
