//go:build linux

package kubernetes

import (
	"fmt"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// count is what a user adds to the kustomization to run more or fewer than three members.
const count = `
replicas:
  - {name: hquorum, count: %d}
`

// list is what a user also adds to name these members.
const list = `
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

// one is what a user adds to run a single member.
var one = fmt.Sprintf(count+list, 1, "hquorum-0.hquorum-peers")

// TestGrow grows one member into three, and then into four. Its client must keep its session.
func TestGrow(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, one, members...)
	q.ready()
	q.write()
	q.provide("hquorum-3")
	const four = "hquorum-0.hquorum-peers,hquorum-1.hquorum-peers,hquorum-2.hquorum-peers,hquorum-3.hquorum-peers"
	for _, patches := range []string{"", fmt.Sprintf(list, four), fmt.Sprintf(count+list, 4, four)} {
		q.apply(former, patches)
		q.ready()
		q.writes()
	}
}
