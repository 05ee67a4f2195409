package members

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestJobBesideHBase runs one job under a parent of its own, and one in HBase's election.
func TestJobBesideHBase(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true})
	asked := members[0]
	hbase := peer.Client(t, members[1].Addr(), 30*time.Second)
	create(t, hbase, 0, "/hbase", "/hbase/rs", "/hbase/splitWAL", "/hbase/hbaseid")
	master := payload.Encode("master:16000", payload.Master{Server: payload.ServerName{Host: "localhost", Port: 16000}})
	_, err := hbase.Create("/hbase/master", master, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
	check(t, err)

	session, err := quorum.Connect(t.Context(), quorum.Options{Servers: []string{members[2].Addr()}})
	check(t, err)
	defer session.Close()
	candidate := func(parent string) *election.Election {
		name := payload.ServerName{Host: "localhost", Port: 1, StartCode: 1}
		e, err := election.New(election.Options{Client: session, Server: name, Parent: parent})
		check(t, err)
		return e
	}
	own := candidate("/a-job")
	defer own.Close()
	_, err = own.Campaign(t.Context())
	check(t, err)
	awaitOutput(t, asked, "localhost:1 ", 0, "masters", "--cluster", "/a-job")
	awaitOutput(t, asked, "localhost:16000", 0, "masters")
	awaitOutput(t, asked, "localhost:16000", 0, "masters", "--at", time.Now().Format(time.RFC3339Nano))
	status, _ := runCommand(t, asked, "status")
	answer, err := http.Get("http://" + asked.AdminAddr() + "/metrics")
	check(t, err)
	defer answer.Body.Close()
	metrics, err := io.ReadAll(answer.Body)
	check(t, err)
	for _, got := range []string{status, string(metrics)} {
		if !strings.Contains(got, "/hbase") || strings.Contains(got, "/a-job") {
			t.Errorf("got %s; want /hbase in it, and not /a-job", got)
		}
	}

	careless := candidate("")
	defer careless.Close()
	if _, err := careless.Campaign(t.Context()); !errors.Is(err, election.ErrHBase) {
		t.Fatalf("Campaign() without a parent = %v; want %v", err, election.ErrHBase)
	}

	intruder, elected := candidate("/hbase"), make(chan error, 1)
	defer intruder.Close()
	go func() {
		_, err := intruder.Campaign(t.Context())
		elected <- err
	}()
	awaitOutput(t, asked, "WARNING M8 Backup master localhost:1 ", 0, "status")
	hbase.Close()
	check(t, <-elected)
	awaitOutput(t, asked, "CRITICAL M8 The active master localhost:1 ", 3, "doctor")
}
