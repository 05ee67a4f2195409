package monitor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/zk/apps"
)

// This file recognizes the programs other than HBase that use the quorum, such as Kafka and Solr, by their znodes.
// Others searches the tree for them, and describeProgramZnode explains a single znode.

const (
	// maxSearched bounds how many znodes are searched.
	maxSearched = 5000
	// maxSearchDepth is the greatest depth at which a program's root is found, as in /infra/kafka/prod.
	maxSearchDepth = 3
)

// Others searches the tree for other programs, level by level. The error matches ErrAway, or says why the quorum could
// not answer.
func (l *Monitor) Others(ctx context.Context) (*apitypes.Others, error) {
	if err := l.away(); err != nil {
		return nil, err
	}
	r := &reader{aclCheck: l.checkACLsUntimed(ctx)}
	found := &apitypes.Others{Rows: []*apitypes.Other{}}
	clusters := map[string][]string{} // their names, by the znode above them
	for _, c := range l.model.Clusters() {
		clusters[path.Dir(c.Parent)] = append(clusters[path.Dir(c.Parent)], path.Base(c.Parent))
	}
	room := maxSearched - 1 // beside the root
	deadline, bounded := ctx.Deadline()
	enough := deadline.Add(-time.Until(deadline) / 4) // leave time to send the answer
	for level, depth := []string{"/"}, 0; len(level) > 0 && r.err == nil; depth++ {
		var next []string
		for i, at := range level {
			if bounded && time.Now().After(enough) {
				found.Unsearched += len(level) - i + len(next)
				return found, r.err
			}
			for _, name := range l.searchAt(r, at, found) {
				switch {
				case depth == maxSearchDepth || slices.Contains(clusters[at], name):
				case room == 0:
					found.Unsearched++
				default:
					next, room = append(next, path.Join(at, name)), room-1
				}
			}
		}
		level = next
	}
	return found, r.err
}

// searchAt adds the programs that keep their znodes at a path, and returns the names of the other children.
func (l *Monitor) searchAt(r *reader, at string, found *apitypes.Others) []string {
	r.hidden = false
	names := r.children(at)
	if r.hidden && l.visitor {
		found.Note = "Protected znodes were not searched; " + textfmt.VisitorAdvice()
	}
	own := []string{"zookeeper"}
	for _, p := range knownPrograms {
		if !p.isRoot(at, names) {
			continue
		}
		r.hidden = false
		o := &apitypes.Other{Program: p.name, Path: at, Office: p.leaderTitle, Members: []string{}}
		p.inspect(r, o)
		o.Hidden = r.hidden
		switch {
		case o.Hidden:
			o.Problem = ""
		case o.Office != "" && o.Leader == "":
			o.Problem = "there is no " + o.Office
		}
		found.Rows = append(found.Rows, o)
		if at != "/" {
			return nil
		}
		own = slices.Concat(own, p.markers, p.root)
	}
	if at != "/" {
		return names
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(own, name) })
}

// reader reads znodes until the first error. It treats a missing or hidden znode as empty.
type reader struct {
	*aclCheck
	err error
	// hidden is set when a znode exists but may not be read, or may not be shown to everyone.
	hidden bool
}

func (r *reader) read(path string) (hbasemodel.Znode, []string) {
	if r.err != nil {
		return hbasemodel.Znode{}, nil
	}
	z, names, err := r.aclCheck.read(path)
	switch {
	case errors.Is(err, hbasemodel.ErrHidden):
		r.hidden = true
	case err != nil && !errors.Is(err, hbasemodel.ErrNoZnode):
		r.err = err
	}
	return z, names
}

func (r *reader) children(path string) []string {
	_, names := r.read(path)
	return names
}

// data returns a znode's data, or nil if the user may not see it.
func (r *reader) data(path string) []byte {
	z, _ := r.read(path)
	if z.Path != "" && !r.l.showsData(&z) {
		r.hidden = true
		return nil
	}
	return z.Data
}

// leader returns the server that a lock names. A lock with unreadable data still has a holder.
func (r *reader) leader(path string, name func([]byte) string) string {
	data := r.data(path)
	if leader := name(data); leader != "" || len(data) == 0 {
		return leader
	}
	return "(name unreadable)"
}

