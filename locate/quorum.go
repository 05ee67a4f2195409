package locate

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

// quorum is what the Locator knows of the quorum.
type quorum struct {
	*hbaseclient.Quorum
	parent string

	// last are the rows of the region servers that were seen last. It is used under
	// the cache's lock.
	last []*hbasemodel.RegionServer
}

// servers gives the servers that live, nil if they are those of the last time.
func (q *quorum) servers() map[payload.ServerName]struct{} {
	var rows []*hbasemodel.RegionServer
	if v, err := q.RegionServers(q.parent); err == nil {
		rows = v.Rows
	}
	if len(rows) == len(q.last) && (len(rows) == 0 || &rows[0] == &q.last[0]) {
		return nil
	}
	q.last = rows
	live := make(map[payload.ServerName]struct{}, len(rows))
	for _, r := range rows {
		if r.Server != (payload.ServerName{}) {
			live[r.Server] = struct{}{}
		}
	}
	return live
}

// meta gives where hbase:meta is or, while the quorum is away, where it last was. The error matches ErrQuorum or
// ErrMeta.
func (q *quorum) meta() (*hbasemodel.MetaLocation, error) {
	if err := q.ErrIfNotLoaded(); err != nil {
		return nil, err
	}
	v, err := q.MetaLocations(q.parent)
	if err != nil {
		return nil, fmt.Errorf("%w: the quorum has no HBase under %s: %w", ErrMeta, q.parent, err)
	}
	for _, m := range v.Rows {
		switch {
		case m.Replica != 0:
			continue
		case m.Origin.Err != nil:
			return nil, fmt.Errorf("%w: %s: %w", ErrMeta, m.Origin.Path, m.Origin.Err)
		}
		return m, nil
	}
	return nil, fmt.Errorf("%w: the quorum has no %s/meta-region-server: %w", ErrMeta, q.parent, ErrUnassigned)
}

// isCopy reports whether this is the quorum of hbase.client.zookeeper.quorum, at which no server registers.
func (q *quorum) isCopy() bool {
	c, err := q.Cluster(q.parent)
	return err == nil && c.ClientCopy
}
