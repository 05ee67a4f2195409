package hbase

import (
	"context"
	"slices"
	"time"
)

// restartLoop makes each region server abort at its first write, under a supervisor. HBase 2.2.3 can hang in this
// loop, on ZooKeeper too: its master aborts, and the next one keeps waiting for hbase:meta on a dead server.
func restartLoop(s *set) (cure func()) {
	stopKeeper, stopVictim := s.tell(s.keeper, "abort"), s.tell(s.victim, "abort")
	before := len(s.cluster.Servers)
	stalled := before
	s.must(s.await(5*spare, "nine restarts in a row", func(context.Context) (bool, error) {
		time.Sleep(time.Second)
		if verdicts, _ := s.verdicts(); len(s.cluster.Servers) > before && verdicts[0].healthy() {
			s.t.Errorf("got %q between two deaths, want another verdict", verdicts[0])
		}
		// A master aborts after two minutes without hbase:meta. No server has died meanwhile, which ends R12.
		if !s.master.Alive() {
			stalled = len(s.cluster.Servers)
		}
		s.supervise(&s.master, &s.keeper, &s.victim)
		return len(s.cluster.Servers) >= stalled+9, nil
	}))
	return func() {
		stopKeeper()
		stopVictim()
		s.awaitAborts()
	}
}

// loopVictim makes only the victim abort at its first write. The keeper serves all regions between the deaths.
func loopVictim(s *set) (cure func()) {
	stop := s.tell(s.victim, "abort")
	milder := func(v verdict) bool { return v.State != "critical" }
	for deaths := range 9 {
		s.revive()
		s.must(s.await(spare, "the victim to abort", func(ctx context.Context) (bool, error) {
			time.Sleep(time.Second)
			verdicts, _ := s.verdicts()
			// R12 needs three short lives. The victim's first life began before this outage, and may have been long.
			if deaths > 3 && slices.ContainsFunc(verdicts, milder) {
				s.t.Errorf("got %q after %d deaths, want CRITICAL", verdicts, deaths)
			}
			return !s.victim.Alive(), s.returnTarget(ctx)
		}))
	}
	return func() {
		stop()
		s.revive()
	}
}

// returnTarget starts to move the target to the victim's current process, as the balancer would.
func (s *set) returnTarget(ctx context.Context) error {
	status, err := s.client.Status(ctx)
	for _, name := range status.RegionServers {
		if name != s.keeperName {
			s.stage("begin-move", s.target.Encoded, name)
		}
	}
	return err
}
