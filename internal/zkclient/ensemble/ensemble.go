package ensemble

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"
)

// ErrNoLeader means that Dial found no leader: there is none, or it is unreachable.
var ErrNoLeader = errors.New("no server leads the ensemble, or its quorum port is unreachable")

// Dialer connects to a quorum port. Use a *net.Dialer, or a *tls.Dialer if the servers use TLS with each other.
type Dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Ensemble is this process's view of the voting servers. It is safe for concurrent use.
type Ensemble struct {
	dialer Dialer

	mu          sync.Mutex // guards the fields below
	voters      Voters
	leader      Server          // zero until Dial first succeeds
	seenRunning map[string]bool // the servers that have accepted a connection, by Server.Election
}

// New returns an Ensemble with the voters v. dialer connects to their quorum ports.
func New(v Voters, dialer Dialer) *Ensemble {
	return &Ensemble{dialer: dialer, voters: v, seenRunning: map[string]bool{}}
}

// Voters returns the voting servers.
func (e *Ensemble) Voters() Voters {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.voters
}

// Update replaces the voters with those in a configuration that the leader has sent.
func (e *Ensemble) Update(config string) {
	v := ParseVoters(config)
	e.mu.Lock()
	defer e.mu.Unlock()
	for i, s := range v.Servers {
		if !s.HasWildcard() {
			continue
		}
		known := slices.IndexFunc(e.voters.Servers, func(k Server) bool { return k.ID == s.ID })
		if known < 0 { // a new server with a wildcard address must be the leader itself
			v.Servers[i] = s.At(e.leader.Name())
		} else {
			v.Servers[i] = s.At(e.voters.Servers[known].Name())
		}
	}
	if len(v.Servers) > 0 {
		e.voters = v
	}
}

const (
	// dialTimeout is how long a server may take to accept a connection, TLS and login included.
	dialTimeout = 5 * time.Second
	// newLeaderTimeout is how long Dial waits for another server after the previous leader has accepted.
	newLeaderTimeout = 300 * time.Millisecond
)

// dialResult is the result of one attempt to connect.
type dialResult struct {
	server Server
	conn   net.Conn
	err    error
}

// Dial connects to the leader, which is the only server that listens on its quorum port. It tries all servers
// at once. A former leader that hangs still accepts connections, so Dial returns the previous leader only if no
// other server accepts.
func (e *Ensemble) Dial(ctx context.Context) (net.Conn, error) {
	limited, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	servers, former := e.Voters().Servers, e.Leader()
	results := make(chan dialResult)
	for _, s := range servers {
		go func() {
			conn, err := e.dialer.DialContext(limited, "tcp", s.Quorum)
			results <- dialResult{s, conn, err}
		}()
	}
	var found dialResult
	var refused error
	for range servers { // also collect the late results, to close their connections
		switch d := <-results; {
		case d.err != nil:
			refused = errors.Join(refused, d.err)
		case found.conn == nil:
			if found = d; d.server == former {
				time.AfterFunc(newLeaderTimeout, cancel)
			} else {
				cancel()
			}
		case found.server == former:
			refused = errors.Join(refused, found.conn.Close())
			found = d
			cancel()
		default:
			refused = errors.Join(refused, d.conn.Close())
		}
	}
	if found.conn == nil {
		return nil, errors.Join(ErrNoLeader, refused)
	}
	e.Probe(ctx) // record which servers run, so that a later probe can see them stop
	e.mu.Lock()
	defer e.mu.Unlock()
	e.leader = found.server
	return found.conn, nil
}

// Leader returns the server that the last successful Dial found.
func (e *Ensemble) Leader() Server {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.leader
}
