package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/web/params"
)

// text is an answer that is not JSON.
type text struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

// zkdump registers what HBase's shell prints for zk_dump (ZKDump, before 2.5
// ZKUtil.dump).
func (s *service) zkdump(api huma.API) {
	op := operation(clusterPath+"/zkdump", tagCluster, "The text that HBase's own zk_dump prints")
	op.Responses = map[string]*huma.Response{"200": {Description: "OK", Content: map[string]*huma.MediaType{
		"text/plain": {Schema: &huma.Schema{Type: huma.TypeString}},
	}}}
	huma.Register(api, op, func(ctx context.Context, in *params.ClusterInput) (*text, error) {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		snapshot, err := s.l.Model().Snapshot(in.Parent())
		if err != nil {
			return nil, s.unknown(in.Parent())
		}
		d := &dump{s: s, ctx: ctx, of: snapshot}
		d.cluster()
		d.replication()
		d.quorum()
		return &text{ContentType: "text/plain; charset=utf-8", Body: []byte(d.b.String())}, nil
	})
}

// dump writes a zkdump, section by section. HBase lists children in no order; here
// they are sorted.
type dump struct {
	s   *service
	ctx context.Context
	of  *hbasemodel.Snapshot
	b   strings.Builder
}

func (d *dump) write(format string, args ...any) { fmt.Fprintf(&d.b, format, args...) }

// oneLine says whether the cluster's HBase writes addresses behind their headings,
// as it did before 2.4.
func (d *dump) oneLine() bool {
	for version := range d.of.Cluster.Versions {
		major, rest, _ := strings.Cut(version, ".")
		minor, _, _ := strings.Cut(rest, ".")
		n, err := strconv.Atoi(minor)
		if major == "1" || major == "2" && err == nil && n < 4 {
			return true
		}
	}
	return false
}

// cluster writes who is master, where hbase:meta is and who serves.
func (d *dump) cluster() {
	before, replica := "\n ", "\n replica%d: %s"
	if d.oneLine() {
		before, replica = "", "\nRegion server holding hbase:meta, replicaId %d %s"
	}
	d.write("HBase is rooted at %s\nActive master address: %s", d.of.Cluster.Parent, before)
	switch active := d.of.Masters.Active; {
	case active == nil:
		d.write("<<FAILED LOOKUP: Can't get master address from ZooKeeper; znode data == null>>")
	case active.Server == payload.ServerName{}:
		d.write("<<FAILED LOOKUP: %s>>", active.Origin.Problem)
	default:
		d.write("%s", active.Server)
	}
	d.write("\nBackup master addresses:")
	if d.of.Masters.BackupsHidden {
		d.write("\n <<FAILED LOOKUP: ACLs hide them>>")
	}
	for _, m := range d.of.Masters.Backups {
		d.write("\n %s", m.Origin.Path[strings.LastIndexByte(m.Origin.Path, '/')+1:])
	}
	d.write("\nRegion server holding hbase:meta:%s", cmp.Or(before, " "))
	d.write("%s", d.meta(0))
	for i := 1; i < len(d.of.Meta.Rows); i++ {
		d.write(replica, i, d.meta(i))
	}
	d.write("\nRegion servers:")
	for _, r := range d.of.RegionServers.Rows {
		d.write("\n %s", r.Name)
	}
}

// meta gives where a replica of hbase:meta is open, in Java's words.
func (d *dump) meta(replica int) string {
	for _, row := range d.of.Meta.Rows {
		if row.Replica == replica && row.State == payload.RegionOpen && row.Server != (payload.ServerName{}) {
			return row.Server.String()
		}
	}
	return "null"
}

// replication writes peers, queues and files below the znode replication. What the
// quorum does not tell just now is left out, as HBase does.
func (d *dump) replication() {
	root := d.of.Cluster.Parent + "/replication"
	for _, name := range d.children(root, true) {
		switch path := root + "/" + name; name {
		case "peers":
			d.peers(path)
		case "rs":
			d.queues(path)
		case "hfile-refs":
			d.write("\n%s: ", path)
			for _, peer := range d.children(path, false) {
				d.write("\n%s/%s: %s", path, peer, strings.Join(d.children(path+"/"+peer, false), ", "))
			}
		}
	}
}

// children asks for the children of a znode, and heads a section with it if it is
// there.
func (d *dump) children(path string, head bool) []string {
	z, err := d.s.l.Znode(d.ctx, path)
	if errors.Is(err, hbasemodel.ErrHidden) {
		d.write("\n<<FAILED LOOKUP: %s>>", err)
	}
	if err != nil {
		return nil
	}
	if head {
		d.write("\n%s: ", path)
	}
	return z.Children
}

func (d *dump) peers(path string) {
	d.write("\n%s: ", path)
	for _, p := range d.of.Replication.Peers.Rows {
		if p.Origin.Problem != "" {
			continue
		}
		d.write("\n%s: %s", p.Origin.Path, p.ClusterKey)
		if o := p.StateOrigin; o != nil && o.Problem == "" {
			d.write("\n%s: %s", o.Path, p.State)
		}
	}
}

func (d *dump) queues(path string) {
	d.write("\n%s: ", path)
	of := map[string][]*hbasemodel.Queue{}
	for _, server := range d.children(path, false) {
		of[server] = nil // it may have none
	}
	for _, q := range d.of.Replication.Queues.Rows {
		of[q.Owner] = append(of[q.Owner], q)
	}
	for _, server := range slices.Sorted(maps.Keys(of)) {
		d.write("\n%s/%s: ", path, server)
		for _, q := range of[server] {
			d.write("\n%s: ", q.Origin.Path)
			for _, w := range q.WALs {
				d.write("\n%s: ", w.Origin.Path)
				if w.Origin.Length > 0 && w.Origin.Problem == "" {
					d.write("%d", w.Position)
				}
			}
			if q.Unlisted > 0 {
				d.write("\n%s: %d more WALs are not listed", q.Origin.Path, q.Unlisted)
			}
		}
	}
}

// quorum writes what each server of the quorum answers to stat. They are asked all
// at once, as HBase asks one after the other.
func (d *dump) quorum() {
	d.write("\nQuorum Server Statistics:")
	about, err := d.s.l.About(d.ctx)
	if err != nil {
		d.write("\n  ERROR: %s", err)
		return
	}
	answers := make([]string, len(about.Servers))
	var all supervisor.Group
	for i, server := range about.Servers {
		all.Go(d.ctx, func() {
			lines, err := statistics(d.ctx, server)
			if err != nil {
				lines = []string{"ERROR: " + err.Error()}
			}
			answers[i] = "\n " + server + "\n  " + strings.Join(lines, "\n  ")
		})
	}
	all.Wait()
	for _, a := range answers {
		d.write("%s", a)
	}
}

// statistics asks a server of the quorum for stat, for a second at most, as HBase
// does (zookeeper.dump.connection.timeout).
func statistics(ctx context.Context, server string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", server)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return nil, err
	}
	if _, err := io.WriteString(conn, "stat"); err != nil {
		return nil, err
	}
	answer, err := io.ReadAll(io.LimitReader(conn, 1<<20))
	if err != nil {
		return nil, err
	}
	if len(answer) == 0 {
		return nil, errors.New("no answer")
	}
	return strings.Split(strings.TrimSuffix(string(answer), "\n"), "\n"), nil
}
