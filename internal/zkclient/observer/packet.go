package observer

import (
	"fmt"

	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/shim/znode"
)

// kind is the type of a packet. The names are those in ZooKeeper's class Leader.
type kind int32

const (
	kindRequest           kind = 1
	kindProposal          kind = 2
	kindAck               kind = 3
	kindCommit            kind = 4
	kindPing              kind = 5
	kindRevalidate        kind = 6
	kindInform            kind = 8
	kindCommitAndActivate kind = 9
	kindNewLeader         kind = 10
	kindUpToDate          kind = 12
	kindDiff              kind = 13
	kindTrunc             kind = 14
	kindSnap              kind = 15
	kindObserverInfo      kind = 16
	kindLeaderInfo        kind = 17
	kindAckEpoch          kind = 18
	kindInformAndActivate kind = 19
)

// packet is a message between the servers of an ensemble (QuorumPacket).
type packet struct {
	kind kind
	zxid znode.Zxid
	data []byte
}

func (o *Observer) read() (packet, error) {
	p := packet{kind: kind(o.in.Int()), zxid: znode.Zxid(o.in.Long()), data: o.in.Buffer()}
	for n := o.in.Int(); n > 0 && o.in.Err() == nil; n-- { // skip the sender's identities
		_, _ = o.in.String(), o.in.String()
	}
	if err := o.in.Err(); err != nil {
		return packet{}, fmt.Errorf("the leader's connection: %w", err)
	}
	return p, nil
}

func (o *Observer) write(p packet) error {
	b := jute.AppendBuffer(jute.AppendLong(jute.AppendInt(nil, int32(p.kind)), int64(p.zxid)), p.data)
	_, err := o.conn.Write(jute.AppendVectorLen(b, -1))
	return err
}
