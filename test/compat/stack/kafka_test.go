package stack

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestKafkaElectsANewController checks that two brokers keep their topics in the quorum and elect their controller
// there.
func TestKafkaElectsANewController(t *testing.T) {
	suite.In(t, suite.Stack)
	s := newScenario(t, "kafka")
	addresses := []string{peer.FreeAddress(t), peer.FreeAddress(t)}
	at := strings.Join(addresses, ",")
	brokers := map[int]*peer.Process{}
	start := func(id int) {
		brokers[id] = s.start(fmt.Sprintf("broker-%d", id), "kafka.Kafka", s.file(fmt.Sprintf("broker-%d.properties", id), fmt.Sprintf(`
broker.id=%d
listeners=PLAINTEXT://%s
log.dirs=%s
zookeeper.connect=%s/kafka
zookeeper.session.timeout.ms=%s
offsets.topic.replication.factor=2
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
`, id, addresses[id-1], filepath.Join(s.Dir, fmt.Sprintf("data-%d", id)), s.quorum.Addr(), longTimeout)))
	}
	start(1)
	start(2)
	s.await("two brokers live", s.children("/kafka/brokers/ids", "1", "2"))
	s.trackSessions("/kafka/brokers/ids/1", "/kafka/brokers/ids/2")

	messages := 0
	use := func(what string) {
		t.Helper()
		messages += 100
		s.run("produce", "org.apache.kafka.tools.ProducerPerformance", "--topic", "orders", "--num-records", "100", "--record-size", "10",
			"--throughput", "-1", "--producer-props", "bootstrap.servers="+at, "acks=all")
		out := s.run("consume", "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", at, "--topic", "orders", "--from-beginning",
			"--max-messages", fmt.Sprint(messages), "--timeout-ms", "60000")
		if want := fmt.Sprintf("Processed a total of %d messages", messages); !strings.Contains(out, want) {
			t.Fatalf("%s: not %q: %s", what, want, out)
		}
	}
	controller := func() (id int) {
		var c struct {
			Broker int `json:"brokerid"`
		}
		if json.Unmarshal([]byte(s.data("/kafka/controller")), &c) != nil {
			return 0
		}
		return c.Broker
	}
	s.run("topic", "org.apache.kafka.tools.TopicCommand", "--bootstrap-server", at, "--create", "--topic", "orders", "--partitions", "2", "--replication-factor", "2")
	use("at first")
	first := controller()

	s.restart()
	use("after a restart of the quorum")
	if now := controller(); now != first {
		t.Errorf("after a restart of the quorum %d is the controller, not %d", now, first)
	}

	s.crash(brokers[first], fmt.Sprint("/kafka/brokers/ids/", first))
	s.await("the other broker is the controller", func() string {
		if now := controller(); now != 3-first {
			return fmt.Sprintf("it is %d", now)
		}
		return ""
	})
	s.awaitListed("Kafka", fmt.Sprint(3-first), 1)
	use("after the controller's death")
	start(first)
	s.await("it is back", s.children("/kafka/brokers/ids", "1", "2"))
}
