package zksource

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// Origins returns the host:port from which the sessions of masters and region servers last connected, as far as this
// client may read their znodes. It works while Follow runs. ZooKeeper does not tell: try Sessions there.
func (s *Source) Origins(ctx context.Context) (map[hbasemodel.SessionID]string, error) {
	l := s.session.Load()
	if l == nil {
		return nil, ErrLost
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	data, _, err := l.Get(ctx, proto.OriginsPath, false)
	var told proto.Origins
	if err == nil {
		err = json.Unmarshal(data, &told)
	}
	if err != nil {
		return nil, fmt.Errorf("read the servers' addresses: %w", err)
	}
	origins := make(map[hbasemodel.SessionID]string, len(told))
	for id, address := range told {
		origins[hbasemodel.SessionID(id)] = address
	}
	return origins, nil
}
