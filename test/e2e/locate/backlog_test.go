package locate

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestBacklogIsReadOnlyWhereNeeded counts the requests of each client while 50,000 WALs wait for replication.
func TestBacklogIsReadOnlyWhereNeeded(t *testing.T) {
	suite.In(t, suite.Lookups)
	const backlog, few = 50_000, 200
	server := peer.Serve(t, 1, peer.HquorumOptions{})[0]
	hbase := fakehbase.Start(t)
	hbase.Stock(hbase.Meta, hbase.Meta)
	play(t, server.Addr(), hbase)
	enqueue(t, peer.Client(t, server.Addr(), time.Minute), hbase.Meta.String(), backlog)
	total := 0
	requests := func() int { // since the last call
		srvr, err := peer.FourLetters(server.Addr(), "srvr")
		peer.Need(t, err)
		_, count, _ := strings.Cut(srvr, "Received:")
		before := total
		_, err = fmt.Sscan(count, &total)
		peer.Need(t, err)
		return total - before
	}
	requests()
	for command, needed := range map[string]bool{
		"masters": false, "rs": false, "meta": false, "tables": false, "locate orders x": false, "schema orders": false,
		"elect status": false, "znode /hbase/master": false, "tree": false, "replication": true, "doctor": true,
		"zkdump": true,
	} {
		args := append(strings.Fields(command), "--zk", server.Addr(), "--timeout", "2m")
		out, err := exec.CommandContext(t.Context(), server.Binary(), args...).CombinedOutput()
		n := requests()
		t.Logf("%s: %d requests", command, n)
		if needed && n < backlog || !needed && (n > few || err != nil) {
			t.Errorf("%s: got %d requests, %v:\n%.500s\nwant it to read the backlog: %t", command, n, err, out, needed)
		}
	}
	source, err := zksource.New(zksource.Options{Servers: []string{server.Addr()}, Roots: []string{"/hbase"}})
	peer.Need(t, err)
	locator, err := locate.New(locate.Options{Source: source})
	peer.Need(t, err)
	defer locator.Close()
	_, err = locator.Locate(t.Context(), fakehbase.Orders, nil)
	if n := requests(); err != nil || n > few {
		t.Errorf("Locate() = %v after %d requests; want a region after at most %d", err, n, few)
	}
}

// enqueue gives a region server a queue of WALs.
func enqueue(t *testing.T, conn *zk.Conn, server string, wals int) {
	queue, open := "/hbase", zk.WorldACL(zk.PermAll)
	var batch []any
	for _, name := range []string{"replication", "rs", server, "dr"} {
		queue += "/" + name
		batch = append(batch, &zk.CreateRequest{Path: queue, Acl: open})
	}
	for left := wals - 1; left >= 0; left-- {
		batch = append(batch, &zk.CreateRequest{Path: fmt.Sprint(queue, "/wal.", left), Acl: open})
		if left%500 == 0 {
			_, err := conn.Multi(batch...)
			peer.Need(t, err)
			batch = nil
		}
	}
}
