package probe

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/locate"
)

// serverVisit returns the next visit to a region server or a backup master.
func (p *Prober) serverVisit(c *cluster, t *target) visit {
	if t.backup {
		return func(ctx context.Context) (func(), error) {
			return nil, c.callMaster(ctx, t.name, "IsMasterRunning", &hbaserpc.Empty{}, &hbaserpc.Empty{})
		}
	}
	if meta := p.meta(c); meta != nil && meta.Server == t.name && c.known != nil {
		return p.sweepVisit(c, t.name)
	}
	return func(ctx context.Context) (func(), error) {
		// An empty batch does nothing, but waits in the same queue as the requests of clients.
		in, out := &hbaserpc.MultiRequest{}, &hbaserpc.Empty{}
		_, err := c.rpc.Call(ctx, t.name.Address(), hbaserpc.ClientService, "Multi", in, nil, out)
		return nil, err
	}
}

// meta returns the location of hbase:meta if its znode says OPEN, and otherwise nil.
func (p *Prober) meta(c *cluster) *hbasemodel.MetaLocation {
	locations, err := p.o.Model.MetaLocations(c.parent)
	if err != nil {
		return nil
	}
	for _, m := range locations.Rows {
		if m.Replica == 0 && m.Origin.Err == nil && m.State == payload.RegionOpen {
			return m
		}
	}
	return nil
}

// sweep is the search of hbase:meta for strays: regions that are recorded on a dead server. Each visit to the server of
// hbase:meta reads a part of the table.
type sweep struct {
	next   []byte // the next row to read; nil for the first
	pass   int
	strays map[string]stray // by encoded name
	// unread says why not all rows have been read yet.
	unread string
}

type stray struct {
	hbasemodel.Region
	pass int // in which it was last seen
}

// maxStrays bounds the strays that are kept. It is enough for all regions of a large cluster.
const maxStrays = 50_000

// sweepVisit returns a visit that reads the next part of hbase:meta. If the master is not ready, it reads only the row
// of hbase:namespace, the one region there that the master waits for.
func (p *Prober) sweepVisit(c *cluster, server payload.ServerName) visit {
	from, rows, ready := c.sweep.next, p.rows, c.master.Readiness.State == hbasemodel.MasterReady
	if !ready {
		from, rows = []byte("hbase:namespace,,"), 1
	}
	return func(ctx context.Context) (func(), error) {
		ctx, cancel := context.WithTimeout(ctx, p.deadline)
		defer cancel()
		regions, next, err := locate.Sweep(ctx, c.rpc, server, from, rows)
		if len(regions) > 0 && errors.Is(err, context.DeadlineExceeded) { // the server answers, but slowly
			next, err = regions[len(regions)-1].Name, nil
		}
		if err != nil {
			return nil, err
		}
		return func() {
			for _, r := range regions {
				table := r.Table.String()
				c.check(hbasemodel.Region{Table: table, Encoded: r.Encoded, State: r.State, Server: r.Server})
			}
			if ready {
				c.advance(next, len(regions))
			}
		}, nil
	}
}

// advance records where the sweep continues. read is the number of regions that the visit has read.
func (c *cluster) advance(next []byte, read int) {
	s := &c.sweep
	unread, before := "", len(s.strays)
	if s.next = next; next == nil {
		maps.DeleteFunc(s.strays, func(_ string, r stray) bool { return r.pass != s.pass }) // those regions are gone
		s.pass++
	} else if s.pass == 0 {
		unread = fmt.Sprintf("hbase:meta is read %d regions at a time, and has not been read to its end", read)
	}
	c.changed = c.changed || unread != s.unread || len(s.strays) != before
	s.unread = unread
}

// check adds a region to the strays, or removes it.
func (c *cluster) check(r hbasemodel.Region) {
	s := &c.sweep
	was, had := s.strays[r.Encoded]
	if !c.isStray(r) {
		delete(s.strays, r.Encoded)
		c.changed = c.changed || had
	} else if had || len(s.strays) < maxStrays {
		if s.strays == nil {
			s.strays = map[string]stray{}
		}
		s.strays[r.Encoded] = stray{r, s.pass}
		c.changed = c.changed || was.Region != r
	}
}

// recoveryTimeout is how long a master may take to recover a server that it no longer lists as dead.
const recoveryTimeout = 2 * time.Minute

// isStray reports whether a region is open on a server that neither the quorum nor the master knows.
func (c *cluster) isStray(r hbasemodel.Region) bool {
	if r.State != payload.RegionOpen.String() || r.Server.Host == "" || c.known == nil || c.known[r.Server] ||
		c.targets[r.Server] != nil || r.Server.StartCode > c.master.At.Add(-firstVisitDelay).UnixMilli() {
		return false
	}
	if slices.ContainsFunc(c.master.Transitions, func(t hbasemodel.Region) bool { return t.Encoded == r.Encoded }) {
		return false
	}
	// A master forgets a dead server as soon as it has been restarted at the same address.
	return c.master.Readiness.State != hbasemodel.MasterReady || !c.restarted[r.Server.Address()]
}
