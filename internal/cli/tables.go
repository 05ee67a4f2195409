package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

func showTables(p *page, v *api.Tables) []section {
	t := newTable("TABLE", "STATE", "REGIONS", "REQUESTS/S", "SIZE", "SINCE", "PROBLEM").withMinor("SINCE")
	for _, table := range v.Rows {
		state := cell{text: table.State.String()}
		switch {
		case table.Origin.Problem != "":
			state = cell{}
		case table.State != payload.TableEnabled:
			state.hue = amber
		}
		regions, requests, size := loadCells(table.Load)
		t.row(table.Name, state, regions, requests, size, p.ago(table.Since), problemCell(table.Origin))
	}
	s := withBusiest(listSection("", t, v.Keeping), v.Busiest)
	if v.Source == hbasemodel.TablesMirror && len(v.Rows) > 0 {
		s.notes = append(s.notes, "The master mirrors these states to ZooKeeper. hbase:meta is authoritative.")
	}
	return []section{s}
}

func showNamespaces(p *page, v *api.List[hbasemodel.Namespace]) []section {
	t := newTable("NAMESPACE", "CONFIGURATION", "PROBLEM")
	for _, n := range v.Rows {
		var set []string
		for _, key := range slices.Sorted(maps.Keys(n.Configuration)) {
			set = append(set, fmt.Sprintf("%s=%s", key, n.Configuration[key]))
		}
		t.row(n.Name, strings.Join(set, " "), problemCell(n.Origin))
	}
	return []section{listSection("", t, v.Keeping)}
}

// holdings counts the tables, namespaces, peers and queues of a cluster, and says which of that is not known.
func holdings(n hbasemodel.Counts) string {
	var known, unknown []string
	for _, c := range []struct {
		plural, text string
		unknown      bool
	}{
		{"tables", count(n.Tables, "table"), n.TablesUnknown},
		{"namespaces", count(n.Namespaces, "namespace"), n.NamespacesUnknown},
		{"peers", count(n.Peers, "peer"), n.PeersUnknown},
		{"queues", count(n.Queues, "queue") + " with " + count(n.QueueWALs, "WAL"), n.QueuesUnknown},
	} {
		if c.unknown {
			unknown = append(unknown, c.plural)
		} else {
			known = append(known, c.text)
		}
	}
	if last := len(unknown) - 1; last >= 0 {
		list := strings.TrimPrefix(strings.Join(unknown[:last], ", ")+" and "+unknown[last], " and ")
		known = append(known, list+" unknown (not reported by the master)")
	}
	return strings.Join(known, ", ")
}
