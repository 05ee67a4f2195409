//go:build linux

package kubernetes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// deployFive starts five members with data. They may share a node.
func deployFive(t *testing.T) *quorum {
	five := append([]string{"hquorum-3", "hquorum-4"}, members...)
	names := strings.Join(five, ".hquorum-peers,") + ".hquorum-peers"
	q := deploy(t, fmt.Sprintf(replicasPatch+membersPatch, 5, names)+"            affinity: null\n", five...)
	q.fill()
	q.wantQuorum("5 of 5")
	return q
}

// shrinkToThree follows the manual from five members.
func (q *quorum) shrinkToThree() {
	q.Helper()
	q.edit(former, "")
	q.paste(q.page("### Shrinking").Block())
	q.wantFilled(members...)
	q.wantQuorum("3 of 3")
}

// wantQuorum waits until `hquorum quorum` prints a text.
func (q *quorum) wantQuorum(text string) {
	q.Helper()
	q.until("`hquorum quorum` to say "+text, func() bool {
		out, _ := q.hquorum(members[0], "quorum") // it fails while a member is down
		return strings.Contains(strings.Join(strings.Fields(out), " "), text)
	})
}

// TestShrinkKeepsSessions goes from five members to three. A client must keep its session.
func TestShrinkKeepsSessions(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deployFive(t)
	q.startWriter()
	q.shrinkToThree()
	q.checkWrites()
}

// TestShrinkSkipped reduces the replicas without removing the members first, and follows the manual's steps to recover:
// with a majority from five to three, and without one from three to one. The quorum must then be able to grow again.
func TestShrinkSkipped(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deployFive(t)
	page := q.page("### Shrinking")
	page.SkipPast("first return to the former size")
	page.SkipPast("run this anyway")
	toOne := strings.NewReplacer("hquorum-4", "hquorum-2", "hquorum-3", "hquorum-1").Replace(page.Block())

	q.apply(former, "")
	q.awaitReady()
	q.wantQuorum("3 of 5")
	q.wantQuorum("hquorum member remove")
	q.shrinkToThree()

	q.apply(former, singleMember)
	q.kubectl("wait", "pod", members[1], members[2], "--for=delete", "--timeout=5m")
	q.kubectl("wait", "statefulset/hquorum", "--for=jsonpath={.status.availableReplicas}=0", "--timeout=5m")
	q.apply(former, "")
	// A return to an earlier revision counts as rolled out before the last pod has been replaced.
	q.kubectl("wait", "statefulset/hquorum", "--for=jsonpath={.status.updatedReplicas}=3", "--timeout=5m")
	q.awaitReady()
	q.edit(former, singleMember)
	q.paste(toOne)
	q.wantFilled(members[0])

	q.addVolumes(members[1:]...)
	q.apply(former, "")
	q.wantFilled(members...)
}
