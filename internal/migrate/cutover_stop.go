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

// errUnproven means that the ZooKeeper servers have stopped, and the copy may lack changes that they acknowledged.
var errUnproven = errors.New("the ZooKeepers may have acknowledged changes that the copy lacks")

// stopping tracks the servers while the operator stops them.
type stopping struct {
	*cutover
	proof
	known    known
	seen     []ensemble.Sight                   // the result of the last probe
	answered map[ensemble.Server]time.Time      // when each server's state was last known
	reported map[ensemble.Server]ensemble.State // the state last reported for each server
	report   func(Event)
	last     ensemble.Server // the leader in the order that was printed last
	asked    bool            // the operator has been asked to stop the leader, too
}

func (m *cutover) newStopping(k known, report func(Event)) *stopping {
	return &stopping{
		cutover: m, known: k, report: report, last: m.Ensemble.Leader(),
		answered: map[ensemble.Server]time.Time{}, reported: map[ensemble.Server]ensemble.State{},
	}
}

// beginProof lets the leader show that it has a majority. The operator's first stop may end that majority, and the
// answer from the checks may be too old by now. So nothing that can wait may come between this and await.
func (s *stopping) beginProof(ctx context.Context) error {
	if !s.Mirror.Status().Connected { // only the logs can complete the copy
		return nil
	}
	s.probe(ctx)
	problems := s.checkLeader(ctx)
	for _, e := range problems {
		s.report(e)
	}
	if len(problems) > 0 {
		return fmt.Errorf("%w: solve %s first", errProblems, count(len(problems)))
	}
	return nil
}

// await tells the operator to stop the servers. It waits until a majority has stopped and the copy has every change
// that any majority can have acknowledged, or will get it from the logs. It fails if that can no longer happen.
func (s *stopping) await(ctx context.Context) error {
	s.report(s.stopOrder(s.last))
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

// followLeader prints the order again if the ensemble has a new leader.
func (s *stopping) followLeader() {
	if leader := s.Ensemble.Leader(); leader != s.last && s.Mirror.Status().Connected {
		s.last, s.asked = leader, false
		s.report(warning("the leader has changed, so the order above is out of date", ""))
		s.report(s.stopOrder(leader))
	}
}

// probe finds out which servers have stopped, and reports changes.
func (s *stopping) probe(ctx context.Context) {
	s.seen = s.Ensemble.Look(ctx)
	if ctx.Err() != nil {
		return
	}
	now := time.Now()
	s.update(now, s.Ensemble.Voters(), s.Ensemble.Leader(), s.stopped)
	for _, is := range s.seen {
		if is.State != ensemble.Unknown || s.answered[is.Server].IsZero() {
			s.answered[is.Server] = now
		}
		if is.State != ensemble.Unknown || now.Sub(s.answered[is.Server]) > unknownDelay {
			s.reportState(is)
		}
	}
}

// unknownDelay is how long a server may fail to answer before that is reported. Its machine may be about to
// refuse connections, which shows that the server has stopped.
const unknownDelay = time.Second

// reportState reports a server's state if it has changed.
func (s *stopping) reportState(is ensemble.Sight) {
	was, told := s.reported[is.Server]
	s.reported[is.Server] = is.State
	switch {
	case told && was == is.State || !told && is.State == ensemble.Runs:
	case is.State == ensemble.Runs:
		s.report(warning(label(is.Server)+" runs again", "stop it in its turn, and whatever started it"))
	case s.stopped(is.Server):
		s.report(fine("%s has stopped", label(is.Server)))
	default:
		s.report(warning(
			fmt.Sprintf("%s does not answer, which does not show that it has stopped: %v", label(is.Server), is.Err),
			"if you know that it has stopped, run hquorum move again with --stopped "+is.Name(),
		))
	}
}

// stopped reports whether the last probe saw that a server has stopped, or got no answer from a server that the
// operator has declared stopped.
func (s *stopping) stopped(v ensemble.Server) bool {
	i := slices.IndexFunc(s.seen, func(is ensemble.Sight) bool { return is.Server == v })
	return i >= 0 && (s.seen[i].State == ensemble.Stopped || s.seen[i].State == ensemble.Unknown && s.known.stopped(v))
}

func (s *stopping) allStopped(servers []ensemble.Server) bool {
	return !slices.ContainsFunc(servers, func(v ensemble.Server) bool { return !s.stopped(v) })
}

// done reports whether the copy can take over now, given the evidence about the leader.
func (s *stopping) done(e mirror.Evidence) (bool, error) {
	switch leader := s.Ensemble.Leader(); {
	case e.Failed != nil:
		return false, fmt.Errorf("the copy is no longer updated: %w", e.Failed)
	case s.gone.IsZero():
		return false, nil
	case len(s.Logs) > 0: // a standalone server
		return true, nil
	case s.known.complete(s.Ensemble.Voters()) && s.allStopped(s.known.logged):
		return true, nil
	case s.refuted(e):
		return false, fmt.Errorf("%w: a majority still acknowledges changes, "+
			"so one of the servers that seem to have stopped still runs: %s", errUnproven, s.names())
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
func (s *stopping) askToStop(leader ensemble.Server) {
	if !s.asked && !s.stopped(leader) {
		s.asked = true
		s.report(do("now stop "+label(leader)+": the copy has all its changes", ""))
	}
}

// names lists the servers that appear to have stopped.
func (s *stopping) names() string {
	var all []string
	for _, is := range s.seen {
		if s.stopped(is.Server) {
			all = append(all, label(is.Server))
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
	// needed is the time since which the running servers have no majority without the leader. gone is the time
	// since which they have no majority at all. Each is zero while there is such a majority.
	needed, gone time.Time
	looked       time.Time // when they were last confirmed
}

// update records which servers have certainly stopped at the time now.
func (p *proof) update(now time.Time, v ensemble.Voters, leader ensemble.Server, stopped func(ensemble.Server) bool) {
	blind := now.Sub(p.looked) > maxBlindTime
	p.looked = now
	since := func(at *time.Time, quorum bool) {
		switch {
		case quorum:
			*at = time.Time{}
		case at.IsZero(), blind:
			*at = now
		}
	}
	since(&p.gone, v.Quorum(func(s ensemble.Server) bool { return !stopped(s) }))
	since(&p.needed, v.Quorum(func(s ensemble.Server) bool { return !stopped(s) && s != leader }))
}

// noLaterLeader reports whether the leader was the last one. Either it still had a majority when the others
// could no longer elect a new leader, or they had no time to elect one. Followers leave a leader when it stops,
// and then need an election, or after it has been silent for too long.
func (p *proof) noLaterLeader(e mirror.Evidence) bool {
	if e.Ended.IsZero() { // it is still connected
		e.Ended = p.gone
	}
	return !p.needed.IsZero() && e.Led.After(p.needed) ||
		p.gone.Sub(e.Ended) < minElectionTime && p.gone.Sub(e.Led) < maxLeaderSilence
}

// allReceived reports whether the copy has received everything that the leader acknowledged. It has if the
// leader has answered a question that was asked after the majority was gone.
func (p *proof) allReceived(e mirror.Evidence) bool { return e.Answered.After(p.gone) }

// refuted reports whether the leader had a majority after the majority seemed to be gone. A server that appears
// to have stopped must then still be running.
func (p *proof) refuted(e mirror.Evidence) bool { return !p.gone.IsZero() && e.Led.After(p.gone) }
