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

// unloadTime is how long a table is still not read after its coprocessor was removed, while its regions reopen.
const unloadTime = time.Hour

// coprocessors records where a cluster has foreign coprocessors. It is immutable. Its zero value allows no read.
type coprocessors struct {
	// goServers means that the servers are Go programs, which can have no coprocessors, and need not report any.
	goServers bool
	// reportedAt has the time at which each server's report began, in milliseconds. metaServer is the server whose
	// report lists hbase:meta.
	reportedAt map[payload.ServerName]int64
	metaServer payload.ServerName
	// names has all coprocessors in the reports, sorted. descriptorsRead means that the table descriptors have been
	// read since that list last changed.
	names           []string
	descriptorsRead bool

	// ofTables has a foreign coprocessor of each table that has one, or may have one.
	ofTables map[string]tableCoprocessorSighting
	// ofServers are the foreign coprocessors that may be on any region, sorted. configured are those among them that
	// were first seen in no table's descriptor. They still count as server-wide if a table declares them later.
	ofServers, configured []string
	// configs has the configuration of each server whose foreign coprocessors are all declared by tables.
	configs map[payload.ServerName]serverConfig
}

type tableCoprocessorSighting struct {
	name string
	seen time.Time
}

// foreignOn returns a foreign coprocessor that a read of a table might run, or "". Those of hbase:meta count too,
// because each read begins there.
func (c coprocessors) foreignOn(table string) string {
	if len(c.ofServers) > 0 {
		return c.ofServers[0]
	}
	return cmp.Or(c.ofTables[table].name, c.ofTables[metaKey.table].name)
}

// coversMeta reports whether the server of hbase:meta has reported since that region last opened. meta may be nil.
func (c coprocessors) coversMeta(meta *hbasemodel.MetaLocation) bool {
	return c.goServers ||
		meta != nil && meta.Server == c.metaServer && meta.Origin.Mtime.UnixMilli() < c.reportedAt[c.metaServer]
}

// allowMeta reports whether hbase:meta may be read. meta may be nil.
func (c coprocessors) allowMeta(meta *hbasemodel.MetaLocation) bool {
	return c.coversMeta(meta) && c.foreignOn(metaKey.table) == ""
}

// update returns the state after new reports. It calls describe and ask only if the reports alone are not conclusive.
func (c coprocessors) update(
	reports []*pb.ClusterWork_Server, describe func() tableCoprocessors, ask func([]payload.ServerName) []serverConfig,
) coprocessors {
	next := coprocessors{goServers: c.goServers, reportedAt: make(map[payload.ServerName]int64, len(reports))}
	names, isMeta := map[string]bool{}, func(r *pb.ClusterWork_Region) bool {
		return bytes.Equal(r.GetRegionSpecifier().GetValue(), hbaserpc.MetaRegion.Name)
	}
	for _, report := range reports {
		server, load := serverName(report.Server), report.ServerLoad
		next.reportedAt[server] = int64(load.GetReportStartTime())
		if slices.ContainsFunc(load.GetRegionLoads(), isMeta) &&
			next.reportedAt[server] >= next.reportedAt[next.metaServer] {
			next.metaServer = server // a server that hangs keeps its last report
		}
		for _, loaded := range load.GetCoprocessors() {
			names[loaded.GetName()] = true
		}
	}
	next.names = slices.Sorted(maps.Keys(names))
	next.descriptorsRead = c.descriptorsRead && slices.Equal(c.names, next.names)
	if next.descriptorsRead && len(c.ofTables)+len(c.ofServers) == 0 {
		return next
	}
	tables := describe()
	if tables == nil && next.descriptorsRead { // keep the old state: it is safe, and more precise than bare reports
		return c
	}
	if !next.descriptorsRead { // update_config may have loaded the new names
		c.configs = nil
	}
	next.descriptorsRead = len(tables) > 0
	if next.attribute(reports, tables, c); len(next.ofServers) == 0 {
		next.confirm(reports, ask, c.configs)
	}
	return next
}

