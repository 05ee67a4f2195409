package znodes

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// This file decodes the znodes that only HBase 1.x has: regions in transition, table locks, and recovering regions.

// RegionTransition is ZooKeeper.proto's RegionTransition: the data of
// region-in-transition/*, 1.x (ZKAssign). 2.x assigns by procedures.
type RegionTransition struct {
	Event payload.EventType `json:"event"`
	// Region is the full name of the region, which may hold any byte.
	Region payload.Bytes `json:"region,omitempty"`
	// Created is in milliseconds since the Unix epoch.
	Created int64              `json:"createdMs,omitempty"`
	Server  payload.ServerName `json:"server"`
	// Payload depends on the event. For a split, it holds the daughter regions.
	Payload payload.Bytes `json:"payload,omitempty"`
	Unknown payload.Bytes `json:"unknown,omitempty"`
}

// DecodeRegionTransition decodes the body of such a znode.
func DecodeRegionTransition(body []byte) (RegionTransition, payload.Form, error) {
	return decodePBUF(body, func(p *pb.RegionTransition) RegionTransition {
		return RegionTransition{
			payload.EventType(p.GetEventTypeCode()), p.RegionName, int64(p.GetCreateTime()), serverName(p.ServerName),
			p.Payload, codec.Unknown(p),
		}
	})
}

// Summary implements Message.
func (t RegionTransition) Summary() string {
	return fmt.Sprintf("%s, %s on %s", t.Event, codec.Clean(codec.BinaryText(t.Region)), codec.Clean(t.Server.String()))
}

// TableLock is ZooKeeper.proto's TableLock: the data of table-lock/TABLE/*,
// 1.x (TableLockManager).
type TableLock struct {
	Table payload.TableName `json:"table,omitzero"`
	// Owner is the zero value if the lock names none.
	Owner    payload.ServerName `json:"owner"`
	ThreadID int64              `json:"threadId,omitempty"`
	// Shared means that it is a read lock.
	Shared  bool   `json:"shared,omitempty"`
	Purpose string `json:"purpose,omitempty"`
	// Created is in milliseconds since the Unix epoch.
	Created int64         `json:"createdMs,omitempty"`
	Unknown payload.Bytes `json:"unknown,omitempty"`
}

// DecodeTableLock decodes the body of such a znode.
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

// RegionSequences is RegionStoreSequenceIds: the data of
// recovering-regions/REGION/SN, 1.x's distributed log replay.
type RegionSequences struct {
	// LastFlushed is the sequence id up to which all edits are on disk.
	LastFlushed uint64          `json:"lastFlushed"`
	Stores      []StoreSequence `json:"stores,omitempty"`
	Unknown     payload.Bytes   `json:"unknown,omitempty"`
}

// StoreSequence is StoreSequenceId: the sequence id of one column family.
type StoreSequence struct {
	Family   string `json:"family"`
	Sequence uint64 `json:"sequence"`
}

// DecodeRegionSequences decodes the body of such a znode.
func DecodeRegionSequences(body []byte) (RegionSequences, payload.Form, error) {
	return decodePBUF(body, func(p *pb.RegionStoreSequenceIds) RegionSequences {
		return RegionSequences{p.GetLastFlushedSequenceId(), codec.Each(p.StoreSequenceId, storeSequence),
			codec.Unknown(p)}
	})
}

func storeSequence(p *pb.StoreSequenceId) StoreSequence {
	return StoreSequence{string(p.FamilyName), p.GetSequenceId()}
}

// Summary implements Message.
func (r RegionSequences) Summary() string {
	return fmt.Sprintf("flushed up to %d", int64(r.LastFlushed))
}
