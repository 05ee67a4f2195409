package probe

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/catalog"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file keeps the checks from running third-party coprocessors.
//
// A coprocessor runs inside an HBase server, in the hooks of each request. If it throws an unchecked exception, the
// server aborts or unloads it. So the checks run only the coprocessors that HBase ships. All others are called foreign.
//
// Each region server reports the simple class names of all its coprocessors to the master, as one set. The table
// descriptors show which of them belong to a table. Any other may be loaded on every region, as those in hbase-site.xml
// are. A class can also be configured in both places, which only the server's own settings show.
//
// A report is out of date for a region that has opened since, which is how `alter` loads a coprocessor. The master
// writes a region's row in hbase:meta before it closes the region, so a reader checks that row before each read.

// unloadTime is how long a table is still left alone after its coprocessor was removed, while its regions reopen.
const unloadTime = time.Hour

// coprocessors says where a cluster has foreign coprocessors. It is immutable. Its zero value allows no read.
type coprocessors struct {
	// none means that the servers are Go programs, which can have no coprocessors, and need not report any.
	none bool
	// reported has the time at which each server's report began, in milliseconds. metaOn has reported hbase:meta.
	reported map[payload.ServerName]int64
	metaOn   payload.ServerName
	// names are all coprocessors in the reports, sorted. described means that the descriptors were read for them.
	names     []string
	described bool

	// ofTables has a foreign coprocessor of each table that has one, or may have one.
	ofTables map[string]tableCoprocessor
	// ofServers are the foreign coprocessors that may be on any region, sorted. configured are those among them that
	// have been in no table's descriptor. They stay on the servers, even if tables declare them too.
	ofServers, configured []string
	// settings are those of the servers whose foreign coprocessors are all in descriptors.
	settings map[payload.ServerName]settings
}

type tableCoprocessor struct {
	name string
	seen time.Time
}

// on returns a foreign coprocessor that a read of a table may pass, or "". Each read begins in hbase:meta.
func (c coprocessors) on(table string) string {
	if len(c.ofServers) > 0 {
		return c.ofServers[0]
	}
	return cmp.Or(c.ofTables[table].name, c.ofTables[metaKey.table].name)
}

// cover reports whether the reports show hbase:meta as it has last opened. meta may be nil.
func (c coprocessors) cover(meta *hbasemodel.MetaLocation) bool {
	return c.none || meta != nil && meta.Server == c.metaOn && meta.Origin.Mtime.UnixMilli() < c.reported[c.metaOn]
}

// allowMeta reports whether hbase:meta may be read. meta may be nil.
func (c coprocessors) allowMeta(meta *hbasemodel.MetaLocation) bool {
	return c.cover(meta) && c.on(metaKey.table) == ""
}

// update returns what new reports show. It calls describe and ask only if they leave a doubt.
func (c coprocessors) update(
	reports []*pb.ClusterWork_Server, describe func() descriptors, ask func([]payload.ServerName) []settings,
) coprocessors {
	next := coprocessors{none: c.none, reported: make(map[payload.ServerName]int64, len(reports))}
	names, isMeta := map[string]bool{}, func(r *pb.ClusterWork_Region) bool {
		return bytes.Equal(r.GetRegionSpecifier().GetValue(), hbaserpc.MetaRegion.Name)
	}
	for _, report := range reports {
		server, load := serverName(report.Server), report.ServerLoad
		next.reported[server] = int64(load.GetReportStartTime())
		if slices.ContainsFunc(load.GetRegionLoads(), isMeta) && next.reported[server] >= next.reported[next.metaOn] {
			next.metaOn = server // a server that hangs keeps its last report
		}
		for _, loaded := range load.GetCoprocessors() {
			names[loaded.GetName()] = true
		}
	}
	next.names = slices.Sorted(maps.Keys(names))
	next.described = c.described && slices.Equal(c.names, next.names)
	if next.described && len(c.ofTables)+len(c.ofServers) == 0 {
		return next
	}
	tables := describe()
	if tables == nil && next.described { // older reports are safe, and show more than new ones without descriptors
		return c
	}
	if !next.described { // update_config may have loaded the new names
		c.settings = nil
	}
	next.described = len(tables) > 0
	if next.attribute(reports, tables, c); len(next.ofServers) == 0 {
		next.confirm(reports, ask, c.settings)
	}
	return next
}

