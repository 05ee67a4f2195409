//go:build linux

package kubernetes

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestUpSpreadsMembersOverNodes checks that three members start on different nodes, and that a client finds them
// through the ConfigMap.
func TestUpSpreadsMembersOverNodes(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	q.awaitReady()
	homes := map[string]bool{}
	for _, member := range members {
		homes[q.podField(member, ".spec.nodeName")] = true
	}
	if len(homes) != len(members) {
		t.Errorf("the members are on %v", homes)
	}
	q.startWriter()
	q.checkWrites()
}

// TestKilledPodsRejoin deletes each member's pod without a grace period. The member must come back with its
// data and a new address, which all others find.
func TestKilledPodsRejoin(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	q.awaitReady()
	q.startWriter()
	for _, member := range members {
		before := q.podField(member, ".status.podIP")
		q.kubectl("delete", "pod", member, "--now")
		q.awaitReady()
		if now := q.podField(member, ".status.podIP"); now == before {
			t.Errorf("%s still has %s", member, now)
		}
		q.checkWrites()
	}
}

// TestUpgrade rolls out another version, pod by pod, while DNS caches the pods' old addresses for 30 s (see
// ./cluster). Writes must go on, so the update may not take a member before the others have found the previous one.
func TestUpgrade(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	q := deploy(t, "", members...)
	q.awaitReady()
	q.startWriter()
	q.apply(latest, "")
	q.awaitReady()
	for _, member := range members {
		if image := q.podField(member, ".spec.containers[0].image"); !strings.HasSuffix(image, latest) {
			t.Errorf("%s runs %s", member, image)
		}
	}
	got, want := q.checkWrites(), 7*time.Second
	if got > want {
		t.Errorf("the longest wait for a write: got %v; want at most %v", got, want)
	}
}

// TestOtherNamespace gives the addresses of the ConfigMap to a client in another namespace.
func TestOtherNamespace(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	q.awaitReady()
	hosts := q.kubectl("get", "configmap", "hquorum", "--output=jsonpath={.data.ZOOKEEPER_HOSTS}")
	other := &quorum{T: t, namespace: q.namespace + "-client"}
	other.kubectl("create", "namespace", other.namespace)
	defer other.kubectl("delete", "namespace", other.namespace, "--wait=false")
	other.kubectl("create", "configmap", "hquorum", "--from-literal=ZOOKEEPER_HOSTS="+hosts)
	other.kubectl("wait", "serviceaccount/default", "--for=create", "--timeout=1m")
	other.startWriter()
	other.checkWrites()
}

// TestDrainRespectsTheBudget drains nodes one after another. The disruption budget must block the next drain while a
// member is down.
func TestDrainRespectsTheBudget(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	q := deploy(t, "", members...)
	q.awaitReady()
	q.startWriter()
	drain := func(node string) error {
		_, err := kubectl("", "drain", node, "--ignore-daemonsets", "--pod-selector=app.kubernetes.io/name=hquorum", "--timeout=20s")
		return err
	}
	var home []string
	for _, member := range members {
		home = append(home, q.podField(member, ".spec.nodeName"))
	}
	t.Cleanup(func() { q.kubectl("uncordon", "--selector=kubernetes.io/os=linux") })

	// The fourth node takes the first member.
	if err := drain(home[0]); err != nil {
		t.Fatal(err)
	}
	q.awaitReady()
	if now := q.podField(members[0], ".spec.nodeName"); now == home[0] {
		t.Errorf("%s is still on %s", members[0], now)
	}
	q.checkWrites()

	// No node is left for the second member.
	if err := drain(home[1]); err != nil {
		t.Fatal(err)
	}
	if err := drain(home[2]); err == nil || !strings.Contains(err.Error(), "disruption budget") {
		t.Errorf("two members may be away at the same time: %v", err)
	}
	q.checkWrites()
}

// crash crashes a node that runs a member but not the client, and returns the member and the node's number.
func (q *quorum) crash() (member string, number int) {
	q.Helper()
	member = members[0]
	if q.podField(member, ".spec.nodeName") == q.podField("writer", ".spec.nodeName") {
		member = members[1]
	}
	number, err := strconv.Atoi(strings.TrimPrefix(q.podField(member, ".spec.nodeName"), "node-"))
	if err != nil {
		q.Fatal(err)
	}
	if err := crashNode(number); err != nil {
		q.Fatal(err)
	}
	q.kubectl("wait", "pod/"+member, "--for=condition=Ready=false", "--timeout=5m")
	q.checkWrites()
	return member, number
}

// TestNodeCrash cuts a node's power. Its member must come back when the node does.
func TestNodeCrash(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	q := deploy(t, "", members...)
	q.awaitReady()
	q.startWriter()
	_, number := q.crash()
	if err := errors.Join(startNode(number), awaitNode(number)); err != nil {
		t.Fatal(err)
	}
	q.awaitReady()
	q.checkWrites()
}

// TestNodeGone deletes a crashed node. Another node must take its member.
func TestNodeGone(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	q := deploy(t, "", members...)
	q.awaitReady()
	q.startWriter()
	member, number := q.crash()
	q.kubectl("delete", "node", "node-"+strconv.Itoa(number))
	t.Cleanup(func() {
		if err := errors.Join(startNode(number), awaitNode(number)); err != nil {
			t.Error(err)
		}
	})
	q.until("another node has its member", func() bool {
		home, err := kubectl("", "get", "pod", member, "--namespace", q.namespace, "--output=jsonpath={.spec.nodeName}")
		return err == nil && home != "" && home != "node-"+strconv.Itoa(number)
	})
	q.awaitReady()
	q.checkWrites()
}
