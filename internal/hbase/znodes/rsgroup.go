package znodes

import (
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// RSGroup is RSGroup.proto's RSGroupInfo: the data of rsgroup/*, a copy of
// hbase:rsgroup for when that is offline (RSGroupInfoManagerImpl). Its servers
// have no start code.
type RSGroup struct {
	Name    string               `json:"name"`
	Servers []payload.ServerName `json:"servers"`
	Tables  []payload.TableName  `json:"tables,omitempty"`
	// Configuration exists since 2.4.
	Configuration []payload.Pair `json:"configuration,omitempty"`
	Unknown       payload.Bytes  `json:"unknown,omitempty"`
}

// DecodeRSGroup decodes the body of such a znode.
func DecodeRSGroup(body []byte) (RSGroup, payload.Form, error) {
	return decodePBUF(body, func(p *pb.RSGroupInfo) RSGroup {
		return RSGroup{p.GetName(), codec.Each(p.Servers, serverName), codec.Each(p.Tables, tableName),
			codec.Each(p.Configuration, pair), codec.Unknown(p)}
	})
}

// Summary implements Message.
func (g RSGroup) Summary() string {
	return codec.Clean(g.Name) + ", " + countOf(len(g.Servers), "server", "servers") + ", " +
		countOf(len(g.Tables), "table", "tables")
}
