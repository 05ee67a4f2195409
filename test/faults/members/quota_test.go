package members

import (
	"crypto/rand"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestRaisingAFullQuota follows "Restarting" of docs/operations.md: one member at a time, the leader last, and each
// time until no member is down.
func TestRaisingAFullQuota(t *testing.T) {
	suite.In(t, suite.Recovery)
	members := peer.Serve(t, 3, peer.HquorumOptions{
		Admin: true, Args: []string{"--etcd-quota", "32MiB", "--keep-history", "0"},
	})
	quorum := func(m *peer.Hquorum) string {
		out, _ := exec.CommandContext(t.Context(), m.Binary(), "quorum", "--admin", m.AdminAddr()).CombinedOutput()
		return strings.Join(strings.Fields(string(out)), " ") // findings set the exit code
	}
	c, data := peer.Client(t, members[0].Addr(), time.Minute), make([]byte, 500_000)
	var written []string
	poll.Until(t, 5*time.Minute, "a database that is full for good", func() bool {
		for done := false; !done && c.State() == zk.StateHasSession; {
			_, _ = rand.Read(data) // never fails
			path, err := c.Create("/n", data, zk.FlagSequence, zk.WorldACL(zk.PermAll))
			if done = err != nil; !done {
				written = append(written, path)
			}
		}
		return members[0].Said("none of it is history")
	})
	if got := quorum(members[0]); !strings.Contains(got, "but etcd is full") || strings.Contains(got, "survives") {
		t.Errorf("hquorum quorum prints %q; want it to say that etcd is full, and not what it survives", got)
	}

	leader, order, err := peer.Leader(t.Context(), members)
	peer.Need(t, err)
	order = append(order, leader)
	tooSmall := regexp.MustCompile(`The database of \S+ has [^.]*(\.\d)? MiB of its quota of 32 MiB`)
	for i, m := range order {
		peer.Need(t, m.Terminate(time.Minute))
		m.Drop("--etcd-quota")
		m.Replace(m.Binary(), "--etcd-quota", "256MiB")
		peer.Need(t, m.Launch())
		left := len(order) - 1 - i
		poll.UntilNil(t, time.Minute, "no member to be down, and the rest to be named", func() error {
			got := quorum(m)
			if !strings.Contains(got, "3 of 3 members") || len(tooSmall.FindAllString(got, -1)) != left {
				return fmt.Errorf("hquorum quorum prints %q; want 3 members, and %d with the old quota", got, left)
			}
			return nil
		})
		if m.Said("reached its quota of 256 MiB") { // its findings quote the others, whose quota is still the old one
			t.Errorf("%s claims to have reached the new quota:\n%s", m.Name, m.LogTail(30))
		}
	}

	for _, m := range order {
		peer.Prints(t, time.Minute, m.Binary(), []string{"quorum", "--admin", m.AdminAddr()}, "survives 1 failure")
		c := peer.Client(t, m.Addr(), time.Minute)
		poll.UntilNil(t, time.Minute, "a write", func() error {
			_, err := c.Set(written[0], data, -1)
			return err
		})
		names, _, err := c.Children("/")
		if err != nil || slices.ContainsFunc(written, func(p string) bool { return !slices.Contains(names, p[1:]) }) {
			t.Errorf("%s has %v, %v; want all of %v", m.Name, names, err, written)
		}
	}
}
