package znodes

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Switch is a switch that a master keeps: LoadBalancerState at balancer,
// RegionNormalizerState at normalizer, SwitchState at switch/split and
// switch/merge, SnapshotCleanupState at snapshot-cleanup, one bool at field 1
// in each. HBase writes a switch when somebody first turns it, up to 2.5; 2.6
// and later keep them in the master's own region. The byte at rpc-throttle is
// one too, since 2.2.
type Switch struct {
	On      bool          `json:"on"`
	Unknown payload.Bytes `json:"unknown,omitempty"`
}

// DecodeSwitch reads the body of any switch but rpc-throttle.
func DecodeSwitch(body []byte) (Switch, payload.Form, error) {
	return decodePBUF(body, func(p *pb.Switch) Switch { return Switch{p.GetOn(), codec.Unknown(p)} })
}

// AppendBody implements Encodable. It is not for rpc-throttle.
func (s Switch) AppendBody(dst []byte) []byte {
	return codec.AppendPBUF(dst, &pb.Switch{On: &s.On}, s.Unknown)
}

// Summary implements Message.
func (s Switch) Summary() string { return onOff(s.On) }

// DecodeRPCThrottle reads the body of rpc-throttle: one raw byte, as
// Bytes.toBytes(boolean) makes it (RpcThrottleStorage).
func DecodeRPCThrottle(body []byte) (Switch, payload.Form, error) {
	switch len(body) {
	case 0:
		return Switch{}, formOf(body), payload.ErrNoPayload
	case 1:
		return Switch{On: body[0] != 0}, payload.FormRaw, nil
	}
	return Switch{}, payload.FormUnknown,
		fmt.Errorf("%w: %d bytes where one byte says on or off", payload.ErrMalformed, len(body))
}
