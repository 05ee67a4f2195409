package move

import (
	"errors"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// incident returns the output of `hquorum incident` as one line. The server must be serving clients.
func incident(t *testing.T, m *peer.Hquorum) string {
	t.Helper()
	client := peer.Client(t, m.Addr(), timeout*time.Millisecond)
	defer client.Close()
	for _, path := range []string{"/told", "/told/hbaseid"} { // an incident is about a cluster
		_, err := client.Create(path, nil, 0, zk.WorldACL(zk.PermAll))
		if err != nil && !errors.Is(err, zk.ErrNodeExists) {
			t.Fatal(err)
		}
	}
	var out []byte
	poll.Until(t, time.Minute, "hquorum incident to know the cluster", func() bool {
		var err error
		out, err = exec.CommandContext(t.Context(), m.Binary(), "incident", "--all", "--zk", m.Addr(),
			"--cluster", "/told").Output()
		return err == nil
	})
	return strings.Join(strings.Fields(string(out)), " ")
}

var movedPattern = regexp.MustCompile(`The quorum moved from ZooKeeper to hquorum, and clients waited (.+?) for it`)

// expectMoveInIncident checks that hquorum incident reports the move, and no outage. The move was ordered at began.
func expectMoveInIncident(t *testing.T, m *peer.Hquorum, began time.Time) {
	t.Helper()
	limit, got := time.Since(began), incident(t, m)
	found := movedPattern.FindStringSubmatch(got)
	if found == nil || strings.Contains(got, "no client was served") {
		t.Fatalf("incident = %s; want the move, and no outage", got)
	}
	if waited, err := time.ParseDuration(strings.ReplaceAll(found[1], " ", "")); err != nil || waited > limit {
		t.Errorf("clients waited %s, %v; want at most %v", found[1], err, limit)
	}
}
