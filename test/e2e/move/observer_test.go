package move

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkclient/observer"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestObserverMatchesEveryDigest joins an ensemble that is in use, and follows it across the death of its leader.
// Every digest that ZooKeeper sends must match the copy.
func TestObserverMatchesEveryDigest(t *testing.T) {
	suite.In(t, suite.Move)
	e := startEnsemble(t)
	servers := e.servers
	client := connect(t, servers[0].Addr(), former.Session{Timeout: timeout}, 0)
	createSampleZnodes(t, client, "/first")
	c := &observerCopy{Ensemble: e.Ensemble}

	churned := make(chan struct{})
	go func() {
		defer close(churned)
		for seed := range uint64(5) {
			churn(t, servers[1].Addr(), seed)
		}
	}()
	for range 3 {
		c.join(t)
		c.follow(t, 200)
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
	<-churned
	if c.compared < 100 {
		t.Errorf("only %d digests were compared", c.compared)
	}
	if c.trees != 1 {
		t.Errorf("it came back with what it had, and got %d trees", c.trees)
	}
	for i, s := range e.Voters().Servers {
		if s == e.Leader() {
			if err := servers[i].Kill(); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.join(t)
	for _, z := range servers {
		if !z.Alive() {
			continue
		}
		for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
			if c, err := former.Connect(z.Addr(), former.Session{Timeout: timeout}, 0); err == nil {
				c.Close()
				break
			}
		}
		churn(t, z.Addr(), 9)
		want, last := readTree(t, z.Addr())
		for int64(c.tree.Zxid) < last {
			c.follow(t, 1)
		}
		for p, z := range want {
			n := c.tree.Node(znode.Path(p))
			if n == nil || string(n.Data) != string(z.Data) || int64(n.Mzxid) != z.Stat.Mzxid || len(n.ACL) != len(z.ACL) || int32(n.ACL[0].Perms) != z.ACL[0].Perms {
				t.Errorf("%s is %+v, want %+v", p, n, z)
			}
		}
		return
	}
}

// observerCopy is a tree that follows the ensemble's.
type observerCopy struct {
	*observer.Observer
	*ensemble.Ensemble
	tree     *datatree.Tree
	trees    int
	compared int
	received chan received
}

// received is one result of Observer.Next.
type received struct {
	txn *datatree.Txn
	err error
}

// receive reads from the leader until the connection ends. Only Next answers pings, and the leader drops
// an observer that is silent for syncLimit, so reading must go on while the test does other work.
func receive(o *observer.Observer, to chan<- received) {
	for {
		txn, err := o.Next()
		to <- received{txn, err}
		if err != nil {
			return
		}
	}
}

func (c *observerCopy) join(t *testing.T) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		last := znode.Zxid(0)
		if c.tree != nil {
			last = c.tree.Zxid
		}
		conn, err := c.Dial(t.Context())
		if err == nil {
			var whole *datatree.Tree
			if c.Observer, whole, err = observer.Join(conn, last); whole != nil {
				c.tree = whole
				c.trees++
			}
		}
		if err == nil {
			c.received = make(chan received, 1<<16) // more than the test writes
			go receive(c.Observer, c.received)
			return
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

// follow applies the given number of transactions.
func (c *observerCopy) follow(t *testing.T, transactions int) {
	t.Helper()
	for range transactions {
		next := <-c.received
		if next.err != nil {
			t.Fatal(next.err)
		}
		txn := next.txn
		c.tree.Apply(txn)
		if !txn.Digested { // a failed transaction
			continue
		}
		if c.compared++; txn.Digest != c.tree.Digest() {
			t.Fatalf("after %+v the digest is %x", txn, c.tree.Digest())
		}
	}
}
