package ensemble

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"
)

// State is the observed state of a server.
type State int

const (
	// Unknown means that the server does not answer, or that its port has refused connections from the start.
	// Its machine may be off, or a firewall may be answering in its place.
	Unknown State = iota
	// Runs means that the server accepts connections.
	Runs
	// Stopped means that the server's port accepted connections earlier, and refuses them now.
	Stopped
)

// Sight is the result of Look for one server.
type Sight struct {
	Server
	State State
	// Err is the reason why the connection failed, if it did.
	Err error
}

// lookTimeout is how long a server may take to accept a connection. It is short because the kernel accepts for
// the server.
const lookTimeout = 100 * time.Millisecond

// Look probes the election port of each server, and returns their states.
func (e *Ensemble) Look(ctx context.Context) []Sight {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	return e.look(ctx)
}

func (e *Ensemble) look(ctx context.Context) []Sight {
	servers := e.Voters().Servers
	all := make([]Sight, len(servers))
	var running sync.WaitGroup
	for i, s := range servers {
		running.Go(func() {
			conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", s.Election)
			if err == nil {
				conn.Close()
			}
			all[i] = Sight{s, e.stateOf(s, err), err}
		})
	}
	running.Wait()
	return all
}

// stateOf derives a server's state from the result of connecting to its election port.
func (e *Ensemble) stateOf(s Server, err error) State {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case err == nil:
		e.listened[s.Election] = true
		return Runs
	case e.listened[s.Election] && errors.Is(err, syscall.ECONNREFUSED):
		return Stopped
	}
	return Unknown
}
