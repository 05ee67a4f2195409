package stack

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"net"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed Solr.java
var solrNode []byte

// TestSolrElectsANewShardLeader checks that two nodes keep a collection's configuration in the quorum and elect its
// shard leader.
func TestSolrElectsANewShardLeader(t *testing.T) {
	suite.In(t, suite.Stack)
	s := newScenario(t, "solr")
	s.compile("Solr.java", solrNode)
	s.file("conf/solrconfig.xml", `<config><luceneMatchVersion>8.11.3</luceneMatchVersion><updateHandler class="solr.DirectUpdateHandler2"><updateLog/></updateHandler>
<requestHandler name="/select" class="solr.SearchHandler"/><schemaFactory class="ClassicIndexSchemaFactory"/></config>`)
	s.file("conf/schema.xml", `<schema name="mine" version="1.6"><uniqueKey>id</uniqueKey><fieldType name="text" class="solr.StrField"/><fieldType name="long" class="solr.LongPointField" docValues="true"/>
<field name="id" type="text" required="true" indexed="true" stored="true"/><field name="_version_" type="long" indexed="false" stored="false"/></schema>`)
	const cli = "org.apache.solr.cloud.ZkCLI"
	s.run("root", cli, "-zkhost", s.quorum.Addr(), "-cmd", "makepath", "/solr")
	s.run("upload", cli, "-zkhost", s.quorum.Addr()+"/solr", "-cmd", "upconfig", "-confdir", s.Dir+"/conf", "-confname", "mine")

	nodes := map[string]*peer.Process{} // by the names that Solr gives them
	var addresses []string
	for i := range 2 {
		address := peer.FreeAddress(t)
		_, port, _ := net.SplitHostPort(address)
		home := fmt.Sprintf("home-%d", i)
		s.file(home+"/solr.xml", fmt.Sprintf(`<solr><solrcloud><str name="host">127.0.0.1</str><int name="hostPort">%s</int><str name="hostContext">solr</str><int name="zkClientTimeout">%s</int></solrcloud></solr>`, port, longTimeout))
		nodes[address+"_solr"] = s.start(fmt.Sprintf("solr-%d", i), "-DzkHost="+s.quorum.Addr()+"/solr", "-Dsolr.log.dir="+s.Dir, "-Djetty.testMode=true", "Solr", s.Dir+"/"+home, port)
		addresses = append(addresses, address)
	}
	var names []string
	for _, address := range addresses {
		names = append(names, address+"_solr")
	}
	if names[0] > names[1] {
		names[0], names[1] = names[1], names[0]
	}
	s.await("two nodes live", s.children("/solr/live_nodes", names...))
	s.trackSessions("/solr/live_nodes/"+names[0], "/solr/live_nodes/"+names[1])

	answered := func(i int, what, path, body string) {
		t.Helper()
		s.await(what, func() string {
			var answer struct {
				Header struct{ Status *int } `json:"responseHeader"`
			}
			method := map[bool]string{true: "GET", false: "POST"}[body == ""]
			text := fetch(t.Context(), method, "http://"+addresses[i]+"/solr"+path, body)
			if json.Unmarshal([]byte(text), &answer) != nil || answer.Header.Status == nil || *answer.Header.Status != 0 {
				return text
			}
			return ""
		})
	}
	for i := range addresses {
		answered(i, "it serves", "/admin/cores?wt=json", "") // it registers before it serves
	}
	answered(0, "a collection is made", "/admin/collections?action=CREATE&name=mine&numShards=1&replicationFactor=2&collection.configName=mine&wt=json", "")
	answered(0, "a document is added", "/mine/update?commit=true&wt=json", `[{"id":"first"}]`)

	s.restart()
	answered(1, "another one, after a restart of the quorum", "/mine/update?commit=true&wt=json", `[{"id":"second"}]`)

	leader := func() string {
		var l struct {
			Node string `json:"node_name"`
		}
		_ = json.Unmarshal([]byte(s.data("/solr/collections/mine/leaders/shard1/leader")), &l) // "" after an error
		return l.Node
	}
	first := leader()
	if nodes[first] == nil {
		t.Fatalf("%q leads", first)
	}
	s.crash(nodes[first], "/solr/live_nodes/"+first)
	s.await("the other node leads", func() string {
		if now := leader(); now == "" || now == first {
			return fmt.Sprintf("%q does", now)
		}
		return ""
	})
	s.awaitListed("Solr", "127.0.0.1:", 1)
	left := 0
	if addresses[0]+"_solr" == first {
		left = 1
	}
	answered(left, "a third document", "/mine/update?commit=true&wt=json", `[{"id":"third"}]`)
}
