package znodes

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// RegionTransition is ZooKeeper.proto's RegionTransition: the data of
// region-in-transition/*, 1.x (ZKAssign). 2.x assigns by procedures.
type RegionTransition struct {
	Event payload.EventType `json:"event"`
	// Region is the full name of the region, which may hold any byte.
	Region payload.Bytes `json:"region,omitempty"`
	// Created is in milliseconds since the Unix epoch.
	Created int64              `json:"createdMs,omitempty"`
	Server  payload.ServerName `json:"server"`
	// Payload belongs to the event, for a split the daughters.
	Payload payload.Bytes `json:"payload,omitempty"`
	Unknown payload.Bytes `json:"unknown,omitempty"`
}

// DecodeRegionTransition reads a body.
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
