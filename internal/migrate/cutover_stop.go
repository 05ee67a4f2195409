package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
)

// This file waits while the operator stops the ZooKeepers. It probes their election ports and queries the leader until
// it can prove that the copy is complete, or that this can no longer be proved.

// errUnproven means that the ZooKeeper servers have stopped, and the copy may lack changes that they acknowledged.
var errUnproven = errors.New("the ZooKeepers may have acknowledged changes that the copy lacks")

// stopWatcher tracks the servers while the operator stops them, and during the takeover. Only the goroutine of
// cutover.Run writes its fields.
type stopWatcher struct {
	*cutover
	proof
	declared            declaredServers
	lastProbe           []ensemble.ProbeResult             // the result of the last probe
	lastKnownAt         map[ensemble.Server]time.Time      // when each server's state was last known
	reportedState       map[ensemble.Server]ensemble.State // the state last reported for each server
	report              func(Event)
	reportedLeader      ensemble.Server // the leader in the stop order that was last reported
	leaderStopRequested bool            // the operator has been asked to stop the leader, too
}

func (m *cutover) newStopWatcher(k declaredServers, report func(Event)) *stopWatcher {
	return &stopWatcher{
		cutover: m, declared: k, report: report, reportedLeader: m.Ensemble.Leader(),
		lastKnownAt: map[ensemble.Server]time.Time{}, reportedState: map[ensemble.Server]ensemble.State{},
	}
}

// beginProof has the leader confirm again that it has a majority. The confirmation from the checks may be too old by
// now, and the first server that the operator stops may end that majority. For the same reason, nothing that can block
// may run between beginProof and await.
func (s *stopWatcher) beginProof(ctx context.Context) error {
	if !s.Mirror.Status().Connected { // only the logs can complete the copy
		return nil
	}
	s.probe(ctx)
	problems := s.checkLeader(ctx)
	for _, e := range problems {
		s.report(e)
	}
	if len(problems) > 0 {
		return fmt.Errorf("%w: solve %s first", errChecksFailed, countProblems(len(problems)))
	}
	return nil
}

