package stack

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestYARNResourceManagersFailOver checks that one of two ResourceManagers is active, and that the other finds its
// applications in the quorum when it takes over.
func TestYARNResourceManagersFailOver(t *testing.T) {
	suite.In(t, suite.Stack)
	s := newScenario(t, "yarn")
	names, pages := []string{"rm1", "rm2"}, map[string]string{}
	yarn := map[string]string{
		"yarn.resourcemanager.ha.enabled": "true", "yarn.resourcemanager.ha.rm-ids": "rm1,rm2", "yarn.resourcemanager.cluster-id": "mine",
		"yarn.resourcemanager.recovery.enabled": "true",
		"yarn.resourcemanager.store.class":      "org.apache.hadoop.yarn.server.resourcemanager.recovery.ZKRMStateStore",
	}
	for _, name := range names {
		yarn["yarn.resourcemanager.hostname."+name] = "localhost"
		for _, service := range []string{"address", "scheduler.address", "resource-tracker.address", "admin.address", "webapp.address"} {
			yarn["yarn.resourcemanager."+service+"."+name] = "localhost:" + s.port()
		}
		pages[name] = "http://" + yarn["yarn.resourcemanager.webapp.address."+name] + "/ws/v1/cluster"
	}
	managers := map[string]*peer.Process{}
	for _, name := range names {
		yarn["yarn.resourcemanager.ha.id"] = name
		s.writeHadoopConf(name, map[string]map[string]string{
			"core-site.xml": {
				"hadoop.zk.address": s.quorum.Addr(), "hadoop.zk.timeout-ms": sessionTimeout,
				"hadoop.tmp.dir": s.Dir + "/tmp-" + name,
			},
			"yarn-site.xml": yarn,
			"capacity-scheduler.xml": {
				"yarn.scheduler.capacity.root.queues": "default", "yarn.scheduler.capacity.root.default.capacity": "100", "yarn.scheduler.capacity.maximum-am-resource-percent": "1",
			},
		})
		s.Before = filepath.Join(s.Dir, name)
		managers[name] = s.start(name, "org.apache.hadoop.yarn.server.resourcemanager.ResourceManager")
	}
	state := func(name string) string {
		var info struct {
			ClusterInfo struct{ HAState string } `json:"clusterInfo"`
		}
		text := fetch(t.Context(), "GET", pages[name]+"/info", "")
		if json.Unmarshal([]byte(text), &info) != nil {
			return text
		}
		return info.ClusterInfo.HAState
	}
	elected := func(what string) (active, standby string) {
		t.Helper()
		s.await(what, func() string {
			active, standby = names[0], names[1]
			if state(standby) == "ACTIVE" {
				active, standby = standby, active
			}
			if a := state(active); a != "ACTIVE" {
				return active + " is " + a
			}
			return ""
		})
		return active, standby
	}
	active, standby := elected("one ResourceManager is active")
	var application struct {
		ID string `json:"application-id"`
	}
	created := fetch(t.Context(), "POST", pages[active]+"/apps/new-application", "")
	if json.Unmarshal([]byte(created), &application) != nil || application.ID == "" {
		t.Fatal(created)
	}
	if text := fetch(t.Context(), "POST", pages[active]+"/apps",
		fmt.Sprintf(`{"application-id": %q, "application-name": "mine", "application-type": "YARN",
		"am-container-spec": {"commands": {"command": "true"}}, "resource": {"memory": 128, "vCores": 1}}`, application.ID)); text != "" {
		t.Fatal(text)
	}
	knows := func(name string) {
		t.Helper()
		s.await(name+" knows the application", func() string {
			text := fetch(t.Context(), "GET", pages[name]+"/apps/"+application.ID, "")
			if !strings.Contains(text, `"state":"ACCEPTED"`) {
				return text
			}
			return ""
		})
	}
	knows(active)

	s.restart()
	if again, _ := elected("one is, after a restart of the quorum"); again != active {
		t.Errorf("after a restart of the quorum %s is active, not %s", again, active)
	}

	if err := managers[active].Kill(); err != nil {
		t.Fatal(err)
	}
	s.await(standby+" takes over", func() string {
		if now := state(standby); now != "ACTIVE" {
			return "it is " + now
		}
		return ""
	})
	knows(standby)
	s.awaitListed("YARN", standby, 0)
}
