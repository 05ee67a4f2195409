//go:build linux

package kubernetes

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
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
	home      string          // the user's folder, with kustomization.yaml and a copy of the manifests
	base      string          // the folder of deploy/ that kustomization.yaml names
	disks     map[string]disk // each member's latest volume
}

type disk struct {
	*peer.SmallDisk
	dir string
}

// volume is the manifest of a volume for a member's claim, which every node can reach.
const volume = `
apiVersion: v1
kind: PersistentVolume
metadata: {generateName: %[1]s-%[2]s-}
spec:
  persistentVolumeReclaimPolicy: Delete
  capacity: {storage: 20Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: %[1]s, name: data-%[2]s}
  local: {path: %[3]s}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
`

// kustomization is the user's own kustomization.yaml, as in docs/kubernetes.md.
const kustomization = `
namespace: %s
resources:
  - hquorum/deploy/%s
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
	q := prepare(t)
	q.addVolumes(with...)
	q.apply(former, patches)
	return q
}

// prepare creates a namespace, the Secret, and the user's folder. The namespace is named after the test, so it limits
// the length of a test's name, and ./cluster depends on the name of TestUpgrade.
func prepare(t *testing.T) *quorum {
	t.Helper()
	if os.Geteuid() != 0 {
		suite.Lacks(t, errors.New("a node needs root"))
	}
	namespace := strings.ToLower(strings.NewReplacer("Test", "", "/", "-").Replace(t.Name()))
	q := &quorum{T: t, namespace: namespace, home: t.TempDir(), base: "kubernetes", disks: map[string]disk{}}
	peer.Need(t, os.CopyFS(filepath.Join(q.home, "hquorum", "deploy"), os.DirFS(checkout+"/deploy")))
	q.kubectl("create", "namespace", q.namespace)
	peer.EndWith(t, func() error {
		if t.Failed() {
			q.Logf("%s", q.diagnostics())
		}
		_, err := kubectl("", "delete", "namespace", q.namespace, "--wait=false")
		return err
	})
	q.kubectl("create", "secret", "generic", "hquorum", "--from-literal=secret="+rand.Text()+rand.Text())
	return q
}

// members are the pods of a quorum.
var members = []string{"hquorum-0", "hquorum-1", "hquorum-2"}

// addVolumes adds an empty volume, a small in-memory file system, for the next claim of each member.
func (q *quorum) addVolumes(members ...string) {
	q.Helper()
	for _, member := range members {
		dir, err := os.MkdirTemp(folder, "volume-")
		peer.Need(q, err)
		small, err := peer.NewSmallDisk(dir, 400)
		peer.Need(q, err)
		peer.EndWith(q, func() error { return syscall.Unmount(dir, syscall.MNT_DETACH) })
		q.disks[member] = disk{small, dir}
		q.create(fmt.Sprintf(volume, q.namespace, member, dir))
	}
}

// edit writes the user's kustomization.yaml.
func (q *quorum) edit(version, patches string) {
	q.Helper()
	text := fmt.Appendf(nil, kustomization+patches, q.namespace, q.base, version)
	peer.Need(q, os.WriteFile(filepath.Join(q.home, "kustomization.yaml"), text, 0o600))
}

// apply deploys a version as the guide describes.
func (q *quorum) apply(version, patches string) {
	q.Helper()
	q.edit(version, patches)
	q.kubectl("apply", "--kustomize", q.home)
}

// awaitReady waits until all expected members are ready and run the version that was applied last.
func (q *quorum) awaitReady() {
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

// hquorum runs a command in a member's pod.
func (q *quorum) hquorum(member string, args ...string) (string, error) {
	return kubectl("", append([]string{"--namespace", q.namespace, "exec", member, "--", "hquorum"}, args...)...)
}

// podField returns a field of a pod.
func (q *quorum) podField(pod, field string) string {
	q.Helper()
	return q.kubectl("get", "pod", pod, "--output=jsonpath={"+field+"}")
}

func kubectl(input string, args ...string) (string, error) {
	command := exec.Command("kubectl", args...)
	command.Stdin = strings.NewReader(input)
	var stderr strings.Builder
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		return string(out), fmt.Errorf("kubectl %s: %w: %s", strings.Join(args, " "), err, stderr.String())
	}
	return strings.TrimSpace(string(out)), nil
}

// diagnostics returns the pods, events and logs that help to explain a failure.
func (q *quorum) diagnostics() string {
	var all strings.Builder
	for _, args := range [][]string{
		{"get", "pods", "--output=wide"}, {"get", "events", "--sort-by=.lastTimestamp"},
		{"logs", "--selector=app.kubernetes.io/name=hquorum", "--prefix", "--tail=20"}, {"logs", "writer", "--tail=5"},
		{"logs", "--selector=app.kubernetes.io/name=hbase", "--prefix", "--tail=20"},
	} {
		out, err := kubectl("", append([]string{"--namespace", q.namespace}, args...)...)
		fmt.Fprintf(&all, "%s\n%v\n", out, err)
	}
	return all.String()
}

// until waits up to five minutes for condition to return true.
func (q *quorum) until(what string, condition func() bool) {
	q.Helper()
	poll.Until(q.T, 5*time.Minute, what, func() bool {
		if condition() {
			return true
		}
		time.Sleep(time.Second) // each check starts kubectl, which takes CPU from the cluster
		return false
	})
}

// startWriter starts a client that writes all the time, and waits for its first writes.
func (q *quorum) startWriter() {
	q.Helper()
	q.create(writer)
	q.kubectl("wait", "pod/writer", "--for=condition=Ready", "--timeout=5m")
	q.until("the client writes", func() bool { return q.kubectl("logs", "writer") != "" })
}

var written = regexp.MustCompile(`^(\d+) writes, (\S+)$`)

// checkWrites checks that the client still writes, in its original session. It returns its longest wait so far.
func (q *quorum) checkWrites() (longest time.Duration) {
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
