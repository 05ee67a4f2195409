package apps

import "testing"

// Port returns the address of the process that holds the session.
func TestPortReturnsTheAddressOfTheSessionOwner(t *testing.T) {
	const nameNode = "\x0a\x02ns\x12\x03nn1\x1a\x02h1\x20\xd4\x3e\x28\xd3\x3f" // h1, 8020, 8147
	for _, c := range []struct {
		path, data, want string
		server           bool
	}{
		{"/kafka/prod/brokers/ids/1", `{"host":"k1","port":9092}`, "k1:9092", true},
		{"/brokers/ids/1", `{"host":null,"port":-1,"endpoints":["SSL://k1:9093"]}`, "k1:9093", true},
		{"/brokers/ids/1", `{"host":null,"port":-1,"endpoints":["SASL_SSL://k1:9094"]}`, "k1:9094", true},
		{"/brokers/ids/1", `{"host":null,"port":-1,"endpoints":["MY_OWN://[fd00::1]:9094"]}`, "[fd00::1]:9094", true},
		{"/solr/live_nodes/app_solr_1:8983_solr", "", "app_solr_1:8983", true},
		{"/ledgers/available/readonly/b1:3181", "", "b1:3181", true},
		{"/brokers/ids/1", "?", "", true},
		{"/brokers/topics/1", `{"host":"k1","port":9092}`, "", false},
		{"/solr/live_nodes/10.0.0.1:8983_solr", "", "10.0.0.1:8983", true},
		{"/ledgers/available/b1:3181", "", "b1:3181", true},
		{"/ledgers/available/readonly", "", "", true},
		{"/hadoop-ha/ns/ActiveStandbyElectorLock", nameNode, "h1:8147", true},
		{"/yarn-leader-election/c/ActiveStandbyElectorLock", "\x0a\x01c\x12\x03rm1", "", true},
		{"/hbase/rs/a,16020,1", "", "", false},
	} {
		if got := Port(c.path, []byte(c.data)); got != c.want || Server(c.path) != c.server {
			t.Errorf("%s: %q, a server's: %t", c.path, got, Server(c.path))
		}
	}
}
