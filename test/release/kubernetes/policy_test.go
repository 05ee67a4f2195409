//go:build linux

package kubernetes

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestPolicy checks that a pod can reach the quorum only once it has the client label.
func TestPolicy(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	q.ready()
	q.create(strings.Replace(writer, "hquorum-client", "stranger", 1))
	q.kubectl("wait", "pod/writer", "--for=condition=Ready", "--timeout=5m")
	time.Sleep(10 * time.Second) // a write would take a second
	if said := q.kubectl("logs", "writer"); said != "" {
		t.Errorf("a stranger says %s", said)
	}
	q.kubectl("label", "pod", "writer", "hquorum-client=true")
	q.until("the client writes", func() bool { return q.kubectl("logs", "writer") != "" })
}