// attribute divides the foreign coprocessors in the reports between the tables and the servers.
func (c *coprocessors) attribute(reports []*pb.ClusterWork_Server, tables descriptors, before coprocessors) {
	unloaded := func(name string) bool { return !slices.Contains(c.names, name) }
	c.ofTables = map[string]tableCoprocessor{}
	maps.Copy(c.ofTables, before.ofTables)
	maps.DeleteFunc(c.ofTables, func(_ string, was tableCoprocessor) bool {
		return unloaded(was.name) || time.Since(was.seen) > unloadTime
	})
	declared := map[string]bool{}
	for table, names := range tables {
		for _, name := range names {
			c.ofTables[table], declared[name] = tableCoprocessor{name, time.Now()}, true
		}
	}
	c.configured = slices.DeleteFunc(slices.Clone(before.configured), unloaded)
	for _, report := range reports {
		loaded := foreign(report.ServerLoad.GetCoprocessors())
		if len(loaded) == 0 {
			continue
		}
		unexplained, complete := slices.Clone(loaded), true
		for _, region := range report.ServerLoad.GetRegionLoads() {
			table := tableOf(region.GetRegionSpecifier().GetValue())
			names, known := tables[table]
			if !known {
				c.ofTables[table], complete = tableCoprocessor{name: loaded[0]}, false
			}
			unexplained = slices.DeleteFunc(unexplained, func(name string) bool { return slices.Contains(names, name) })
		}
		c.ofServers = append(c.ofServers, unexplained...)
		for _, name := range unexplained {
			if complete && !declared[name] && !slices.Contains(c.configured, name) {
				c.configured = append(c.configured, name)
			}
		}
	}
	c.ofServers = slices.Sorted(slices.Values(slices.Concat(c.ofServers, c.configured)))
}

// confirm makes sure that the servers' settings do not load the tables' coprocessors too. It drops the report of a
// server that cannot be asked yet.
func (c *coprocessors) confirm(
	reports []*pb.ClusterWork_Server, ask func([]payload.ServerName) []settings, known map[payload.ServerName]settings,
) {
	c.settings = map[payload.ServerName]settings{}
	var unknown []payload.ServerName
	loaded := map[payload.ServerName]string{}
	for _, report := range reports {
		server, names := serverName(report.Server), foreign(report.ServerLoad.GetCoprocessors())
		if len(names) == 0 {
			continue
		}
		loaded[server], c.settings[server] = names[0], known[server]
		if known[server] == settingsUnasked || known[server] == settingsUnreadable {
			unknown = append(unknown, server)
		}
	}
	for i, answer := range ask(unknown) {
		c.settings[unknown[i]] = answer
	}
	for server, found := range c.settings {
		if found == settingsUnasked {
			delete(c.reported, server)
		} else if found != settingsPlain {
			c.ofServers = append(c.ofServers, loaded[server])
		}
	}
	slices.Sort(c.ofServers)
}

// tableOf returns the table in the full name of a region.
func tableOf(region []byte) string {
	table, _, _ := bytes.Cut(region, []byte(","))
	return string(table)
}

// recordCoprocessors stores what the latest reports show. meta may be nil.
func (c *cluster) recordCoprocessors(now coprocessors, meta *hbasemodel.MetaLocation) {
	c.writes.doubtful = c.writes.doubtful || meta != nil && serverstate.Serves(meta) && !now.cover(meta)
	c.census.doubtful = c.census.doubtful || now.allowMeta(meta) != c.coprocessors.allowMeta(meta)
	c.coprocessors = now
}

// leftAlone returns the tables that are not read, each with the reason.
func (c *cluster) leftAlone() map[string]string {
	all := map[string]string{}
	for table, denial := range c.spared {
		all[table] = "hquorum's own read got " + denial.err.Error()
	}
	for _, table := range c.census.tables {
		if name := c.coprocessors.on(table); name != "" {
			all[table] = "a read might run the coprocessor " + name
		}
	}
	return all
}

// maxSettingsBytes bounds a server's page /conf.
const maxSettingsBytes = 4 << 20