// program describes how to recognize a program by its znodes.
type program struct {
	name string
	// leaderTitle is the program's term for its leading server. It is empty if the program has none.
	leaderTitle string
	// markers are children that the program's root znode always has.
	markers []string
	// parent, if set, names a znode below which each child is the root of one installation of this program.
	parent string
	// root lists the other children of "/" that belong to the program if it runs without a chroot.
	root    []string
	inspect func(*reader, *apitypes.Other)
}

var knownPrograms = []program{
	{
		name: "Kafka", leaderTitle: "controller", markers: []string{"brokers", "controller_epoch"},
		root: []string{"admin", "config", "consumers", "isr_change_notification", "log_dir_event_notification"},
		inspect: func(r *reader, o *apitypes.Other) {
			o.Members = append(o.Members, r.children(path.Join(o.Path, "brokers/ids"))...)
			o.Leader = r.leader(path.Join(o.Path, "controller"), apps.KafkaController)
		},
	},
	{
		name: "Solr", leaderTitle: "overseer", markers: []string{"live_nodes", "overseer"},
		root: []string{"autoscaling", "collections", "configs", "overseer_elect"},
		inspect: func(r *reader, o *apitypes.Other) {
			o.Members = append(o.Members, r.children(path.Join(o.Path, "live_nodes"))...)
			o.Leader = r.leader(path.Join(o.Path, "overseer_elect/leader"), apps.SolrOverseer)
		},
	},
	{name: "BookKeeper", markers: []string{"available", "LAYOUT"}, inspect: inspectBookies},
	{name: "HDFS", leaderTitle: "active NameNode", parent: "hadoop-ha", inspect: inspectHadoop},
	{name: "YARN", leaderTitle: "active ResourceManager", parent: "yarn-leader-election", inspect: inspectHadoop},
	{
		name: "HDFS", leaderTitle: "active NameNode", markers: []string{activeBreadCrumb},
		inspect: func(r *reader, o *apitypes.Other) {
			if apps.ActiveHadoopServer(r.data(path.Join(o.Path, activeBreadCrumb))).RPC == "" {
				o.Program, o.Office = "YARN", "active ResourceManager"
			}
			inspectHadoop(r, o)
		},
	},
	{
		name: "Flink", leaderTitle: "leading JobManager", markers: []string{"leader", "jobgraphs"},
		inspect: func(r *reader, o *apitypes.Other) {
			o.Leader = r.leader(path.Join(o.Path, "leader/resource_manager/connection_info"), apps.FlinkLeader)
			if o.Leader == "" {
				o.Leader = r.leader(path.Join(o.Path, "leader/resource_manager"+flinkLockSuffix), apps.FlinkLeader)
			}
		},
	},
	{
		name: "Patroni", leaderTitle: "primary", markers: []string{"initialize", "members"},
		inspect: func(r *reader, o *apitypes.Other) {
			o.Members = append(o.Members, r.children(path.Join(o.Path, "members"))...)
			o.Leader = string(r.data(path.Join(o.Path, "leader")))
		},
	},
}

const (
	// activeBreadCrumb is the znode of Hadoop's elections that outlives an active server's crash.
	activeBreadCrumb = "ActiveBreadCrumb"
	// flinkLockSuffix ends the names of the znodes in which Flink up to 1.13 keeps its leaders.
	flinkLockSuffix = "_lock"
	// readOnlyBookies is the sibling of the bookies' znodes that lists the read-only bookies.
	readOnlyBookies = "readonly"
)

// isRoot reports whether the znode with this path and these children is a root of p.
func (p program) isRoot(at string, children []string) bool {
	if p.parent != "" {
		return path.Base(path.Dir(at)) == p.parent
	}
	return !slices.ContainsFunc(p.markers, func(mark string) bool { return !slices.Contains(children, mark) })
}

func inspectHadoop(r *reader, o *apitypes.Other) {
	o.Leader = r.leader(path.Join(o.Path, "ActiveStandbyElectorLock"), activeServer)
}

// activeServer returns the name and the address of the Hadoop server in an election znode.
func activeServer(data []byte) string {
	s := apps.ActiveHadoopServer(data)
	if s.RPC == "" {
		return s.Name
	}
	return s.Name + " at " + s.RPC
}

