package monitor

import (
	"fmt"
	"path"
	"slices"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/zk/apps"
)

// program describes how to recognize a program by its znodes.
type program struct {
	name string
	// leaderTitle is the program's term for its leading server. It is empty if the program has none.
	leaderTitle string
	// marks are children that the program's root znode always has.
	marks []string
	// parent, if set, is the name of a znode whose children are all roots of this program, whatever they contain.
	parent string
	// root lists the other children of "/" that belong to the program if it runs without a chroot.
	root []string
	look func(*reader, *apitypes.Other)
}

var knownPrograms = []program{
	{
		name: "Kafka", leaderTitle: "controller", marks: []string{"brokers", "controller_epoch"},
		root: []string{"admin", "config", "consumers", "isr_change_notification", "log_dir_event_notification"},
		look: func(r *reader, o *apitypes.Other) {
			o.Members = append(o.Members, r.children(path.Join(o.Path, "brokers/ids"))...)
			o.Leader = r.leader(path.Join(o.Path, "controller"), apps.KafkaController)
		},
	},
	{
		name: "Solr", leaderTitle: "overseer", marks: []string{"live_nodes", "overseer"},
		root: []string{"autoscaling", "collections", "configs", "overseer_elect"},
		look: func(r *reader, o *apitypes.Other) {
			o.Members = append(o.Members, r.children(path.Join(o.Path, "live_nodes"))...)
			o.Leader = r.leader(path.Join(o.Path, "overseer_elect/leader"), apps.SolrOverseer)
		},
	},
	{name: "BookKeeper", marks: []string{"available", "LAYOUT"}, look: lookAtBookies},
	{name: "HDFS", leaderTitle: "active NameNode", parent: "hadoop-ha", look: lookAtHadoop},
	{name: "YARN", leaderTitle: "active ResourceManager", parent: "yarn-leader-election", look: lookAtHadoop},
	{name: "HDFS", leaderTitle: "active NameNode", marks: []string{activeBreadCrumb}, look: func(r *reader, o *apitypes.Other) {
		if apps.ActiveHadoopServer(r.data(path.Join(o.Path, activeBreadCrumb))).RPC == "" {
			o.Program, o.Office = "YARN", "active ResourceManager"
		}
		lookAtHadoop(r, o)
	}},
	{
		name: "Flink", leaderTitle: "leading JobManager", marks: []string{"leader", "jobgraphs"},
		look: func(r *reader, o *apitypes.Other) {
			o.Leader = r.leader(path.Join(o.Path, "leader/resource_manager/connection_info"), apps.FlinkLeader)
			if o.Leader == "" {
				o.Leader = r.leader(path.Join(o.Path, "leader/resource_manager"+flinkLockSuffix), apps.FlinkLeader)
			}
		},
	},
	{
		name: "Patroni", leaderTitle: "primary", marks: []string{"initialize", "members"},
		look: func(r *reader, o *apitypes.Other) {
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

// is reports whether the znode at a path, with those children, is a root of p.
func (p program) is(at string, children []string) bool {
	if p.parent != "" {
		return path.Base(path.Dir(at)) == p.parent
	}
	return !slices.ContainsFunc(p.marks, func(mark string) bool { return !slices.Contains(children, mark) })
}

func lookAtHadoop(r *reader, o *apitypes.Other) {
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

func lookAtBookies(r *reader, o *apitypes.Other) {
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
		o.Problem = fmt.Sprintf("%d of %d bookies are read-only; their disks may be full", len(readOnly), len(o.Members))
	}
}
