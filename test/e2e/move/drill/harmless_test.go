package drill

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestHarmlessEventsHaveAWayOut causes ordinary events that hquorum could mistake for dangers, and follows the printed
// advice.
func TestHarmlessEventsHaveAWayOut(t *testing.T) {
	suite.In(t, suite.MoveDrill)
	t.Run("members", func(t *testing.T) {
		t.Parallel()
		d := newDrill(newSite(t, peer.Current(t), peer.LeanZooKeeper(t, "")), suite.Seed(), "--secret-file secret")
		d.runHarmlessEvents(d.otherEnsembleAfterMove)
	})
	t.Run("own etcd", func(t *testing.T) {
		t.Parallel()
		d := onOwnEtcd(t)
		d.runHarmlessEvents(d.otherEnsembleAfterLeave)
	})
}

func (d *drill) runHarmlessEvents(otherEnsemble func()) {
	d.moveIn(fault{})
	d.must("sed -i /^join/d hquorum.yaml", d.hosts...)
	d.must("hquorum snapshot save --config hquorum.yaml early.snap", d.here)
	d.must(d.leave()+" && hquorum stay", d.here) // zxids jump
	d.check()
	d.must("mkdir -p kafka/version-2 && cp zk/myid kafka && "+
		"sed -i 's,/zk$,/kafka,; s/=2181/=2182/; /^dataLogDir/d' zoo.cfg", d.hosts...)
	otherEnsemble()
	d.check()
	for _, host := range d.hosts {
		d.until(host, "hquorum status", "no move", func(c screen) bool {
			return c.succeeded() && !c.contains("runs again")
		})
	}
	d.stop(zookeeper, d.hosts...)
	d.must("hquorum snapshot save --config hquorum.yaml late.snap", d.here)
	d.restore("late")
	d.restore("early") // zxids fall
}

// otherEnsembleAfterMove starts another ensemble on the old election ports.
func (d *drill) otherEnsembleAfterMove() {
	d.start(zookeeper, d.hosts...)
	d.status("leave it alone")
	refusal := d.run(d.here, "hquorum stay")
	d.expectCount(refusal, 1, "cannot stay now")
	d.expectCount(d.run(d.here, d.lastMatch(refusal, "`(hquorum stay[^`]*)`")), 1, "no longer looks for it")
}

// otherEnsembleAfterLeave starts another ensemble after `hquorum leave`, when hquorum cannot rule out that it is the
// ZooKeeper with the latest writes.
func (d *drill) otherEnsembleAfterLeave() {
	d.must(d.leave(), d.here)
	d.start(zookeeper, d.hosts...)
	d.status("stop it while you run")
	refusal := d.run(d.here, "hquorum stay --for-good")
	d.expectCount(refusal, 1, "cannot stay now")
	d.stop(zookeeper, d.hosts...)
	d.must(d.lastMatch(refusal, "`(hquorum stay[^`]*)`"), d.here)
	d.start(zookeeper, d.hosts...)
}

// restore restores a snapshot into empty storage. Each server must then report a running client's session as expired.
func (d *drill) restore(name string) {
	seen := d.check()
	client, err := connect(d.here, seen)
	peer.Need(d, err)
	defer client.Close()
	d.stop(hquorum, d.hosts...)
	d.acked.Clear()
	d.must("mv hquorum-data before-"+name, d.hosts...)
	if d.external {
		d.must("sed -i /^prefix/d hquorum.yaml && echo prefix: /"+name+"/ >> hquorum.yaml", d.hosts...)
	}
	d.must("hquorum snapshot restore --config hquorum.yaml "+name+".snap", d.here)
	d.start(hquorum, d.hosts...)
	d.check()
	for _, host := range d.hosts {
		poll.Until(d, limit, host+" to say that the session has expired", func() bool {
			_, err := former.Connect(host+":2181", client.Session, seen)
			return strings.Contains(fmt.Sprint(err), "has expired")
		})
	}
}
