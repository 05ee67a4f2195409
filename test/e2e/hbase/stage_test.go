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

// judgeTable is the table of testdata/Judge.java.
const judgeTable = "judged"

// stage runs a command of testdata/Stage.java.
func (w *watchedCluster) stage(command ...string) {
	w.t.Helper()
	w.must(w.tryStage(command...))
}

func (w *watchedCluster) tryStage(command ...string) error {
	ctx, cancel := context.WithTimeout(w.ctx, spare)
	defer cancel()
	return w.client.Do(ctx, nil, append([]string{"run", "Stage"}, command...)...)
}

// awaitFinding waits until each member has a finding that contains all parts, and returns it.
func (w *watchedCluster) awaitFinding(parts ...string) (finding string) {
	w.t.Helper()
	for _, view := range w.views()[:len(w.members)] {
		w.must(w.await(2*spare, "a diagnosis", func(context.Context) (bool, error) {
			now, _ := w.findings(view)
			if i := slices.IndexFunc(now, func(p string) bool { return hasAll(p, parts...) }); i >= 0 {
				finding = now[i]
				return true, nil
			}
			time.Sleep(3 * time.Second)
			return false, fmt.Errorf("got %q, want %q", now, parts)
		}))
	}
	return finding
}

var hbck2Command = regexp.MustCompile("`hbase hbck -j hbase-hbck2.jar ([^`]+)`")

// followAdvice waits until the doctor advises a command of HBCK2, and makes that repair with the printed arguments.
func (w *watchedCluster) followAdvice(command string) {
	w.t.Helper()
	advised := hbck2Command.FindStringSubmatch(w.awaitFinding("hbase-hbck2.jar " + command))[1]
	w.repair(advised)
}

// repair passes a command line of HBCK2 to testdata/Repair.java.
func (w *watchedCluster) repair(line string) {
	w.t.Helper()
	w.log("repair: %s", line)
	w.must(w.client.Do(w.ctx, nil, strings.Fields("run Repair "+line)...))
}

// stagedCluster is a cluster that is prepared for an outage. The survivor hosts the system tables and the first three
// regions of judgeTable, and the victim hosts the other three.
type stagedCluster struct {
	*watchedCluster
	master, survivor, victim *peer.HBaseServer
	survivorName, victimName string
	// target is the victim's first region.
	target    peer.Region
	truncated bool
}

// startStagedCluster starts a cluster as startWatchedCluster does, and writes the rows that an outage must not lose.
func startStagedCluster(t *testing.T, version peer.HBaseVersion, etcd ...string) *stagedCluster {
	properties := maps.Clone(quickQuotas)
	// A periodic flush while HDFS is in safe mode would abort its server, which is another outage.
	properties["hbase.regionserver.flush.check.period"] = "86400000"
	w := startWatchedCluster(t, peer.HBaseOptions{
		Version: version, Masters: 1, RegionServers: 2, SessionTimeout: 10 * time.Minute, Properties: properties,
	}, etcd...)
	w.stage("create")
	w.must(w.client.Do(w.ctx, nil, "balancer-off"))
	s := w.placeRegions()
	w.writeRows()
	return s
}

func (w *watchedCluster) placeRegions() *stagedCluster {
	status, err := w.client.Status(w.ctx)
	w.must(err)
	meta, keeper := w.region("hbase:meta")
	s := &stagedCluster{watchedCluster: w, survivor: keeper, survivorName: meta.Server}
	s.victimName = status.RegionServers[1-slices.Index(status.RegionServers, meta.Server)]
	s.victim, err = w.cluster.ByName(s.victimName)
	w.must(err)
	s.master, err = w.cluster.ByName(status.Active)
	w.must(err)
	regions, err := w.client.Regions(w.ctx, judgeTable)
	w.must(err)
	namespace, _ := w.region("hbase:namespace")
	quota, _ := w.region("hbase:quota")
	for i, r := range append(regions, namespace, quota) {
		if to := []string{s.survivorName, s.victimName}[i/3%2]; r.Server != to {
			w.must(w.client.Move(w.ctx, r.Encoded, to))
		}
	}
	s.target = regions[3]
	return s
}

// injectFault makes the coprocessor on a server misbehave, until the returned function is called.
func (s *stagedCluster) injectFault(server *peer.HBaseServer, what string) (stop func()) {
	file := filepath.Join(s.cluster.Dir, "conf", fmt.Sprint(what, "-", server.Port))
	s.must(os.WriteFile(file, nil, 0o644))
	return func() { s.must(os.Remove(file)) }
}

// supervise starts the servers that have ended, at their old addresses.
func (s *stagedCluster) supervise(servers ...**peer.HBaseServer) {
	for _, server := range servers {
		if old := *server; !old.Alive() {
			var err error
			*server, err = s.cluster.StartAt(old.Role, old.Port)
			s.must(err)
		}
	}
}

// restartDeadServers starts all servers that have exited, and waits until they have initialized.
func (s *stagedCluster) restartDeadServers() {
	s.must(s.await(3*spare, "all servers", func(context.Context) (bool, error) {
		time.Sleep(time.Second)
		s.supervise(&s.master, &s.survivor, &s.victim)
		return s.master.Said("completed initialization") && s.survivor.Said("Serving as") &&
			s.victim.Said("Serving as"), nil
	}))
}

func (s *stagedCluster) kill(servers ...*peer.HBaseServer) {
	for _, server := range servers {
		s.must(server.Kill())
	}
}

// truncate repairs an outage that has destroyed the target's files, and with them its rows. It first counts all other
// rows.
func (s *stagedCluster) truncate() {
	s.countRows(judgeTable+" flushed 3", judgeTable+" unflushed 3")
	s.truncated = true
	s.stage("truncate")
}

func (s *stagedCluster) closeTarget() { s.stage("unassign", s.target.Name) }

func (s *stagedCluster) moveTarget() { s.stage("begin-move", s.target.Encoded, s.survivorName) }

func (s *stagedCluster) assign() { s.followAdvice("assigns") }

// moveAsAdvised makes the call of the shell's `move 'REGION'`.
func (s *stagedCluster) moveAsAdvised() { s.stage("move", s.target.Encoded) }
