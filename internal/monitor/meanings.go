package monitor

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/zk/apps"
)

// meanings describe the znodes of other programs. end matches the end of a path, with * for any name. say returns "" if
// the data does not look like that program's.
var meanings = []struct {
	program znodes.Kind
	end     string
	say     func(name string, data []byte) string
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
	{"bookkeeper", "ledgers/available/readonly/*", func(name string, _ []byte) string { return "bookie " + name + " is up, but read-only" }},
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

// ofProgram describes a znode outside HBase. It returns nil if the znode is not recognized.
func ofProgram(path string, data []byte) *Decoded {
	names := strings.Split(path, "/")
	for _, m := range meanings {
		name, is := endsIn(names, strings.Split(m.end, "/"))
		if !is {
			continue
		}
		if text := m.say(name, data); text != "" {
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
