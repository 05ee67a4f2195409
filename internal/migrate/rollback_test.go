package migrate

import (
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/zk/persistence"
)

const servers = "server.1=zk1:1:2\nserver.2=zk2:1:2\nserver.3=zk3:1:2:observer\n"

func TestRollbackPlanFindsHostsAndWarnsOfWrongDirectories(t *testing.T) {
	used := func(id string, logged bool) persistence.Target {
		return persistence.Target{Member: persistence.Member{ID: id, Dir: "/zk"}, Used: true, Logged: logged}
	}
	for _, c := range []struct {
		target                  persistence.Target
		servers, hosts, warning string
	}{
		{used("2", true), servers, "zk1 zk3", ""},
		{used("2", false), servers, "zk1 zk3", "--log-dir"},
		{used("", true), servers, "zk1 zk2 zk3", "is not the dataDir"},
		{used("9", true), servers, "zk1 zk2 zk3", "is not the dataDir"},
		{used("", true), "zk1:2181", "", ""},
		{persistence.Target{}, "zk1:2181", anyHost, "is not the dataDir"},
		{used("1", true), "", "b c", "assumes those of its members"},
	} {
		p := PlanRollback(c.target, c.servers, []string{"b", "c"})
		hosts, warning := strings.Join(p.otherHosts, " "), strings.Join(p.Warnings(), "\n")
		if hosts != c.hosts || !strings.Contains(warning, c.warning) || c.warning == "" && warning != "" {
			t.Errorf("New(%+v, %q) = %q, %q; want %q, %q", c.target, c.servers, hosts, warning, c.hosts, c.warning)
		}
	}
}
