package znodes

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// SplitLogTask is ZooKeeper.proto's SplitLogTask: the data of splitWAL/*, 1.x
// to 3.x, where splitting WALs is coordinated in ZooKeeper
// (ZKSplitLogManagerCoordination; the default up to 2.3).
type SplitLogTask struct {
	State payload.SplitState `json:"state"`
	// Server is the owner, or the master that made the task.
	Server payload.ServerName `json:"server"`
	// Mode is set only by HBase 1.x.
	Mode    RecoveryMode  `json:"mode,omitempty"`
	Unknown payload.Bytes `json:"unknown,omitempty"`
}

// DecodeSplitLogTask decodes the body of such a znode.
func DecodeSplitLogTask(body []byte) (SplitLogTask, payload.Form, error) {
	return decodePBUF(body, func(p *pb.SplitLogTask) SplitLogTask {
		return SplitLogTask{payload.SplitState(p.GetState()), serverName(p.ServerName), RecoveryMode(p.GetMode()),
			codec.Unknown(p)}
	})
}

// Summary implements Message.
func (t SplitLogTask) Summary() string {
	if t.Mode != RecoveryUnknown {
		return fmt.Sprintf("%s by %s, %s", t.State, codec.Clean(t.Server.String()), t.Mode)
	}
	return fmt.Sprintf("%s by %s", t.State, codec.Clean(t.Server.String()))
}

// RecoveryMode is 1.x's SplitLogTask.RecoveryMode. Unknown values are kept as numbers.
type RecoveryMode int32

// The modes.
const (
	RecoveryUnknown RecoveryMode = iota
	RecoverySplitting
	RecoveryReplay
)

var recoveryModeNames = []string{"UNKNOWN", "LOG_SPLITTING", "LOG_REPLAY"}

func (m RecoveryMode) String() string { return codec.EnumName(recoveryModeNames, int32(m)) }

// MarshalText returns the name.
func (m RecoveryMode) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// SplitTaskWAL returns the path of the WAL that a splitWAL/* znode is named after. ok is false for a RESCAN znode,
// which only wakes the workers, and for a name that is not validly URL-escaped.
func SplitTaskWAL(name string) (wal string, ok bool) {
	if strings.HasPrefix(name, "RESCAN") {
		return "", false
	}
	wal, err := url.QueryUnescape(name)
	return wal, err == nil
}
