package probe

import (
	"context"
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/catalog"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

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
