//go:build linux

package kubernetes

import (
	"fmt"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// replicasPatch is what a user adds to the kustomization to run more or fewer than three members.
const replicasPatch = `
replicas:
  - {name: hquorum, count: %d}
`

// membersPatch is what a user also adds to name these members.
const membersPatch = `
patches:
  - patch: |-
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: hquorum}
      spec:
        template:
          spec:
            containers:
              - name: hquorum
                env:
                  - {name: HQUORUM_MEMBERS, value: "%s"}
`

// singleMember is what a user adds to run a single member.
var singleMember = fmt.Sprintf(replicasPatch+membersPatch, 1, "hquorum-0.hquorum-peers")

// TestGrowKeepsSessions grows one member into three, and then into four. Its client must keep its session.
func TestGrowKeepsSessions(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, singleMember, members...)
	q.awaitReady()
	q.startWriter()
	q.addVolumes("hquorum-3")
	const four = "hquorum-0.hquorum-peers,hquorum-1.hquorum-peers,hquorum-2.hquorum-peers,hquorum-3.hquorum-peers"
	for _, patches := range []string{
		"", fmt.Sprintf(membersPatch, four), fmt.Sprintf(replicasPatch+membersPatch, 4, four),
	} {
		q.apply(former, patches)
		q.awaitReady()
		q.checkWrites()
	}
}
