package hbasemodel

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// SplitTask is a WAL of a dead server that is to be split: one of splitWAL
// (ZKSplitLogManagerCoordination).
type SplitTask struct {
	// Name is the znode's. WAL is the path that it stands for, empty for a
	// rescan.
	Name string `json:"name"`
	WAL  string `json:"wal,omitempty"`
	// Rescan: it only wakes the workers.
	Rescan bool               `json:"rescan,omitempty"`
	State  payload.SplitState `json:"state"`
	// Server is the worker, or the master that made the task.
	Server payload.ServerName `json:"server"`
	// OwnerLives: that very incarnation is up, as a region server or a master.
	OwnerLives bool `json:"ownerLives"`
	// Since is when the state was written.
	Since  time.Time `json:"since,omitzero"`
	Origin Origin    `json:"origin"`
}

func (c *cluster) splitTask(n *node) *SplitTask {
	task := as[znodes.SplitLogTask](n)
	wal, _ := znodes.SplitTaskWAL(n.name)
	return &SplitTask{
		Name: n.name, WAL: wal, Rescan: n.kind == znodes.KindSplitRescan,
		State: task.State, Server: task.Server, OwnerLives: c.serves(task.Server), Since: n.origin.Mtime, Origin: n.origin,
	}
}

// serves says whether a server is up, as a region server or a master.
func (c *cluster) serves(s payload.ServerName) bool {
	if s == (payload.ServerName{}) {
		return false
	}
	return c.lives(s) || as[payload.Master](c.nodes["master"]).Server == s || c.nodes["backup-masters/"+s.String()] != nil
}
