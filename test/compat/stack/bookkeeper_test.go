package stack

import (
	_ "embed"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed Ledgers.java
var ledgers []byte

// TestBookKeeperRecoversLedgers checks that clients find bookies and ledgers in the quorum, and recover the ledgers of
// dead clients.
func TestBookKeeperRecoversLedgers(t *testing.T) {
	suite.In(t, suite.Stack)
	s := newScenario(t, "bookkeeper")
	s.compile("Ledgers.java", ledgers)
	uri := "zk+hierarchical://" + s.quorum.Addr() + "/ledgers"
	var bookies []*peer.Process
	var znodes []string
	for i := range 3 {
		port := s.port()
		znodes = append(znodes, "/ledgers/available/127.0.0.1:"+port)
		conf := s.file(fmt.Sprintf("bookie-%d.conf", i), fmt.Sprintf(`
bookiePort=%s
advertisedAddress=127.0.0.1
listeningInterface=lo
allowLoopback=true
metadataServiceUri=%s
zkTimeout=%s
journalDirectory=%s/journal-%d
ledgerDirectories=%[4]s/ledgers-%[5]d
httpServerEnabled=false
journalPreAllocSizeMB=4
minUsableSizeForIndexFileCreation=1000000
`, port, uri, longTimeout, s.Dir, i))
		if i == 0 {
			s.run("format", "org.apache.bookkeeper.bookie.BookieShell", "-conf", conf, "metaformat", "-nonInteractive", "-force")
		}
		bookies = append(bookies, s.start(fmt.Sprintf("bookie-%d", i), "org.apache.bookkeeper.server.Main", "--conf", conf))
	}
	alive := func(want int) func() string {
		return func() string {
			names, _, err := s.client.Children("/ledgers/available")
			if names = without(names, "readonly"); err != nil || len(names) != want {
				return fmt.Sprintf("%v, %v", names, err)
			}
			return ""
		}
	}
	s.await("three bookies live", alive(3))
	s.trackSessions(znodes...)
	last := "-1"
	write := func(what string) {
		t.Helper()
		out := s.run("ledger-after-"+last, "Ledgers", uri, last)
		if last != "-1" && !strings.Contains(out, "recovered 100") {
			t.Errorf("%s: ledger %s was not recovered: %s", what, last, out)
		}
		found := regexp.MustCompile(`ledger (\d+)`).FindStringSubmatch(out)
		if found == nil {
			t.Fatalf("%s: no ledger was written: %s", what, out)
		}
		last = found[1]
	}
	write("at first")
	s.restart()
	write("after a restart of the quorum")
	s.crash(bookies[2], znodes[2])
	s.await("two bookies live", alive(2))
	s.awaitListed("BookKeeper", "", 2)
	write("after a bookie's death")
}
