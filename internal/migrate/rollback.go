package migrate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file plans what the operator does after `hquorum leave` has written a ZooKeeper's data directory.
//
// The planned commands delete nothing, replace no data when they are repeated, and start no ZooKeeper that lacks the
// new snapshot. They expect root, ssh, systemd, and the same directories on all machines. The planning itself changes
// no file, and is safe for concurrent use.

// RollbackPlan holds the steps and warnings for going back from hquorum to ZooKeeper.
type RollbackPlan struct {
	target     persistence.Target
	otherHosts []string // the hosts that need a copy
	staged     bool     // the directory is not a ZooKeeper's dataDir
	warnings   []string
}

// Placeholders for what hquorum does not know.
const (
	anyHost = "HOST"
	anyDir  = "DATADIR"
)

// PlanRollback plans a rollback whose data is written to t. servers describes the former ZooKeeper, as a configuration
// for ensemble.ParseVoters or the address of a standalone server. If it is empty, the hosts of hquorum's other members
// are used instead.
func PlanRollback(t persistence.Target, servers string, members []string) RollbackPlan {
	p, voters := RollbackPlan{target: t}, ensemble.ParseVoters(servers)
	all := slices.Concat(voters.Servers, voters.Observers)
	for _, s := range all {
		if s.ID != t.ID {
			p.otherHosts = append(p.otherHosts, s.Name())
		}
	}
	switch {
	case len(all) > 0:
		p.staged = len(p.otherHosts) == len(all)
	case t.ID == "" && !t.Used:
		p.staged, p.otherHosts = true, []string{anyHost}
	case t.ID == "" || servers != "": // a standalone server
	case len(members) > 0:
		p.otherHosts = members
		p.warn("hquorum does not know the ZooKeepers' hosts, and assumes those of its members")
	default:
		p.otherHosts = []string{anyHost}
	}
	if p.staged {
		p.warn(t.Dir + " is not the dataDir of one of the ZooKeepers (see zoo.cfg, and its file myid), so none of " +
			"them will read it. Run hquorum leave with the right directory, or replace " + anyDir + " in the steps")
	}
	if slices.Contains(p.otherHosts, anyHost) {
		p.warn("hquorum does not know the ZooKeepers' hosts: repeat the steps with " + anyHost + " for each")
	}
	if t.Logs == "" && !t.Logged {
		p.warn("there are no transaction logs in " + t.Dir + ". If zoo.cfg has a dataLogDir, run hquorum leave " +
			"with --log-dir, because old logs can mislead ZooKeeper")
	}
	return p
}

func (p *RollbackPlan) warn(text string) { p.warnings = append(p.warnings, text) }

// Warnings returns what the operator has to check.
func (p *RollbackPlan) Warnings() []string { return p.warnings }

// Steps returns the shell commands that start the ZooKeepers with the snapshot at zxid, each group after a comment.
func (p *RollbackPlan) Steps(zxid znode.Zxid) (steps []string) {
	dir, file := textfmt.ShellQuote(p.target.Dir), fmt.Sprintf("snapshot.%x", uint64(zxid))
	pack := fmt.Sprintf("tar -C %s/version-2 -cf - %s acceptedEpoch currentEpoch", dir, file)
	if p.staged {
		dir = anyDir
	}
	if len(p.otherHosts) > 0 {
		steps = append(steps, "# Copy the data. Without it, a ZooKeeper lacks every write since the move.")
	}
	for _, host := range p.otherHosts {
		steps = append(steps, pack+" | "+remote(host, p.unpack(dir, zxid)))
	}
	start := fmt.Sprintf("ls %s/version-2/%s && { systemctl disable --now hquorum; systemctl enable --now zookeeper; }",
		dir, file)
	steps = append(steps, "# Stop hquorum, and start the ZooKeepers that have the data.")
	for _, host := range p.otherHosts {
		steps = append(steps, remote(host, start)+" </dev/null") // ssh would swallow the lines pasted after it
	}
	if !p.staged {
		steps = append(steps, start)
	}
	return steps
}

// unpack returns the command that replaces version-2 with the files on its input. If it runs again, mkdir fails.
func (p *RollbackPlan) unpack(dir string, zxid znode.Zxid) string {
	aside := fmt.Sprintf("version-2.before-%x", uint64(zxid))
	setAside := "mkdir " + aside + " && touch version-2 && mv version-2 " + aside
	all := []string{"cd " + dir, "mkdir -p incoming", "tar -C incoming -xf -", "chown -R --reference=. incoming"}
	if p.target.Logs != "" && p.target.Logs != p.target.Dir {
		// ZooKeeper may lack the permission to create the directory, or have zookeeper.datadir.autocreate=false.
		create := "mkdir version-2 && chown --reference=" + dir + " version-2"
		all = append(all, "(cd "+textfmt.ShellQuote(p.target.Logs)+" && "+setAside+" && "+create+")")
	}
	return strings.Join(append(all, setAside, "mv incoming version-2"), " && ")
}

func remote(host, command string) string {
	return "ssh " + textfmt.ShellQuote(host) + " " + textfmt.ShellQuote(command)
}
