package znodes

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// RegionSequences is RegionStoreSequenceIds: the data of
// recovering-regions/REGION/SN, 1.x's distributed log replay.
type RegionSequences struct {
	// LastFlushed is the last sequence id of which everything is on disk.
	LastFlushed uint64          `json:"lastFlushed"`
	Stores      []StoreSequence `json:"stores,omitempty"`
	Unknown     payload.Bytes   `json:"unknown,omitempty"`
}

// StoreSequence is StoreSequenceId, one column family's.
type StoreSequence struct {
	Family   string `json:"family"`
	Sequence uint64 `json:"sequence"`
}

// DecodeRegionSequences reads a body.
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