// ownCoprocessors are the simple class names of the coprocessors that HBase ships, without its sample observers.
var ownCoprocessors = []string{
	"AccessController", "AggregateImplementation", "BackupMasterObserver", "BackupObserver", "ConstraintProcessor",
	"CoprocessorWhitelistMasterObserver", "Export", "JMXListener", "MasterQuotasObserver", "MetaTableMetrics",
	"MultiRowMutationEndpoint", "RSGroupAdminEndpoint", "RefreshHFilesEndpoint", "ReplicationObserver",
	"SecureBulkLoadEndpoint", "SnapshotScannerHDFSAclController", "TokenProvider", "VisibilityController",
	"VisibilityReplication", "WriteSinkCoprocessor",
}

// foreign returns the names in a report that are not those of HBase's own coprocessors.
func foreign(reported []*pb.Coprocessor) (names []string) {
	for _, c := range reported {
		if !slices.Contains(ownCoprocessors, c.GetName()) {
			names = append(names, c.GetName())
		}
	}
	return names
}

// simpleName returns the name of a class as servers report it.
func simpleName(class string) string { return class[strings.LastIndexAny(class, ".$")+1:] }

// isOwn reports whether a full class name is that of one of HBase's own coprocessors.
func isOwn(class string) bool {
	return strings.HasPrefix(class, "org.apache.hadoop.hbase.") && slices.Contains(ownCoprocessors, simpleName(class))
}

// descriptors has the simple names of each table's foreign coprocessors. It lacks the tables that hquorum may not see.
type descriptors map[string][]string

// describeTables asks a master for the tables' descriptors. It returns nil if it has to ask again later.
func (c *caller) describeTables(ctx context.Context, m *hbasemodel.MasterProbe) descriptors {
	const method = "GetTableDescriptors"
	in := &hbaserpc.GetTableDescriptorsRequest{TableFilter: hbaserpc.TableFilter{IncludeSystem: true}}
	var out hbaserpc.GetTableDescriptorsResponse
	all := descriptors{}
	if m.Coprocessor != "" {
		return all
	}
	if m.Version == "" || !c.budget.allows(method, in) || c.callMaster(ctx, m.Server, method, in, &out) != nil {
		return nil
	}
	if len(out.Schemas) == 0 { // access control has left them all out, and has logged each denial
		c.budget.postpone(method, in, loginRetryDelay)
	}
	for _, schema := range out.Schemas {
		var names []string
		for _, attached := range catalog.Of(&schema).Coprocessors {
			if !isOwn(attached.Class) {
				names = append(names, simpleName(attached.Class))
			}
		}
		all[schema.Table.String()] = names
	}
	return all
}

// settings is what a region server's configuration shows about foreign coprocessors on all its regions.
type settings int

const (
	settingsUnasked settings = iota
	settingsUnreadable
	settingsForeign
	// settingsPlain is also assumed for a server without a web port, which has no way to show them.
	settingsPlain
)

// askSettings reads the settings of some servers, as far as they answer and there is time.
func (p *Prober) askSettings(
	ctx context.Context, c *caller, live map[payload.ServerName]*writer, servers []payload.ServerName,
) []settings {
	all := make([]settings, len(servers))
	p.inTurns(ctx, len(servers), func(i int) {
		if s := live[servers[i]]; s != nil && s.web != nil {
			all[i] = c.settings(ctx, s.web)
		}
	})
	return all
}

// settings reads a server's page /conf, and keeps nothing of it.
func (c *caller) settings(ctx context.Context, port *webPort) settings {
	var conf struct {
		XMLName    xml.Name `xml:"configuration"`
		Properties []struct {
			Name  string `xml:"name"`
			Value string `xml:"value"`
		} `xml:"property"`
	}
	decode := func(r io.Reader) error { return xml.NewDecoder(r).Decode(&conf) }
	if err := c.get(ctx, port, "/conf", maxSettingsBytes, decode); err != nil && !errors.Is(err, errNoWebPort) {
		return settingsUnreadable
	}
	for _, p := range conf.Properties {
		if p.Name != "hbase.coprocessor.region.classes" && p.Name != "hbase.coprocessor.user.region.classes" {
			continue
		}
		for _, entry := range strings.Fields(strings.ReplaceAll(p.Value, ",", " ")) {
			if class, _, _ := strings.Cut(entry, "|"); !isOwn(class) {
				return settingsForeign
			}
		}
	}
	return settingsPlain
}
