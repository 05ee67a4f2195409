package ensemble

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// This file detects which of a ZooKeeper's servers run. It connects to the election ports of an ensemble, and sends
// srvr to a standalone server.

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

// ProbeResult is the result of probing one server.
type ProbeResult struct {
	Server
	State State
	// Err is the reason why the connection failed, if it did.
	Err error
}

// probeTimeout is how long a server may take to accept a connection. It is short because the kernel accepts connections
// without waiting for the process.
const probeTimeout = 100 * time.Millisecond

// Probe connects to the election port of each server, and returns their states.
func (e *Ensemble) Probe(ctx context.Context) []ProbeResult {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return e.probe(ctx)
}

func (e *Ensemble) probe(ctx context.Context) []ProbeResult {
	servers := e.Voters().Servers
	all := make([]ProbeResult, len(servers))
	var running sync.WaitGroup
	for i, s := range servers {
		running.Go(func() {
			conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", s.Election)
			if err == nil {
				conn.Close()
			}
			all[i] = ProbeResult{s, e.stateOf(s, err), err}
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
		e.seenRunning[s.Election] = true
		return Runs
	case e.seenRunning[s.Election] && errors.Is(err, syscall.ECONNREFUSED):
		return Stopped
	}
	return Unknown
}

// ProbeSummary lists the servers of a former ZooKeeper that run.
type ProbeSummary struct {
	// Running names the servers that run.
	Running []string
	// Majority means that they are enough to acknowledge writes.
	Majority bool
}

// formerTimeout is how long a former server may take to answer. Its name may have to be resolved first.
const formerTimeout = time.Second

// ProbeFormer probes the ZooKeeper that hquorum replaces. servers is a configuration for ParseVoters, or the address of
// a standalone server, which is reached with the TLS settings of via. A server that does not respond in time counts as
// not running.
func ProbeFormer(ctx context.Context, servers string, via access.Access) ProbeSummary {
	ctx, cancel := context.WithTimeout(ctx, formerTimeout)
	defer cancel()
	voters := ParseVoters(servers)
	if len(voters.Servers) > 0 {
		return voters.Summarize(New(voters, nil).probe(ctx))
	}
	if servers != "" && servesAt(ctx, servers, via) {
		return ProbeSummary{[]string{servers}, true}
	}
	return ProbeSummary{}
}

// Running returns the names of the former ZooKeeper's servers that run. It does not use TLS.
func Running(ctx context.Context, servers string) []string {
	return ProbeFormer(ctx, servers, access.Access{}).Running
}

// Summarize reports which of the probed servers run, and whether they form a majority.
func (v Voters) Summarize(all []ProbeResult) (seen ProbeSummary) {
	runs := map[Server]bool{}
	for _, s := range all {
		if s.State == Runs {
			runs[s.Server], seen.Running = true, append(seen.Running, s.Name())
		}
	}
	seen.Majority = v.Quorum(func(s Server) bool { return runs[s] })
	return seen
}

// servesAt reports whether a ZooKeeper, and not an hquorum, serves clients at an address.
func servesAt(ctx context.Context, address string, via access.Access) bool {
	socket, err := access.Access{TLS: via.TLS}.Dial(ctx, "tcp", address)
	if err != nil {
		return false
	}
	response, _ := zkclient.SendFourLetterWord(ctx, socket, "srvr") // every ZooKeeper allows this word
	return strings.HasPrefix(response, "Zookeeper version:") && !strings.Contains(response, "hquorum")
}
