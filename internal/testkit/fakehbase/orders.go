package fakehbase

import (
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// Orders and Old are the tables of Stock.
var (
	Orders = payload.TableName{Namespace: "default", Qualifier: "orders"}
	Old    = payload.TableName{Namespace: "ns1", Qualifier: "old"}
)

// Stock gives the cluster a table of three regions, on the servers one, other and one
// again, the middle one of which begins at the byte 0 behind "g"; and one of one
// region that is disabled.
func (h *HBase) Stock(one, other payload.ServerName) {
	h.Set([]Region{
		{Table: Orders, End: "g\x00", Server: one, State: "OPEN"},
		{Table: Orders, Start: "g\x00", End: "p", Server: other, State: "OPEN"},
		{Table: Orders, Start: "p", Server: one, State: "OPEN"},
		{Table: Old, State: "CLOSED"},
	}, []hbaserpc.TableSchema{
		{
			Table: Orders,
			Attributes: []hbaserpc.Pair{
				{Name: "REGION_REPLICATION", Value: "2"}, {Name: "IS_META", Value: "false"}, {Name: "MAX_FILESIZE", Value: "1073741824"},
				{Name: "coprocessor$1", Value: "|org.example.Audit|1001|level=2"}, {Name: "team's", Value: "shop"},
			},
			Configuration: []hbaserpc.Pair{{Name: "hbase.hstore.blockingStoreFiles", Value: "20"}},
			Families: []hbaserpc.FamilySchema{
				{Name: "d", Attributes: []hbaserpc.Pair{
					{Name: "VERSIONS", Value: "3"}, {Name: "TTL", Value: "604800"}, {Name: "BLOOMFILTER", Value: "ROW"}, {Name: "COMPRESSION", Value: "SNAPPY"},
				}},
				{Name: "m", Attributes: []hbaserpc.Pair{{Name: "VERSIONS", Value: "1"}, {Name: "TTL", Value: "2147483647"}}},
			},
		},
		{Table: Old, Families: []hbaserpc.FamilySchema{{Name: "f"}}},
	})
	h.SetState(Old, payload.TableDisabled)
}
