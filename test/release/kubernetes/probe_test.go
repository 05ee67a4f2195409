//go:build linux

package kubernetes

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestProbesRestartOnlyHungMembers checks that a member without a majority is not ready but is not restarted, and that
// a member that hangs is restarted.
func TestProbesRestartOnlyHungMembers(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	q.awaitReady()
	restarts := func(member string) string { return q.podField(member, ".status.containerStatuses[0].restartCount") }

	q.kubectl("scale", "statefulset/hquorum", "--replicas=1")
	q.kubectl("wait", "pod/"+members[0], "--for=condition=Ready=false", "--timeout=5m")
	serving := func() string {
		return q.kubectl("get", "endpointslices", "--selector=kubernetes.io/service-name=hquorum", "--output=jsonpath={.items[*].endpoints[?(@.conditions.ready==true)].addresses}")
	}
	q.until("the service has no address", func() bool { return serving() == "" })
	time.Sleep(70 * time.Second) // as long as the liveness probe may fail
	if n := restarts(members[0]); n != "0" {
		t.Errorf("restarted %s times for want of a majority", n)
	}
	q.kubectl("scale", "statefulset/hquorum", "--replicas=3")
	q.awaitReady()
	if among := strings.Count(serving(), "["); among != len(members) {
		t.Errorf("the service has %d addresses: %s", among, serving())
	}

	q.signal(members[1], syscall.SIGSTOP)
	q.until("the member that hangs is started again", func() bool { return restarts(members[1]) == "1" })
	q.awaitReady()
}
