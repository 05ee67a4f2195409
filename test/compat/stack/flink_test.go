package stack

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed Job.java
var endlessJob []byte

// TestFlinkJobSurvivesItsJobManager checks that a job survives its JobManager, because the quorum records the leader
// and the location of the checkpoints.
func TestFlinkJobSurvivesItsJobManager(t *testing.T) {
	suite.In(t, suite.Stack)
	s := newScenario(t, "flink")
	s.compile("Job.java", endlessJob)
	archive := filepath.Join(s.Dir, "job.jar")
	if out, err := exec.CommandContext(t.Context(), "jar", "cf", archive, "-C", s.Before, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	conf := func(name, rpc, rest string) (folder string) {
		t.Helper()
		return filepath.Dir(s.file(name+"/flink-conf.yaml", strings.NewReplacer("RPC", rpc, "REST", rest,
			"QUORUM", s.quorum.Addr(), "DIR", s.Dir, "TIMEOUT", sessionTimeout, "NAME", name).Replace(`
jobmanager.rpc.address: 127.0.0.1
jobmanager.rpc.port: RPC
rest.address: 127.0.0.1
rest.bind-address: 127.0.0.1
rest.port: REST
rest.bind-port: REST
taskmanager.host: 127.0.0.1
high-availability.type: zookeeper
high-availability.storageDir: file://DIR/state
high-availability.zookeeper.quorum: QUORUM
high-availability.zookeeper.client.session-timeout: TIMEOUT
high-availability.cluster-id: /mine
high-availability.jobmanager.port: RPC
execution.checkpointing.dir: file://DIR/checkpoints
restart-strategy.type: fixed-delay
restart-strategy.fixed-delay.attempts: 1000
restart-strategy.fixed-delay.delay: 1 s
taskmanager.cpu.cores: 1
taskmanager.numberOfTaskSlots: 1
taskmanager.memory.task.heap.size: 64m
taskmanager.memory.task.off-heap.size: 0m
taskmanager.memory.framework.heap.size: 64m
taskmanager.memory.framework.off-heap.size: 64m
taskmanager.memory.network.min: 16m
taskmanager.memory.network.max: 16m
taskmanager.memory.managed.size: 16m
taskmanager.memory.jvm-metaspace.size: 128m
taskmanager.memory.jvm-overhead.min: 32m
taskmanager.memory.jvm-overhead.max: 32m
io.tmp.dirs: DIR/NAME
`)))
	}
	managers, pages := map[string]*peer.Process{}, map[string]string{} // by RPC port
	var folder string
	for i := range 2 {
		rpc, rest := s.port(), s.port()
		name := fmt.Sprintf("jobmanager-%d", i)
		folder = conf(name, rpc, rest)
		managers[rpc], pages[rpc] = s.start(name, "org.apache.flink.runtime.entrypoint.StandaloneSessionClusterEntrypoint", "--configDir", folder), "http://127.0.0.1:"+rest
	}
	s.start("taskmanager", "org.apache.flink.runtime.taskexecutor.TaskManagerRunner", "--configDir", conf("taskmanager", s.port(), s.port()))
	leader := func() string {
		address := s.data("/flink/mine/leader/resource_manager/connection_info")
		for rpc := range managers {
			if strings.Contains(address, ":"+rpc+"/") {
				return rpc
			}
		}
		return ""
	}
	s.await("a JobManager leads", func() string {
		if leader() == "" {
			return "none does"
		}
		return ""
	})
	first := leader()
	s.await("a TaskManager has come", func() string {
		text := fetch(t.Context(), "GET", pages[first]+"/overview", "")
		if !strings.Contains(text, `"taskmanagers":1`) {
			return text
		}
		return ""
	})
	s.Env = []string{"FLINK_CONF_DIR=" + folder}
	out := s.run("submit", "org.apache.flink.client.cli.CliFrontend", "run", "-d", "-c", "Job", archive)
	_, id, found := strings.Cut(out, "has been submitted with JobID ")
	if !found {
		t.Fatal(out)
	}
	id, _, _ = strings.Cut(id, "\n")
	checkpoints := func(what string, enough func(completed, restored int) bool) {
		t.Helper()
		s.await(what, func() string {
			var c struct {
				Counts struct{ Completed, Restored int }
			}
			text := fetch(t.Context(), "GET", pages[leader()]+"/jobs/"+strings.TrimSpace(id)+"/checkpoints", "")
			if json.Unmarshal([]byte(text), &c) != nil || !enough(c.Counts.Completed, c.Counts.Restored) {
				return text
			}
			return ""
		})
	}
	checkpoints("the job has checkpoints", func(completed, _ int) bool { return completed > 1 })

	s.restart()
	checkpoints("it goes on from one after a restart of the quorum", func(completed, restored int) bool { return completed > 0 && restored > 0 })

	first = leader()
	if err := managers[first].Kill(); err != nil {
		t.Fatal(err)
	}
	delete(managers, first)
	s.await("the other JobManager leads", func() string {
		if now := leader(); now == "" {
			return "nobody does"
		}
		return ""
	})
	s.awaitListed("Flink", "127.0.0.1:"+leader(), 0)
	checkpoints("the job goes on from a checkpoint", func(completed, restored int) bool { return completed > 0 && restored > 0 })
}