// attribute divides the foreign coprocessors in the reports between the tables and the servers.
func (c *coprocessors) attribute(reports []*pb.ClusterWork_Server, tables tableCoprocessors, before coprocessors) {
	unloaded := func(name string) bool { return !slices.Contains(c.names, name) }
	c.ofTables = map[string]tableCoprocessorSighting{}
	maps.Copy(c.ofTables, before.ofTables)
	maps.DeleteFunc(c.ofTables, func(_ string, was tableCoprocessorSighting) bool {
		return unloaded(was.name) || time.Since(was.seen) > unloadTime
	})
	declared := map[string]bool{}
	for table, names := range tables {
		for _, name := range names {
			c.ofTables[table], declared[name] = tableCoprocessorSighting{name, time.Now()}, true
		}
	}
	c.configured = slices.DeleteFunc(slices.Clone(before.configured), unloaded)
	for _, report := range reports {
		loaded := foreignNames(report.ServerLoad.GetCoprocessors())
		if len(loaded) == 0 {
			continue
		}
		unexplained, complete := slices.Clone(loaded), true
		for _, region := range report.ServerLoad.GetRegionLoads() {
			table := tableOf(region.GetRegionSpecifier().GetValue())
			names, known := tables[table]
			if !known {
				c.ofTables[table], complete = tableCoprocessorSighting{name: loaded[0]}, false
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

// confirm checks that the servers' configurations do not load the tables' coprocessors as well. It drops the report of
// a server whose configuration has not been read yet.
func (c *coprocessors) confirm(
	reports []*pb.ClusterWork_Server, ask func([]payload.ServerName) []serverConfig,
	known map[payload.ServerName]serverConfig,
) {
	c.configs = map[payload.ServerName]serverConfig{}
	var unknown []payload.ServerName
	loaded := map[payload.ServerName]string{}
	for _, report := range reports {
		server, names := serverName(report.Server), foreignNames(report.ServerLoad.GetCoprocessors())
		if len(names) == 0 {
			continue
		}
		loaded[server], c.configs[server] = names[0], known[server]
		if known[server] == configNotRead || known[server] == configUnreadable {
			unknown = append(unknown, server)
		}
	}
	for i, answer := range ask(unknown) {
		c.configs[unknown[i]] = answer
	}
	for server, found := range c.configs {
		if found == configNotRead {
			delete(c.reportedAt, server)
		} else if found != configNoForeign {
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
	c.writes.needsRecheck = c.writes.needsRecheck || meta != nil && serverstate.Serves(meta) && !now.coversMeta(meta)
	c.regionCheck.needsRecheck = c.regionCheck.needsRecheck || now.allowMeta(meta) != c.coprocessors.allowMeta(meta)
	c.coprocessors = now
}

// leftAlone returns the tables that are not read, each with the reason.
func (c *cluster) leftAlone() map[string]string {
	all := map[string]string{}
	for table, denial := range c.skippedTables {
		all[table] = "hquorum's own read got " + denial.err.Error()
	}
	for _, table := range c.regionCheck.tables {
		if name := c.coprocessors.foreignOn(table); name != "" {
			all[table] = "a read might run the coprocessor " + name
		}
	}
	return all
}

// maxSettingsBytes bounds a server's page /conf.
const maxSettingsBytes = 4 << 20

// builtInCoprocessors are the simple class names of the coprocessors that HBase ships, except its example observers.
var builtInCoprocessors = []string{
	"AccessController", "AggregateImplementation", "BackupMasterObserver", "BackupObserver", "ConstraintProcessor",
	"CoprocessorWhitelistMasterObserver", "Export", "JMXListener", "MasterQuotasObserver", "MetaTableMetrics",
	"MultiRowMutationEndpoint", "RSGroupAdminEndpoint", "RefreshHFilesEndpoint", "ReplicationObserver",
	"SecureBulkLoadEndpoint", "SnapshotScannerHDFSAclController", "TokenProvider", "VisibilityController",
	"VisibilityReplication", "WriteSinkCoprocessor",
}

// foreignNames returns the names in a report that are not those of HBase's own coprocessors.
func foreignNames(reported []*pb.Coprocessor) (names []string) {
	for _, c := range reported {
		if !slices.Contains(builtInCoprocessors, c.GetName()) {
			names = append(names, c.GetName())
		}
	}
	return names
}

// simpleName returns the name of a class as servers report it.
func simpleName(class string) string { return class[strings.LastIndexAny(class, ".$")+1:] }

// isBuiltIn reports whether a full class name is that of one of HBase's own coprocessors.
func isBuiltIn(class string) bool {
	return strings.HasPrefix(class, "org.apache.hadoop.hbase.") &&
		slices.Contains(builtInCoprocessors, simpleName(class))
}

// tableCoprocessors has the simple names of each table's foreign coprocessors. It lacks the tables that hquorum may not
// see.
type tableCoprocessors map[string][]string

// describeTables asks a master for the tables' descriptors. It returns nil if it has to ask again later.
func (c *caller) describeTables(ctx context.Context, m *hbasemodel.MasterProbe) tableCoprocessors {
	const method = "GetTableDescriptors"
	in := &hbaserpc.GetTableDescriptorsRequest{TableFilter: hbaserpc.TableFilter{IncludeSystem: true}}
	var out hbaserpc.GetTableDescriptorsResponse
	all := tableCoprocessors{}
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
			if !isBuiltIn(attached.Class) {
				names = append(names, simpleName(attached.Class))
			}
		}
		all[schema.Table.String()] = names
	}
	return all
}

// serverConfig is what a region server's configuration shows about foreign coprocessors that are loaded on all regions.
type serverConfig int

const (
	configNotRead serverConfig = iota
	configUnreadable
	configHasForeign
	// configNoForeign is also assumed for a server without a web port, whose configuration cannot be read.
	configNoForeign
)

// readConfigs reads the configurations of some servers, skipping unresponsive ones and stopping when time runs out.
func (p *Prober) readConfigs(
	ctx context.Context, c *caller, live map[payload.ServerName]*serverWrites, servers []payload.ServerName,
) []serverConfig {
	all := make([]serverConfig, len(servers))
	p.forEachServer(ctx, len(servers), func(i int) {
		if s := live[servers[i]]; s != nil && s.web != nil {
			all[i] = c.readConfig(ctx, s.web)
		}
	})
	return all
}

// readConfig reads a server's page /conf, and keeps only the conclusion.
func (c *caller) readConfig(ctx context.Context, port *webPort) serverConfig {
	var conf struct {
		XMLName    xml.Name `xml:"configuration"`
		Properties []struct {
			Name  string `xml:"name"`
			Value string `xml:"value"`
		} `xml:"property"`
	}
	decode := func(r io.Reader) error { return xml.NewDecoder(r).Decode(&conf) }
	if err := c.getPage(ctx, port, "/conf", maxSettingsBytes, decode); err != nil && !errors.Is(err, errNoWebPort) {
		return configUnreadable
	}
	for _, p := range conf.Properties {
		if p.Name != "hbase.coprocessor.region.classes" && p.Name != "hbase.coprocessor.user.region.classes" {
			continue
		}
		for _, entry := range strings.Fields(strings.ReplaceAll(p.Value, ",", " ")) {
			if class, _, _ := strings.Cut(entry, "|"); !isBuiltIn(class) {
				return configHasForeign
			}
		}
	}
	return configNoForeign
}
