package hbasetest

import (
	"slices"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/locate"
)

// CreateTable creates a table, such as "orders" or "shop:items", with the column family "cf". Its first region starts
// at the empty row, and another one at each of splits. The region servers get the regions in turn.
func (c *Cluster) CreateTable(table string, splits ...string) {
	c.t.Helper()
	name := c.parse(table)
	c.mu.Lock()
	defer c.mu.Unlock()
	starts := slices.Sorted(slices.Values(append([]string{""}, splits...)))
	same := func(s hbaserpc.TableSchema) bool { return s.Table == name }
	switch {
	case name == locate.MetaTable, slices.ContainsFunc(c.tables, same):
		c.t.Fatalf("hbasetest: the table %s exists", table)
	case len(slices.Compact(starts)) <= len(splits):
		c.t.Fatalf("hbasetest: got the splits %q; want distinct rows that are not empty", splits)
	case len(c.servers) == 0:
		c.t.Fatalf("hbasetest: no region server is left for the table %s", table)
	}
	for i, end := range append(starts[1:], "") {
		c.regions = append(c.regions, c.newRegion(name, starts[i], end, c.serverInTurn(len(c.regions))))
	}
	c.tables = append(c.tables, hbaserpc.TableSchema{Table: name, Families: []hbaserpc.FamilySchema{{Name: "cf"}}})
	c.must(c.setState(name, payload.TableEnabled))
}

// DisableTable closes the regions of a table.
func (c *Cluster) DisableTable(table string) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	name := c.openRegionOf(table, "").Table
	for i, r := range c.regions {
		if r.Table == name {
			c.regions[i].State = fakehbase.Closed
		}
	}
	c.must(c.setState(name, payload.TableDisabled))
}

// DropTable deletes a table. As in HBase, it must be disabled.
func (c *Cluster) DropTable(table string) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.regionOf(table, "").State != fakehbase.Closed {
		c.t.Fatalf("hbasetest: the table %s is enabled: call DisableTable first", table)
	}
	name := c.parse(table)
	c.regions = slices.DeleteFunc(c.regions, func(r fakehbase.Region) bool { return r.Table == name })
	c.tables = slices.DeleteFunc(c.tables, func(s hbaserpc.TableSchema) bool { return s.Table == name })
	c.publish()
	c.must(c.session.Delete(c.ctx, parent+"table/"+name.String(), -1))
}

// setState publishes the regions, and then the state of their table.
func (c *Cluster) setState(table payload.TableName, state payload.TableState) error {
	c.publish()
	c.hbase.SetState(table, state)
	return c.write("table/"+table.String(), payload.Table{State: state})
}

// ServerOf returns the server to which the region of a row is assigned. The table may be hbase:meta.
func (c *Cluster) ServerOf(table, row string) payload.ServerName {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.parse(table) == locate.MetaTable {
		return c.meta
	}
	return c.regionOf(table, row).Server
}

// Split replaces the region of a row with two new ones on the same server. The second starts at that row.
func (c *Cluster) Split(table, row string) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.openRegionOf(table, row)
	if r.Start == row {
		c.t.Fatalf("hbasetest: a region of %s already starts at %q", table, row)
	}
	second := c.newRegion(r.Table, row, r.End, r.Server)
	*r = c.newRegion(r.Table, r.Start, row, r.Server)
	c.regions = append(c.regions, second)
	c.publish()
}

// Move moves the region of a row to one of the RegionServers. The table may be hbase:meta.
func (c *Cluster) Move(table, row string, to payload.ServerName) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Contains(c.live(), to) {
		c.t.Fatalf("hbasetest: %s is not a live region server of this cluster", to)
	}
	if c.parse(table) == locate.MetaTable {
		c.must(c.moveMeta(to))
		return
	}
	c.openRegionOf(table, row).Server = to
	c.publish()
}

func (c *Cluster) parse(table string) payload.TableName {
	c.t.Helper()
	name, err := locate.ParseTable(table)
	c.must(err)
	return name
}

func (c *Cluster) regionOf(table, row string) *fakehbase.Region {
	c.t.Helper()
	name := c.parse(table)
	i := slices.IndexFunc(c.regions, func(r fakehbase.Region) bool {
		return r.Table == name && r.Start <= row && (r.End == "" || row < r.End)
	})
	if i < 0 {
		c.t.Fatalf("hbasetest: CreateTable has made no table %s", table)
	}
	return &c.regions[i]
}

func (c *Cluster) openRegionOf(table, row string) *fakehbase.Region {
	c.t.Helper()
	r := c.regionOf(table, row)
	if r.State == fakehbase.Closed {
		c.t.Fatalf("hbasetest: the table %s is disabled", table)
	}
	return r
}

func (c *Cluster) newRegion(table payload.TableName, start, end string, server payload.ServerName) fakehbase.Region {
	info := hbaserpc.RegionInfo{ID: c.nextID(), Table: table, Start: []byte(start)}
	return fakehbase.Region{
		Table: table, Start: start, End: end, ID: info.ID, Encoded: info.Encoded(), Server: server, State: "OPEN",
	}
}

func (c *Cluster) serverInTurn(i int) payload.ServerName { return c.servers[i%len(c.servers)].name }

// publish lets the servers answer with the present regions and tables.
func (c *Cluster) publish() { c.hbase.Set(slices.Clone(c.regions), slices.Clone(c.tables)) }

func (c *Cluster) moveMeta(to payload.ServerName) error {
	c.meta = to
	c.hbase.PlaceMeta(to)
	return c.write("meta-region-server", payload.MetaRegionServer{Server: to, State: payload.RegionOpen})
}

// reassign gives the regions of dead servers to live ones, if there are any and a master is active.
func (c *Cluster) reassign() error {
	live := c.live()
	if c.master == nil || len(live) == 0 {
		return nil
	}
	for i, r := range c.regions {
		if r.State != fakehbase.Closed && !slices.Contains(live, r.Server) {
			c.regions[i].Server = c.serverInTurn(i)
		}
	}
	c.publish()
	if slices.Contains(live, c.meta) {
		return nil
	}
	return c.moveMeta(live[0])
}
