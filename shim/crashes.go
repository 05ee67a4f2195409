package shim

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/shim/crash"
	"github.com/hquorum/hquorum/shim/znode"
)

func (s *Server) newCrashDetector() *crash.Detector {
	return crash.New(crash.Options{
		Replica:    s.replica,
		Sessions:   s.sessions,
		Board:      s.notes,
		Store:      s.store,
		Server:     s.cfg.ID,
		Port:       s.cfg.ProcessPort,
		Off:        s.cfg.NoCrashDetection,
		Cluster:    s.cfg.ProcessCluster,
		Networks:   s.cfg.ProcessNetworks,
		LastReport: s.cfg.LastReport,
		Corrected:  s.followers.retell,
		Log:        s.log,
		Dial:       s.cfg.dial,
	})
}

// Mistake is a process that was taken for crashed and came back with the password of its session.
type Mistake struct {
	Session znode.SessionID
	// Cluster is what Config.ProcessCluster has said of it, and Port what Config.ProcessPort has.
	Cluster  znode.Path
	Port     string
	Returned time.Time
}

// Mistakes returns those that keep crash detection paused for their clusters, the oldest first. They are the same on
// all servers of a store.
func (s *Server) Mistakes() []Mistake { return mistakesOf(s.crashes.Mistakes()) }

func mistakesOf(all []crash.Mistake) (list []Mistake) {
	for _, m := range all {
		list = append(list, Mistake{Session: m.Session, Cluster: m.Cluster, Port: m.Port, Returned: m.Returned})
	}
	return list
}

var errNobody = errors.New("shim: an order has to say who gives it")

// ResumeCrashDetection turns crash detection on again for a cluster, or for all if that is empty, on all servers of
// the store. by names who asks. It returns the mistakes that had paused it.
func (s *Server) ResumeCrashDetection(ctx context.Context, cluster znode.Path, by string) ([]Mistake, error) {
	if by == "" {
		return nil, errNobody
	}
	settled, err := s.crashes.Resume(ctx, cluster, by)
	return mistakesOf(settled), err
}

// Corrected returns a departure with what has become known since it was recorded. FollowTree tells all so.
func (s *Server) Corrected(d Departure) Departure {
	if m, made := s.crashes.Mistake(d.Session); made && d.Crashed {
		d.Crashed, d.Returned = false, m.Returned
	}
	if timedOut := d.Cause == CauseExpired || d.Cause == CauseShimDied; timedOut && d.Returned.IsZero() && !d.Crashed {
		d.Limit = s.crashes.Limit(d.Session, d.Left.Add(-d.Timeout))
	}
	return d
}

// Expired is a process whose session Expire has ended.
type Expired struct {
	Session znode.SessionID
	// Znodes are those of its znodes that name its port, sorted.
	Znodes []znode.Path
	// Heard is when it was heard last.
	Heard time.Time
}

// Expire ends the sessions of the processes on a machine that is off, whichever servers keep them. host is its name
// as Config.ProcessPort has it, or the IP address of its connections. by names who asks (Departure.EndedBy). If one
// of the processes is still heard from, Expire ends nothing and says so.
func (s *Server) Expire(ctx context.Context, host, by string) (list []Expired, err error) {
	if by == "" {
		return nil, errNobody
	}
	all, err := s.crashes.Expire(ctx, host, by)
	for _, e := range all {
		list = append(list, Expired(e))
	}
	return list, err
}
