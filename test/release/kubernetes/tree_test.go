//go:build linux

package kubernetes

import (
	"bytes"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// znodes is how many znodes fill creates. Together they have 2 MiB that cannot be compressed.
const znodes = 128

func dataOf(n int) []byte {
	data := make([]byte, 16<<10)
	_, _ = rand.NewChaCha8([32]byte{byte(n)}).Read(data) // it never fails
	return data
}

// admitTests is a network policy that lets this process be a client.
const admitTests = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: tests}
spec:
  podSelector: {}
  ingress: [{from: [{ipBlock: {cidr: 10.0.0.1/32}}]}]
`

// connect returns a client of one member, which has caught up with the others. The caller closes it.
func (q *quorum) connect(member string) *zk.Conn {
	q.Helper()
	client := peer.Client(q.T, q.podField(member, ".status.podIP")+":2181", 30*time.Second)
	q.until("a session at "+member, func() bool {
		_, err := client.Sync("/")
		return err == nil
	})
	return client
}

// fill waits for the quorum, and writes the data that wantFilled expects.
func (q *quorum) fill() {
	q.Helper()
	q.create(admitTests)
	q.awaitReady()
	client := q.connect(members[0])
	defer client.Close()
	q.fillThrough(client)
}

func (q *quorum) fillThrough(client *zk.Conn) {
	q.Helper()
	_, err := client.Create("/kept", nil, 0, zk.WorldACL(zk.PermAll))
	peer.Need(q, err)
	for n := range znodes {
		_, err = client.Create("/kept/"+strconv.Itoa(n), dataOf(n), 0, zk.WorldACL(zk.PermAll))
		peer.Need(q, err)
	}
}

// wantFilled waits for the quorum, and checks that each of these members has exactly what fill wrote.
func (q *quorum) wantFilled(members ...string) {
	q.Helper()
	q.awaitReady()
	for _, member := range members {
		client := q.connect(member)
		names, _, err := client.Children("/kept")
		if len(names) != znodes {
			q.Fatalf("%s: got %d znodes, %v; want %d", member, len(names), err, znodes)
		}
		for n := range znodes {
			got, _, err := client.Get("/kept/" + strconv.Itoa(n))
			if !bytes.Equal(got, dataOf(n)) {
				q.Fatalf("%s: got %d other bytes in znode %d, %v; want those written", member, len(got), n, err)
			}
		}
		client.Close()
	}
}
