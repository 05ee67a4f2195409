//go:build linux

package kubernetes

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestPolicyAdmitsOnlyClients checks that a pod can reach the quorum only once it has the client label.
func TestPolicyAdmitsOnlyClients(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	q.awaitReady()
	q.create(strings.Replace(writer, "hquorum-client", "stranger", 1))
	q.kubectl("wait", "pod/writer", "--for=condition=Ready", "--timeout=5m")
	time.Sleep(10 * time.Second) // a write would take a second
	if out := q.kubectl("logs", "writer"); out != "" {
		t.Errorf("a stranger says %s", out)
	}
	q.kubectl("label", "pod", "writer", "hquorum-client=true")
	q.until("the client writes", func() bool { return q.kubectl("logs", "writer") != "" })
}