func inspectBookies(r *reader, o *apitypes.Other) {
	available := path.Join(o.Path, "available")
	for _, name := range r.children(available) {
		if name != readOnlyBookies {
			o.Members = append(o.Members, name)
		}
	}
	readOnly := r.children(path.Join(available, readOnlyBookies))
	o.Members = append(o.Members, readOnly...)
	switch {
	case len(o.Members) == 0:
		o.Problem = "no bookie is up"
	case len(readOnly) > 0:
		o.Problem = fmt.Sprintf("%d of %d bookies are read-only; their disks may be full", len(readOnly),
			len(o.Members))
	}
}

// znodeDescribers describe the znodes of other programs. end matches the end of a path, with * for any name. describe
// returns "" if the data does not look like that program's.
var znodeDescribers = []struct {
	program  znodes.Kind
	end      string
	describe func(name string, data []byte) string
}{
	{"kafka", "brokers/ids/*", func(name string, data []byte) string {
		return prefixed("Kafka broker "+name+" at ", apps.KafkaBroker(data))
	}},
	{"kafka", "controller", func(_ string, data []byte) string {
		return prefixed("Kafka's controller is broker ", apps.KafkaController(data))
	}},
	{"solr", "live_nodes/*", func(name string, _ []byte) string { return "Solr node " + name + " lives" }},
	{"solr", "overseer_elect/leader", func(_ string, data []byte) string {
		return prefixed("Solr's overseer is ", apps.SolrOverseer(data))
	}},
	{"bookkeeper", "ledgers/available/readonly/*", func(name string, _ []byte) string {
		return "bookie " + name + " is up, but read-only"
	}},
	{"bookkeeper", "ledgers/available/*", func(name string, _ []byte) string {
		if name == readOnlyBookies {
			return ""
		}
		return "bookie " + name + " lives"
	}},
	{"hdfs", "hadoop-ha/*/ActiveStandbyElectorLock", func(_ string, data []byte) string {
		return prefixed("active NameNode ", activeServer(data))
	}},
	{"hdfs", "hadoop-ha/*/ActiveBreadCrumb", func(_ string, data []byte) string {
		return prefixed("the last active NameNode was ", activeServer(data))
	}},
	{"yarn", "yarn-leader-election/*/ActiveStandbyElectorLock", func(_ string, data []byte) string {
		return prefixed("active ResourceManager ", activeServer(data))
	}},
	{"yarn", "yarn-leader-election/*/ActiveBreadCrumb", func(_ string, data []byte) string {
		return prefixed("the last active ResourceManager was ", activeServer(data))
	}},
	{"flink", "leader/*/connection_info", func(name string, data []byte) string {
		return prefixed("Flink's "+name+" is led from ", apps.FlinkLeader(data))
	}},
	{"flink", "leader/*", func(name string, data []byte) string {
		component, is := strings.CutSuffix(name, flinkLockSuffix)
		if !is {
			return ""
		}
		return prefixed("Flink's "+component+" is led from ", apps.FlinkLeader(data))
	}},
	{"patroni", "service/*/leader", func(_ string, data []byte) string {
		return prefixed("PostgreSQL's primary is ", string(data))
	}},
	{"patroni", "service/*/members/*", func(name string, data []byte) string {
		var m struct{ State, Role string }
		if json.Unmarshal(data, &m) != nil || m.State == "" {
			return ""
		}
		return fmt.Sprintf("PostgreSQL %s, %s, %s", name, cmp.Or(m.Role, "in no role"), m.State)
	}},
}

// prefixed returns prefix+name, or "" if name is empty.
func prefixed(prefix, name string) string {
	if name == "" {
		return ""
	}
	return prefix + name
}

// describeProgramZnode describes a znode outside HBase. It returns nil if the znode is not recognized.
func describeProgramZnode(path string, data []byte) *Decoded {
	names := strings.Split(path, "/")
	for _, m := range znodeDescribers {
		name, is := endsIn(names, strings.Split(m.end, "/"))
		if !is {
			continue
		}
		if text := m.describe(name, data); text != "" {
			return &Decoded{Kind: m.program, Summary: text}
		}
	}
	return nil
}

// endsIn reports whether the components of a path end with a pattern, and returns the name that its last * matches.
func endsIn(names, end []string) (name string, is bool) {
	if len(names) <= len(end) { // names[0] is the empty string before the leading slash
		return "", false
	}
	for i, is := range names[len(names)-len(end):] {
		switch end[i] {
		case "*":
			name = is
		case is:
		default:
			return "", false
		}
	}
	return name, true
}
