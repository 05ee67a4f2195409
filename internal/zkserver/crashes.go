package zkserver

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/crash"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file connects crash detection (package crash) to the server, and holds the operator's commands for it.

func (s *Server) newCrashDetector() *crash.Detector {
	return crash.New(crash.Options{
		Part:       s.observers.crashes,
		Replica:    s.replica,
		Sessions:   s.sessions,
		Notes:      s.notes,
		Store:      s.store,
		Server:     s.cfg.ID,
		Port:       s.cfg.ProcessPort,
		Off:        s.cfg.NoCrashDetection,
		Cluster:    s.cfg.ProcessCluster,
		Networks:   s.cfg.ProcessNetworks,
		LastReport: s.cfg.Reports,
		Corrected:  s.onMistake,
		Log:        s.log,
		Dial:       s.cfg.dial,

		UnreachableTimeout: s.cfg.UnreachableTimeout,
	})
}

// onMistake reports departures again after crash detection has found out that one of its verdicts was wrong.
func (s *Server) onMistake() {
	s.followers.retell()
	s.republishDepartures(func(e record.Ephemeral) bool {
		_, made := s.crashes.Mistake(e.Session)
		return made
	})
}

// EndCrashed ends a session as crash detection would, for a caller that has killed its client. It does not wait, and
// does nothing while the client's connection still seems open.
func (s *Server) EndCrashed(id znode.SessionID) {
	var session *record.Session
	s.replica.View(func(v *replica.View) { session = v.Session(id) })
	if session != nil {
		s.sessions.EndCrashed(id, session.Epoch, time.Now())
	}
}

// Mistake describes a process that was considered crashed, but came back with its session's password.
type Mistake struct {
	Session znode.SessionID
	// Cluster and Port are what Config.ProcessCluster and Config.ProcessPort returned for the process.
	Cluster  znode.Path
	Port     string
	Returned time.Time
}

// Mistakes returns the mistakes that keep crash detection paused for their clusters, oldest first. All
// servers of a store return the same list.
func (s *Server) Mistakes() []Mistake { return mistakesOf(s.crashes.Mistakes()) }

func mistakesOf(all []crash.Mistake) (list []Mistake) {
	for _, m := range all {
		list = append(list, Mistake{Session: m.Session, Cluster: m.Cluster, Port: m.Port, Returned: m.Returned})
	}
	return list
}

var errNoOperator = errors.New("shim: an order must name its operator")

// ResumeCrashDetection turns crash detection on again for a cluster, or for all clusters if cluster is empty.
// It affects all servers of the store. by names the operator. It returns the mistakes that had paused
// detection.
func (s *Server) ResumeCrashDetection(ctx context.Context, cluster znode.Path, by string) ([]Mistake, error) {
	if by == "" {
		return nil, errNoOperator
	}
	settled, err := s.crashes.Resume(ctx, cluster, by)
	return mistakesOf(settled), err
}

// Corrected returns d, updated with facts that became known after it was recorded. FollowTree reports all
// departures in this form.
func (s *Server) Corrected(d Departure) Departure {
	if m, made := s.crashes.Mistake(d.Session); made && d.Crashed {
		d.Crashed, d.Returned = false, m.Returned
	}
	if timedOut := d.Cause == CauseExpired || d.Cause == CauseShimDied; timedOut && d.Returned.IsZero() && !d.Crashed {
		d.Limit = s.crashes.Limit(d.Session, d.Left.Add(-d.Timeout))
		m := s.crashes.Machine(d.Session)
		d.Paused, d.MachineLost = m.Paused, m.Lost
	}
	return s.withExit(d)
}

// Expired describes a process whose session Expire has ended.
type Expired struct {
	Session znode.SessionID
	// Znodes lists the session's znodes that name the process's port, sorted.
	Znodes []znode.Path
	// Heard is when the process was last heard from.
	Heard time.Time
}

// Expire ends the sessions of all processes on a machine that is switched off, on whichever servers they are
// kept. host is the machine's name as Config.ProcessPort returns it, or the IP address of its connections. by
// names the operator (Departure.EndedBy). If any of the processes is still being heard from, Expire ends no
// session and returns an error.
func (s *Server) Expire(ctx context.Context, host, by string) (list []Expired, err error) {
	if by == "" {
		return nil, errNoOperator
	}
	all, err := s.crashes.Expire(ctx, host, by)
	for _, e := range all {
		list = append(list, Expired(e))
	}
	return list, err
}
