//go:build linux

package kubernetes

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// quorum is one deployment of the manifests, in its own namespace.
type quorum struct {
	*testing.T
	namespace string
	disks     map[string]*peer.SmallDisk // of its members
}

// volume is the manifest of a volume for a member's claim, which every node can reach.
const volume = `
apiVersion: v1
kind: PersistentVolume
metadata: {name: %[1]s-%[2]s}
spec:
  capacity: {storage: 20Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: %[1]s, name: data-%[2]s}
  local: {path: %[3]s}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
`

// kustomization is the user's own kustomization.yaml, as in docs/install.md.
const kustomization = `
namespace: %s
resources:
  - %s
images:
  - {name: hquorum, newName: localhost/hquorum, newTag: %s}
`

// writer is the manifest of a client's pod. The client finds the quorum as HBase does.
const writer = `
apiVersion: v1
kind: Pod
metadata: {name: writer, labels: {hquorum-client: "true"}}
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 0
  containers:
    - name: writer
      image: localhost/writer:latest
      imagePullPolicy: Never
      env: [{name: ZOOKEEPER_HOSTS, valueFrom: {configMapKeyRef: {name: hquorum, key: ZOOKEEPER_HOSTS}}}]
`

// deploy applies the manifests with patches, and gives a volume to each member named in with. It does not wait.
func deploy(t *testing.T, patches string, with ...string) *quorum {
	t.Helper()
	if lacking != nil {
		suite.Lacks(t, lacking)
	}
	q := &quorum{t, strings.ToLower(strings.TrimPrefix(t.Name(), "Test")), map[string]*peer.SmallDisk{}}
	q.kubectl("create", "namespace", q.namespace)
	peer.EndWith(t, func() error {
		if t.Failed() {
			q.Logf("%s", q.tell())
		}
		_, err := kubectl("", "delete", "namespace", q.namespace, "--wait=false")
		return err
	})
	q.kubectl("create", "secret", "generic", "hquorum", "--from-literal=secret="+rand.Text()+rand.Text())
	for _, member := range with {
		q.provide(member)
	}
	q.apply(former, patches)
	return q
}

// members are the pods of a quorum.
var members = []string{"hquorum-0", "hquorum-1", "hquorum-2"}

// provide gives a member its volume, a small in-memory file system.
func (q *quorum) provide(member string) {
	q.Helper()
	dir := q.volume(member)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		q.Fatal(err)
	}
	disk, err := peer.NewSmallDisk(dir, 400)
	if err != nil {
		q.Fatal(err)
	}
	q.disks[member] = disk
	q.create(fmt.Sprintf(volume, q.namespace, member, dir))
}

func (q *quorum) volume(member string) string {
	return filepath.Join(folder, "volumes", q.namespace, member)
}

// apply deploys a version as the guide describes.
func (q *quorum) apply(version, patches string) {
	q.Helper()
	own := filepath.Join(folder, "users", q.namespace)
	base, err := filepath.Abs("../../../deploy/kubernetes")
	if err != nil {
		q.Fatal(err)
	}
	if base, err = filepath.Rel(own, base); err != nil {
		q.Fatal(err)
	}
	if err := os.MkdirAll(own, 0o755); err != nil {
		q.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(own, "kustomization.yaml"), fmt.Appendf(nil, kustomization+patches, q.namespace, base, version), 0o600); err != nil {
		q.Fatal(err)
	}
	q.kubectl("apply", "--kustomize", own)
}

// ready waits until all expected members are ready and run the version that was applied last.
func (q *quorum) ready() {
	q.Helper()
	q.kubectl("rollout", "status", "statefulset/hquorum", "--timeout=5m")
}

// create creates what a manifest describes.
func (q *quorum) create(manifest string) {
	q.Helper()
	if _, err := kubectl(manifest, "create", "--namespace", q.namespace, "--filename=-"); err != nil {
		q.Fatal(err)
	}
}

// kubectl runs a command in the quorum's namespace and returns what it printed.
func (q *quorum) kubectl(args ...string) string {
	q.Helper()
	out, err := kubectl("", append([]string{"--namespace", q.namespace}, args...)...)
	if err != nil {
		q.Fatal(err)
	}
	return out
}

// of returns a field of a pod.
func (q *quorum) of(pod, field string) string {
	q.Helper()
	return q.kubectl("get", "pod", pod, "--output=jsonpath={"+field+"}")
}

func kubectl(input string, args ...string) (string, error) {
	command := exec.Command(filepath.Join(folder, "bin", "kubectl"), append([]string{"--kubeconfig", filepath.Join(folder, "kubeconfig")}, args...)...)
	command.Stdin = strings.NewReader(input)
	var said strings.Builder
	command.Stderr = &said
	out, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("kubectl %s: %w: %s", strings.Join(args, " "), err, said.String())
	}
	return strings.TrimSpace(string(out)), nil
}

// tell returns the pods, events and logs that help to explain a failure.
func (q *quorum) tell() string {
	var all strings.Builder
	for _, args := range [][]string{
		{"get", "pods", "--output=wide"}, {"get", "events", "--sort-by=.lastTimestamp"},
		{"logs", "--selector=app.kubernetes.io/name=hquorum", "--prefix", "--tail=20"}, {"logs", "writer", "--tail=5"},
	} {
		out, err := kubectl("", append([]string{"--namespace", q.namespace}, args...)...)
		fmt.Fprintf(&all, "%s\n%v\n", out, err)
	}
	return all.String()
}

// until waits up to five minutes for ask to return true.
func (q *quorum) until(what string, ask func() bool) {
	q.Helper()
	poll.Until(q.T, 5*time.Minute, what, ask)
}

// write starts a client that writes all the time, and waits for its first writes.
func (q *quorum) write() {
	q.Helper()
	q.create(writer)
	q.kubectl("wait", "pod/writer", "--for=condition=Ready", "--timeout=5m")
	q.until("the client writes", func() bool { return q.kubectl("logs", "writer") != "" })
}

var written = regexp.MustCompile(`^(\d+) writes, (\S+)$`)

// writes checks that the client still writes, in its original session. It returns its longest wait so far.
func (q *quorum) writes() (longest time.Duration) {
	q.Helper()
	before := written.FindStringSubmatch(q.kubectl("logs", "writer", "--tail=1"))
	q.until("the client writes on", func() bool {
		now := written.FindStringSubmatch(q.kubectl("logs", "writer", "--tail=1"))
		if before == nil || now == nil {
			q.Fatalf("the client says: %s", q.kubectl("logs", "writer", "--tail=5"))
		}
		if now[1] == before[1] {
			return false
		}
		var err error
		longest, err = time.ParseDuration(now[2])
		return err == nil
	})
	q.Logf("the client has waited for %v at most", longest)
	return longest
}
