package hbase

import (
	"fmt"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/guard"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

type fullTree struct{ guard.Tree }

func (fullTree) Exists(string) bool { return true }

// TestGuardAgreesWithHBase checks that the guard accepts exactly those unusual znodes that HBase's own code can parse.
// The doctor shares the guard's parsers.
func TestGuardAgreesWithHBase(t *testing.T) {
	suite.In(t, suite.Doctor)
	w := &watchedCluster{scenario: start(t, peer.KindHquorum, peer.HBaseOptions{Version: peer.HBase26})}
	w.must(w.cluster.AddClass(w.ctx, "testdata/Parser.java"))
	client, cases := peer.Client(t, w.quorum.Addr(), time.Minute), 0
	create := func(path string, data []byte) {
		_, err := client.Create(path, data, 0, zk.WorldACL(zk.PermAll))
		w.must(err)
	}
	compare := func(rel string, data []byte) {
		cases++
		parent, want := fmt.Sprint("/case", cases), false
		create(parent, nil)
		create(parent+"/rs", nil)
		create(parent+"/"+rel, data)
		w.must(w.client.Do(w.ctx, &want, "run", "Parser", parent, rel))
		write := guard.Write{Op: guard.Create, Path: parent + "/" + rel, Data: data, Ephemeral: true}
		if got := new(guard.Policy).Check(write, fullTree{}); (got == nil) != want {
			t.Errorf("%s with %q: the guard says %v; want it accepted: %t", rel, data, got, want)
		}
	}
	good := payload.Encode("tool", payload.Master{Server: payload.ServerName{Host: "h", Port: 1, StartCode: 2}})
	for _, rel := range []string{"master", "meta-region-server", "rs/h,1,2"} {
		compare(rel, nil)
		for _, data := range []string{
			"", "words", "h:1", "\x00\x00h,1,2", "PBUF", "PBUF\x0a", "\x08\x01", "\xff\x00\x00", string(good),
		} {
			compare(rel, []byte(data))
		}
	}
	compare("meta-region-server-1", good)
	compare("meta-region-server-b", good)
	for _, name := range []string{
		"notes", "h:1", "h:", "h:65536", "h,1", "h,01,002", "h,1,-1", "h,65536,2", "h,1,2,3", ",1,2", "H+x,1,2",
		"::1,1,2", "[::1]:1", "::1", "h,1,9223372036854775808",
	} {
		compare("rs/"+name, nil)
	}
}
