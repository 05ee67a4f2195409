package cli

import (
	"encoding/hex"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// summary is what inspect shows of a whole snapshot.
type summary struct {
	snapshot.Info
	Schema     int                   `json:"schemaRecords"`
	Departures int                   `json:"departures"`
	Unreadable []string              `json:"unreadable"`
	Largest    []largest             `json:"largest"`
	Clusters   []*hbasemodel.Cluster `json:"clusters"`
}

type largest struct {
	Path  string `json:"path"`
	Bytes int    `json:"bytes"`
}

func summarise(t *snapshot.Tree) summary {
	s := summary{Info: t.Info, Schema: t.Kinds["t"] + t.Kinds["h"], Departures: t.Kinds["d"], Unreadable: append([]string{}, t.Unreadable...), Largest: []largest{}}
	for _, p := range t.Largest(5) {
		s.Largest = append(s.Largest, largest{string(p), len(t.Node(p).Data)})
	}
	model := hbasemodel.New(hbasemodel.Options{Now: func() time.Time { return t.Info.Made }})
	t.Walk(znode.Root, func(p znode.Path, n *datatree.Node) { model.Put(replay.Znode(p, n, len(t.Children[p]))) })
	model.Ready(int64(t.Info.LastZxid), t.Info.Made)
	s.Clusters = hbasemodel.WithoutJobs(model.Clusters())
	return s
}

func showInfo(i snapshot.Info, row func(...any)) {
	row("made", i.Made.Format(time.RFC3339), "of "+string(i.Origin), "by hquorum "+i.Hquorum)
	if i.FromMemory {
		row("source", "a server's memory", "may be out of date")
	}
	row("znodes", i.Znodes, fmt.Sprintf("%d ephemeral", i.Ephemerals), fmt.Sprintf("%d bytes of data", i.DataBytes))
	row("sessions", i.Sessions)
	if i.Origin == snapshot.FromHquorum {
		row("revision", i.Revision, "of etcd cluster "+i.Cluster.String(), "prefix "+i.Prefix)
	}
	row("zxids", "up to "+i.LastZxid.String(), "base "+i.Base.String())
	row("file", fmt.Sprintf("%d bytes", i.Bytes), "packed by "+string(i.Packing), "sha256 "+i.SHA256)
}

func showSummary(s summary, row func(...any)) {
	showInfo(s.Info, row)
	row("history", fmt.Sprintf("%d departures", s.Departures), fmt.Sprintf("%d schema records", s.Schema))
	for _, key := range s.Unreadable {
		row("unreadable", key)
	}
	for _, n := range s.Largest {
		row("large", fmt.Sprintf("%d bytes", n.Bytes), n.Path)
	}
	for _, c := range s.Clusters {
		up := "down"
		if c.Up {
			up = "up"
		}
		n := c.Counts
		has := fmt.Sprintf("%d masters, %d region servers", n.ActiveMasters+n.BackupMasters, n.RegionServers)
		if !n.TablesUnknown {
			has += fmt.Sprintf(", %d tables", n.Tables)
		}
		row("HBase", c.Parent, fmt.Sprintf("%s, %s", c.Flavour, up), has)
	}
}

// znodeDescription is what inspect shows of a znode.
type znodeDescription struct {
	Path     string    `json:"path"`
	Meaning  string    `json:"meaning,omitempty"` // HBase's
	Text     string    `json:"text,omitempty"`
	Hex      string    `json:"hex,omitempty"`
	Null     bool      `json:"null,omitempty"`
	ACL      []string  `json:"acl"`
	Czxid    string    `json:"czxid"`
	Mzxid    string    `json:"mzxid"`
	Pzxid    string    `json:"pzxid"`
	Ctime    time.Time `json:"ctime"`
	Mtime    time.Time `json:"mtime"`
	Version  int32     `json:"version"`
	Cversion int32     `json:"cversion"`
	Aversion int32     `json:"aversion"`
	Owner    string    `json:"ephemeralOwner"`
	Length   int32     `json:"dataLength"`
	Children []string  `json:"children"`
}

// describeZnode shows the znode at p, whose data are decoded where it is HBase's.
func describeZnode(t *snapshot.Tree, p znode.Path) znodeDescription {
	n, children := t.Node(p), t.Children[p]
	s := n.Stat(len(children))
	z := znodeDescription{
		Path: string(p), Null: n.Data == nil, ACL: []string{}, Children: append([]string{}, children...),
		Czxid: snapshot.Hex(s.Czxid).String(), Mzxid: snapshot.Hex(s.Mzxid).String(), Pzxid: snapshot.Hex(s.Pzxid).String(),
		Ctime: time.UnixMilli(s.Ctime).UTC(), Mtime: time.UnixMilli(s.Mtime).UTC(),
		Version: s.Version, Cversion: s.Cversion, Aversion: s.Aversion, Owner: snapshot.Hex(s.EphemeralOwner).String(), Length: s.DataLength,
	}
	for _, a := range n.ACL {
		z.ACL = append(z.ACL, fmt.Sprintf("%s:%s:%v", a.ID.Scheme, a.ID.ID, a.Perms))
	}
	for _, c := range summarise(t).Clusters {
		if rel, below := strings.CutPrefix(string(p), c.Parent); below && (rel == "" || rel[0] == '/') {
			v := znodes.Decode(rel, n.Data)
			if z.Meaning = v.Summary(); v.Kind.Secret() {
				return z
			}
		}
	}
	if utf8.Valid(n.Data) && Clean(string(n.Data)) == string(n.Data) {
		z.Text = string(n.Data)
	} else {
		z.Hex = hex.EncodeToString(n.Data)
	}
	return z
}

func showDescription(z znodeDescription, row func(...any)) {
	row(z.Path)
	for _, f := range []struct {
		name  string
		value any
	}{
		{"meaning", z.Meaning}, {"text", z.Text}, {"hex", z.Hex}, {"acl", strings.Join(z.ACL, " ")},
		{"czxid", z.Czxid}, {"mzxid", z.Mzxid}, {"pzxid", z.Pzxid}, {"ctime", z.Ctime.Format(time.RFC3339Nano)}, {"mtime", z.Mtime.Format(time.RFC3339Nano)},
		{"version", z.Version}, {"cversion", z.Cversion}, {"aversion", z.Aversion}, {"ephemeralOwner", z.Owner}, {"dataLength", z.Length},
		{"children", len(z.Children)},
	} {
		if f.value != "" {
			row("  "+f.name, f.value)
		}
	}
	for _, c := range z.Children {
		row("  ", c)
	}
}
