//go:build linux

package kubernetes

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// server is the manifest of an HBase pod, which uses this machine's Java and jars.
const server = `
apiVersion: v1
kind: Pod
metadata: {name: %[1]s, labels: {app.kubernetes.io/name: hbase}}
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: hbase
      image: localhost/pause:latest
      imagePullPolicy: Never
      command: %[2]s
      env:
        - {name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: ZOOKEEPER_HOSTS, valueFrom: {configMapKeyRef: {name: hquorum, key: ZOOKEEPER_HOSTS}}}
      volumeMounts:
        - {name: usr, mountPath: /usr, readOnly: true}
        - {name: usr, mountPath: /lib, subPath: lib, readOnly: true}
        - {name: usr, mountPath: /lib64, subPath: lib64, readOnly: true}
        - {name: etc, mountPath: /etc, readOnly: true}
        - {name: jars, mountPath: %[3]s, readOnly: true}
        - {name: data, mountPath: /hbase}
  volumes:
    - {name: usr, hostPath: {path: /usr}}
    - {name: etc, hostPath: {path: /etc}}
    - {name: jars, hostPath: {path: %[3]s}}
    - {name: data, hostPath: {path: %[4]s, type: DirectoryOrCreate}}
`

// settings let HBase run on one machine's local files. It keeps its default session timeout of 90 s.
var settings = []string{
	"hbase.cluster.distributed=true", "hbase.rootdir=file:///hbase/root", "hbase.tmp.dir=/hbase/tmp",
	"fs.file.impl=org.apache.hadoop.fs.RawLocalFileSystem", "hbase.unsafe.stream.capability.enforce=false", "hbase.wal.provider=filesystem",
	"hbase.master.info.port=-1", "hbase.regionserver.info.port=-1",
	"hbase.zookeeper.quorum=$(ZOOKEEPER_HOSTS)", "hbase.master.hostname=$(ADDRESS)", "hbase.regionserver.hostname=$(ADDRESS)",
}

// serve starts an HBase server in a pod.
func (q *quorum) serve(name, class, jars string) {
	q.Helper()
	command := (&peer.HBase{}).Java(384, class)
	command[slices.Index(command, "-cp")+1] = jars
	for _, setting := range settings {
		command = append(command, "-D"+setting)
	}
	words, err := json.Marshal(append(command, "start"))
	if err != nil {
		q.Fatal(err)
	}
	repository, _, _ := strings.Cut(jars, "/org/apache/")
	q.create(fmt.Sprintf(server, name, words, repository, filepath.Join(folder, "hbase")))
}

// live returns the region servers that the quorum knows.
func (q *quorum) live() (names []string) {
	table, err := kubectl("", "exec", members[0], "--namespace", q.namespace, "--", "hquorum", "rs")
	if err != nil {
		return nil // there is no HBase yet
	}
	for _, row := range strings.Split(table, "\n")[1:] { // after the heading
		names = append(names, strings.Fields(row)[0])
	}
	return names
}

// TestHBase checks that HBase's servers keep their sessions while the quorum's pods are replaced,
// and that the quorum detects a server's crash long before its session would time out.
func TestHBase(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	q := deploy(t, "", members...)
	q.ready()
	jars, err := peer.Classpath(t.Context(), "hbase-"+string(peer.HBase26), nil)
	if err != nil {
		t.Fatal(err)
	}
	q.serve("master", "org.apache.hadoop.hbase.master.HMaster", jars)
	for _, name := range []string{"rs-0", "rs-1"} {
		q.serve(name, "org.apache.hadoop.hbase.regionserver.HRegionServer", jars)
	}
	q.until("two region servers live", func() bool { return len(q.live()) == 2 })

	before := q.live()
	q.apply(latest, "")
	q.ready()
	if now := q.live(); !slices.Equal(now, before) {
		t.Errorf("there were %s, now there are %s", before, now)
	}

	address := q.of("rs-1", ".status.podIP")
	q.signal("rs-1", syscall.SIGKILL)
	crashed := time.Now()
	q.until("the crash is noticed", func() bool {
		return !slices.ContainsFunc(q.live(), func(name string) bool { return slices.Contains(before, name) && strings.HasPrefix(name, address+",") })
	})
	took := time.Since(crashed)
	t.Logf("the crash was noticed within %s", took)
	if took > 45*time.Second {
		t.Error("that may have been the session's timeout")
	}
}
