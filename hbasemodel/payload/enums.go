package payload

import "github.com/hquorum/hquorum/internal/hbase/codec"

// UnmarshalText reads a name, or a number.
func (f *Form) UnmarshalText(text []byte) error { return codec.ParseEnum(f, "form", formNames, text) }

// UnmarshalText reads a name, or a number.
func (s *RegionState) UnmarshalText(text []byte) error {
	return codec.ParseEnum(s, "state of a region", regionStateNames, text)
}

// UnmarshalText reads a name, or a number.
func (s *TableState) UnmarshalText(text []byte) error {
	return codec.ParseEnum(s, "state of a table", tableStateNames, text)
}

// UnmarshalText reads a name, or a number.
func (s *PeerState) UnmarshalText(text []byte) error {
	return codec.ParseEnum(s, "state of a peer", peerStateNames, text)
}

// UnmarshalText reads a name, or a number.
func (s *SyncState) UnmarshalText(text []byte) error {
	return codec.ParseEnum(s, "state of synchronous replication", syncStateNames, text)
}

// UnmarshalText reads a name, or a number.
func (s *SplitState) UnmarshalText(text []byte) error {
	return codec.ParseEnum(s, "state of a split", splitStateNames, text)
}

// UnmarshalText reads a name, or a number.
func (e *EventType) UnmarshalText(text []byte) error {
	return codec.ParseEnum(e, "event of a region", eventNames, text)
}

// PeerState is ReplicationState.State; unlisted numbers stay as they are.
type PeerState int32

// The states.
const (
	PeerEnabled PeerState = iota
	PeerDisabled
)

var peerStateNames = []string{"ENABLED", "DISABLED"}

func (s PeerState) String() string { return codec.EnumName(peerStateNames, int32(s)) }

// MarshalText gives the name.
func (s PeerState) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// SyncState is SyncReplicationState.State; unlisted numbers stay as they are.
type SyncState int32

// The states.
const (
	SyncNone SyncState = iota
	SyncActive
	SyncDowngradeActive
	SyncStandby
)

var syncStateNames = []string{"NONE", "ACTIVE", "DOWNGRADE_ACTIVE", "STANDBY"}

func (s SyncState) String() string { return codec.EnumName(syncStateNames, int32(s)) }

// MarshalText gives the name.
func (s SyncState) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// SplitState is SplitLogTask.State; unlisted numbers stay as they are.
type SplitState int32

// The states.
const (
	SplitUnassigned SplitState = iota
	SplitOwned
	SplitResigned
	SplitDone
	SplitErr
)

var splitStateNames = []string{"UNASSIGNED", "OWNED", "RESIGNED", "DONE", "ERR"}

func (s SplitState) String() string { return codec.EnumName(splitStateNames, int32(s)) }

// MarshalText gives the name.
func (s SplitState) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// EventType is the code of 1.x's org.apache.hadoop.hbase.executor.EventType;
// those that a znode can hold have names, other numbers stay as they are.
type EventType int32

var eventNames = []string{
	2: "RS_ZK_REGION_CLOSED", 3: "RS_ZK_REGION_OPENING", 4: "RS_ZK_REGION_OPENED", 5: "RS_ZK_REGION_SPLITTING",
	6: "RS_ZK_REGION_SPLIT", 7: "RS_ZK_REGION_FAILED_OPEN", 8: "RS_ZK_REGION_MERGING", 9: "RS_ZK_REGION_MERGED",
	10: "RS_ZK_REQUEST_REGION_SPLIT", 11: "RS_ZK_REQUEST_REGION_MERGE",
	50: "M_ZK_REGION_OFFLINE", 51: "M_ZK_REGION_CLOSING",
}

func (e EventType) String() string { return codec.EnumName(eventNames, int32(e)) }

// MarshalText gives the name.
func (e EventType) MarshalText() ([]byte, error) { return []byte(e.String()), nil }
