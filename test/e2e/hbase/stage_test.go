package hbase

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// judged is the table of testdata/Judge.java.
const judged = "judged"

// stage runs a command of testdata/Stage.java.
func (w *ward) stage(command ...string) {
	w.t.Helper()
	w.must(w.tryStage(command...))
}

func (w *ward) tryStage(command ...string) error {
	ctx, cancel := context.WithTimeout(w.ctx, spare)
	defer cancel()
	return w.client.Do(ctx, nil, append([]string{"run", "Stage"}, command...)...)
}

// diagnosed waits until each member has a problem with all these parts, and returns it.
func (w *ward) diagnosed(parts ...string) (problem string) {
	w.t.Helper()
	for _, view := range w.views()[:len(w.members)] {
		w.must(w.await(2*spare, "a diagnosis", func(context.Context) (bool, error) {
			now, _ := w.problems(view)
			if i := slices.IndexFunc(now, func(p string) bool { return hasAll(p, parts...) }); i >= 0 {
				problem = now[i]
				return true, nil
			}
			time.Sleep(3 * time.Second)
			return false, fmt.Errorf("got %q, want %q", now, parts)
		}))
	}
	return problem
}

var hbck2Command = regexp.MustCompile("`hbase hbck -j hbase-hbck2.jar ([^`]+)`")

// followAdvice waits until the doctor advises a command of HBCK2, and makes that repair with the printed arguments.
func (w *ward) followAdvice(command string) {
	w.t.Helper()
	advised := hbck2Command.FindStringSubmatch(w.diagnosed("hbase-hbck2.jar " + command))[1]
	w.repair(advised)
}

// repair passes a command line of HBCK2 to testdata/Repair.java.
func (w *ward) repair(line string) {
	w.t.Helper()
	w.log("repair: %s", line)
	w.must(w.client.Do(w.ctx, nil, strings.Fields("run Repair "+line)...))
}

// set is a cluster before an outage. The keeper has the system tables and the judge's first three regions, and the
// victim has the other three.
type set struct {
	*ward
	master, keeper, victim *peer.HBaseServer
	keeperName, victimName string
	// target is the victim's first region.
	target    peer.Region
	truncated bool
}

// startSet starts a cluster as startWard does, and writes the rows that an outage must not lose.
func startSet(t *testing.T, version peer.HBaseVersion, etcd ...string) *set {
	properties := maps.Clone(quickQuotas)
	// A periodic flush while HDFS is in safe mode would abort its server, which is another outage.
	properties["hbase.regionserver.flush.check.period"] = "86400000"
	w := startWard(t, peer.HBaseOptions{
		Version: version, Masters: 1, RegionServers: 2, SessionTimeout: 10 * time.Minute, Properties: properties,
	}, etcd...)
	w.stage("create")
	w.must(w.client.Do(w.ctx, nil, "balancer-off"))
	s := w.setStage()
	w.writeRows()
	return s
}

func (w *ward) setStage() *set {
	status, err := w.client.Status(w.ctx)
	w.must(err)
	meta, keeper := w.region("hbase:meta")
	s := &set{ward: w, keeper: keeper, keeperName: meta.Server}
	s.victimName = status.RegionServers[1-slices.Index(status.RegionServers, meta.Server)]
	s.victim, err = w.cluster.ByName(s.victimName)
	w.must(err)
	s.master, err = w.cluster.ByName(status.Active)
	w.must(err)
	regions, err := w.client.Regions(w.ctx, judged)
	w.must(err)
	namespace, _ := w.region("hbase:namespace")
	quota, _ := w.region("hbase:quota")
	for i, r := range append(regions, namespace, quota) {
		if to := []string{s.keeperName, s.victimName}[i/3%2]; r.Server != to {
			w.must(w.client.Move(w.ctx, r.Encoded, to))
		}
	}
	s.target = regions[3]
	return s
}

// tell makes the coprocessor on a server misbehave, until the returned function is called.
func (s *set) tell(server *peer.HBaseServer, what string) (stop func()) {
	file := filepath.Join(s.cluster.Dir, "conf", fmt.Sprint(what, "-", server.Port))
	s.must(os.WriteFile(file, nil, 0o644))
	return func() { s.must(os.Remove(file)) }
}

// supervise starts the servers that have ended, at their old addresses.
func (s *set) supervise(servers ...**peer.HBaseServer) {
	for _, server := range servers {
		if old := *server; !old.Alive() {
			var err error
			*server, err = s.cluster.StartAt(old.Role, old.Port)
			s.must(err)
		}
	}
}

// revive starts all servers that have ended, and waits until they have initialized.
func (s *set) revive() {
	s.must(s.await(3*spare, "all servers", func(context.Context) (bool, error) {
		time.Sleep(time.Second)
		s.supervise(&s.master, &s.keeper, &s.victim)
		return s.master.Said("completed initialization") && s.keeper.Said("Serving as") &&
			s.victim.Said("Serving as"), nil
	}))
}

func (s *set) kill(servers ...*peer.HBaseServer) {
	for _, server := range servers {
		s.must(server.Kill())
	}
}

// truncate ends an outage that has destroyed the target's files, and so its rows. It first counts all others.
func (s *set) truncate() {
	s.countRows(judged+" flushed 3", judged+" unflushed 3")
	s.truncated = true
	s.stage("truncate")
}

func (s *set) closeTarget() { s.stage("unassign", s.target.Name) }

func (s *set) moveTarget() { s.stage("begin-move", s.target.Encoded, s.keeperName) }

func (s *set) assign() { s.followAdvice("assigns") }

// moveAsAdvised makes the call of the shell's `move 'REGION'`.
func (s *set) moveAsAdvised() { s.stage("move", s.target.Encoded) }
