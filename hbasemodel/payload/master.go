package payload

import (
	"fmt"

	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Master is ZooKeeper.proto's Master: the data of master and of
// backup-masters/*, 1.x to 3.x (MasterAddressTracker.toByteArray).
type Master struct {
	Server ServerName `json:"server"`
	// RPCVersion is 0 in every version so far.
	RPCVersion uint32 `json:"rpcVersion,omitempty"`
	// InfoPort is the port of the web UI; 0 or -1 where there is none.
	InfoPort int32 `json:"infoPort"`
	Unknown  Bytes `json:"unknown,omitempty"`
}

// DecodeMaster reads a body. As HBase does it takes what was written before
// protobuf, with FormLegacy: a server name or host:port as text.
func DecodeMaster(body []byte) (Master, Form, error) {
	m, form, err := decodePBUF(body, func(p *pb.Master) Master {
		return Master{serverName(p.Master), p.GetRpcVersion(), int32(p.GetInfoPort()), codec.Unknown(p)}
	})
	if form == FormUnknown {
		if s, legacy := legacyServer(body); legacy == nil {
			return Master{Server: s}, FormLegacy, nil
		}
	}
	return m, form, err
}

// AppendBody implements Encodable.
func (m Master) AppendBody(dst []byte) []byte {
	return codec.AppendPBUF(dst, &pb.Master{Master: m.Server.message(), RpcVersion: &m.RPCVersion,
		InfoPort: new(uint32(m.InfoPort))}, m.Unknown)
}

// Summary implements Message.
func (m Master) Summary() string {
	return fmt.Sprintf("%s, %s", codec.Clean(m.Server.String()), infoPort(m.InfoPort))
}

func infoPort(p int32) string {
	if p <= 0 {
		return "no info port"
	}
	return fmt.Sprintf("info port %d", p)
}
