package admin

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// Only a client's own member knows its watches, and any member must be able to list them.
func TestAnyMemberListsTheWatchersOfAll(t *testing.T) {
	suite.In(t, suite.Compat)
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true})
	var ids []string
	for _, m := range members {
		client := peer.Client(t, m.Addr(), time.Minute)
		_, _, _, err := client.ExistsW("/shared")
		peer.Need(t, err)
		_, _, _, err = client.ChildrenW("/")
		peer.Need(t, err)
		ids = append(ids, fmt.Sprintf("0x%x", uint64(client.SessionID())))
	}
	prints := func(args string, want ...string) {
		t.Helper()
		command := strings.Fields("watches --admin " + members[0].AdminAddr() + " " + args)
		peer.Prints(t, time.Minute, members[0].Binary(), command, want...)
	}
	prints("/shared", "/shared "+ids[0]+" data", "/shared "+ids[1]+" data", "/shared "+ids[2]+" data")
	prints("--session "+ids[2], "KIND / "+ids[2]+" children /shared "+ids[2]+" data")
	peer.Need(t, members[2].Kill())
	prints("/shared", "No answer from", ids[1])
}
