package znodes

import (
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

func serverName(p *pb.ServerName) payload.ServerName {
	if p == nil {
		return payload.ServerName{}
	}
	host := strings.ToLower(p.GetHostName())
	return payload.ServerName{Host: host, Port: uint16(p.GetPort()), StartCode: int64(p.GetStartCode())}
}

func tableName(p *pb.TableName) payload.TableName {
	return payload.TableName{Namespace: string(p.GetNamespace()), Qualifier: string(p.GetQualifier())}
}

func pair(p *pb.NameStringPair) payload.Pair {
	return payload.Pair{Name: p.GetName(), Value: p.GetValue(), Unknown: codec.Unknown(p)}
}
