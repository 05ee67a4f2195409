package migrate

import (
	"time"

	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
)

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
