//go:build linux

package kubernetes

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// hbase names the class path of the servers.
const hbase = "hbase-" + string(peer.HBase26)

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
	command = slices.Insert(command, 0, "env", "--ignore-signal=TERM") // so that it outlasts its grace period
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

// liveRegionServers returns the region servers that the quorum knows.
func (q *quorum) liveRegionServers() (names []string) {
	table, err := q.hquorum(members[0], "rs")
	if err != nil {
		return nil // there is no HBase yet
	}
	for _, row := range strings.Split(table, "\n")[1:] { // after the heading
		names = append(names, strings.Fields(row)[0])
	}
	return names
}

// TestHBaseSurvivesARollout checks that HBase's servers keep their sessions while the quorum's pods are replaced,
// and that the quorum detects a server's crash long before its session would time out.
func TestHBaseSurvivesARollout(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	q := deploy(t, "", members...)
	q.awaitReady()
	jars, err := peer.Classpath(t.Context(), hbase, nil)
	if err != nil {
		t.Fatal(err)
	}
	q.serve("master", "org.apache.hadoop.hbase.master.HMaster", jars)
	for _, name := range []string{"rs-0", "rs-1"} {
		q.serve(name, "org.apache.hadoop.hbase.regionserver.HRegionServer", jars)
	}
	q.until("two region servers live", func() bool { return len(q.liveRegionServers()) == 2 })

	before := q.liveRegionServers()
	q.apply(latest, "")
	q.awaitReady()
	if now := q.liveRegionServers(); !slices.Equal(now, before) {
		t.Errorf("there were %s, now there are %s", before, now)
	}

	q.wantCrash("rs-1", func() { q.signal("rs-1", syscall.SIGKILL) })

	// A slow node removes the address late. This rule keeps the port from refusing connections until then.
	q.paste(fmt.Sprintf("ip netns exec %s iptables -I FORWARD -d %s -p tcp --syn --dport 16020 -j DROP",
		q.podField("rs-0", ".spec.nodeName"), q.podField("rs-0", ".status.podIP")))
	q.wantCrash("rs-0", func() { q.kubectl("delete", "pod", "rs-0", "--force") })
}

// wantCrash kills a region server, and checks that the quorum notices long before the session's timeout.
func (q *quorum) wantCrash(pod string, kill func()) {
	q.Helper()
	row := regexp.MustCompile(regexp.QuoteMeta(q.podField(pod, ".status.podIP")) + `[:,]16020.*`)
	kill()
	killed, got := time.Now(), ""
	q.until("the departure of "+pod, func() bool {
		table, _ := q.hquorum(members[0], "rs", "--dead") // an error has no row
		got = row.FindString(table)
		return got != ""
	})
	took := time.Since(killed)
	q.Logf("after %v: %s", took, got)
	if took > 45*time.Second || !strings.Contains(got, "crashed") {
		q.Errorf("got %q after %v; want a crash within half of the session's timeout", got, took)
	}
}
