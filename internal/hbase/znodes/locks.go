package znodes

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// TableLock is ZooKeeper.proto's TableLock: the data of table-lock/TABLE/*,
// 1.x (TableLockManager).
type TableLock struct {
	Table payload.TableName `json:"table,omitzero"`
	// Owner is the zero value where not said.
	Owner    payload.ServerName `json:"owner"`
	ThreadID int64              `json:"threadId,omitempty"`
	// Shared: a read lock.
	Shared  bool   `json:"shared,omitempty"`
	Purpose string `json:"purpose,omitempty"`
	// Created is in milliseconds since the Unix epoch.
	Created int64         `json:"createdMs,omitempty"`
	Unknown payload.Bytes `json:"unknown,omitempty"`
}

// DecodeTableLock reads a body.
func DecodeTableLock(body []byte) (TableLock, payload.Form, error) {
	return decodePBUF(body, func(p *pb.TableLock) TableLock {
		return TableLock{
			tableName(p.TableName), serverName(p.LockOwner), p.GetThreadId(), p.GetIsShared(), p.GetPurpose(),
			p.GetCreateTime(), codec.Unknown(p),
		}
	})
}

// Summary implements Message.
func (l TableLock) Summary() string {
	kind := "exclusive"
	if l.Shared {
		kind = "shared"
	}
	return fmt.Sprintf("%s, held by %s for %s", kind, codec.Clean(l.Owner.String()), codec.Clean(l.Purpose))
}