// await asks the operator to stop the servers. It waits until a majority has stopped and the copy has every change that
// any majority can have acknowledged, or will get it from the logs. It fails if that can no longer happen.
func (s *stopWatcher) await(ctx context.Context) error {
	s.report(s.stopOrder(s.reportedLeader))
	for {
		s.followLeader()
		s.probe(ctx)
		if err := cmp.Or(ctx.Err(), s.storeProblem()); err != nil {
			return err
		}
		if done, err := s.done(s.Mirror.Ask()); done || err != nil {
			return err
		}
		if err := timeouts.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// followLeader reports the stop order again if the ensemble has a new leader.
func (s *stopWatcher) followLeader() {
	if leader := s.Ensemble.Leader(); leader != s.reportedLeader && s.Mirror.Status().Connected {
		s.reportedLeader, s.leaderStopRequested = leader, false
		s.report(warning("the leader has changed, so the order above is out of date", ""))
		s.report(s.stopOrder(leader))
	}
}

// probe finds out which servers have stopped, and reports changes.
func (s *stopWatcher) probe(ctx context.Context) {
	s.lastProbe = s.Ensemble.Probe(ctx)
	if ctx.Err() != nil {
		return
	}
	now := time.Now()
	s.update(now, s.Ensemble.Voters(), s.Ensemble.Leader(), s.stopped)
	for _, result := range s.lastProbe {
		if result.State != ensemble.Unknown || s.lastKnownAt[result.Server].IsZero() {
			s.lastKnownAt[result.Server] = now
		}
		if result.State != ensemble.Unknown || now.Sub(s.lastKnownAt[result.Server]) > unknownDelay {
			s.reportState(result)
		}
	}
}

// unknownDelay is how long a server may fail to answer before that is reported. Its machine may be about to
// refuse connections, which shows that the server has stopped.
const unknownDelay = time.Second

// reportState reports a server's state if it has changed.
func (s *stopWatcher) reportState(result ensemble.ProbeResult) {
	was, wasReported := s.reportedState[result.Server]
	s.reportedState[result.Server] = result.State
	switch {
	case wasReported && was == result.State || !wasReported && result.State == ensemble.Runs:
	case result.State == ensemble.Runs:
		s.report(warning(label(result.Server)+" runs again", "stop it in its turn, and whatever started it"))
	case s.stopped(result.Server):
		s.report(passed("%s has stopped", label(result.Server)))
	default:
		s.report(warning(
			fmt.Sprintf("%s does not answer, which does not show that it has stopped: %v", label(result.Server),
				result.Err),
			"if you know that it has stopped, run hquorum move again with --stopped "+result.Name(),
		))
	}
}

// stopped reports whether the last probe saw that a server has stopped, or got no answer from a server that the
// operator has declared stopped.
func (s *stopWatcher) stopped(v ensemble.Server) bool {
	i := slices.IndexFunc(s.lastProbe, func(result ensemble.ProbeResult) bool { return result.Server == v })
	return i >= 0 && (s.lastProbe[i].State == ensemble.Stopped ||
		s.lastProbe[i].State == ensemble.Unknown && s.declared.stopped(v))
}

func (s *stopWatcher) allStopped(servers []ensemble.Server) bool {
	return !slices.ContainsFunc(servers, func(v ensemble.Server) bool { return !s.stopped(v) })
}

// done reports whether the copy can take over now, given the evidence about the leader.
func (s *stopWatcher) done(e mirror.Evidence) (bool, error) {
	switch leader := s.Ensemble.Leader(); {
	case e.Failed != nil:
		return false, fmt.Errorf("the copy is no longer updated: %w", e.Failed)
	case s.majorityLostAt.IsZero():
		return false, nil
	case len(s.Logs) > 0: // a standalone server
		return true, nil
	case s.declared.logsComplete(s.Ensemble.Voters()) && s.allStopped(s.declared.withLogs):
		return true, nil
	case s.refuted(e):
		return false, fmt.Errorf("%w: a majority still acknowledges changes, "+
			"so one of the servers that seem to have stopped still runs: %s", errUnproven, s.stoppedNames())
	case !e.Ended.IsZero() && s.noLaterLeader(e) && s.allReceived(e):
		s.askToStop(leader) // it may have stepped down by itself
		return true, nil
	case !e.Ended.IsZero() && s.stopped(leader):
		return false, fmt.Errorf("%w: %s was the leader, and stopped before the others or lost its connection "+
			"to hquorum",
			errUnproven, label(leader))
	case !e.Ended.IsZero():
		return false, fmt.Errorf("%w: %s was the leader, and its connection to hquorum ended before it had confirmed "+
			"that the copy is complete", errUnproven, label(leader))
	case s.allReceived(e) && !s.noLaterLeader(e):
		return false, fmt.Errorf("%w: the servers that stopped may have followed another leader, and %s still runs",
			errUnproven, label(leader))
	case s.allReceived(e):
		s.askToStop(leader)
	}
	return false, nil
}

// askToStop asks the operator once to stop the leader, unless it has stopped.
func (s *stopWatcher) askToStop(leader ensemble.Server) {
	if !s.leaderStopRequested && !s.stopped(leader) {
		s.leaderStopRequested = true
		s.report(instruction("now stop "+label(leader)+": the copy has all its changes", ""))
	}
}

// stoppedNames lists the servers that appear to have stopped.
func (s *stopWatcher) stoppedNames() string {
	var all []string
	for _, result := range s.lastProbe {
		if s.stopped(result.Server) {
			all = append(all, label(result.Server))
		}
	}
	return strings.Join(all, ", ")
}

const (
	// minElectionTime is the least time that the servers need to elect a new leader after theirs has gone. Each
	// waits this long for a better vote (FastLeaderElection.finalizeWait).
	minElectionTime = 200 * time.Millisecond
	// maxLeaderSilence is shorter than the time for which followers wait before they leave a silent leader (syncLimit).
	maxLeaderSilence = 2 * time.Second
)

// proof shows that the copy has every change that a majority can have acknowledged. That is the case if
//   - no other leader succeeded the one that the copy follows, and
//   - no change that this leader had acknowledged was still in transit when its connection ended.
type proof struct {
	// leaderNeededAt is the time since which the running servers have had no majority without the leader.
	// majorityLostAt is the time since which they have had no majority at all. Each is zero while there is such a
	// majority, and starts over after a gap of more than maxProbeGap between two probes.
	leaderNeededAt, majorityLostAt time.Time
	confirmedAt                    time.Time // when a probe last confirmed these times
}

// update records which servers have certainly stopped at the time now.
func (p *proof) update(now time.Time, v ensemble.Voters, leader ensemble.Server, stopped func(ensemble.Server) bool) {
	probeGap := now.Sub(p.confirmedAt) > maxProbeGap
	p.confirmedAt = now
	since := func(at *time.Time, quorum bool) {
		switch {
		case quorum:
			*at = time.Time{}
		case at.IsZero(), probeGap:
			*at = now
		}
	}
	since(&p.majorityLostAt, v.Quorum(func(s ensemble.Server) bool { return !stopped(s) }))
	since(&p.leaderNeededAt, v.Quorum(func(s ensemble.Server) bool { return !stopped(s) && s != leader }))
}

// noLaterLeader reports whether the leader was the last one. Either it still had a majority when the others
// could no longer elect a new leader, or they had no time to elect one. Followers leave a leader when it stops,
// and then need an election, or after it has been silent for too long.
func (p *proof) noLaterLeader(e mirror.Evidence) bool {
	if e.Ended.IsZero() { // it is still connected
		e.Ended = p.majorityLostAt
	}
	return !p.leaderNeededAt.IsZero() && e.Led.After(p.leaderNeededAt) ||
		p.majorityLostAt.Sub(e.Ended) < minElectionTime && p.majorityLostAt.Sub(e.Led) < maxLeaderSilence
}

// allReceived reports whether the copy has received everything that the leader acknowledged. It has if the leader has
// answered a query that was sent after the majority was lost.
func (p *proof) allReceived(e mirror.Evidence) bool { return e.Answered.After(p.majorityLostAt) }

// refuted reports whether the leader had a majority after the majority seemed to be gone. A server that appears
// to have stopped must then still be running.
func (p *proof) refuted(e mirror.Evidence) bool {
	return !p.majorityLostAt.IsZero() && e.Led.After(p.majorityLostAt)
}
