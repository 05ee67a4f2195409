package server

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/test/bench/load"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// Pause stops the server's processes. Unless it is for a moment, its sessions must be closed.
func (s *Server) Pause() error { return s.signal(syscall.SIGSTOP) }

// Continue ends a Pause that was too short for any timeout to pass.
func (s *Server) Continue() error { return s.signal(syscall.SIGCONT) }

// Resume ends a long Pause and waits until the server gives sessions. A quorum may find
// that its members were silent for too long, and elect a leader once more: it is
// waited for until sessions with all its servers have lived for a while.
func (s *Server) Resume(ctx context.Context) error {
	if err := s.Continue(); err != nil {
		return err
	}
	const settled = 2 * time.Second
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		var sessions []*load.Control
		for _, addr := range s.Addrs {
			control, err := load.Dial(ctx, addr)
			if err != nil {
				return fmt.Errorf("%s after a pause: %w; %s", s.Name, err, s.death())
			}
			sessions = append(sessions, control)
		}
		select {
		case <-time.After(settled):
		case <-ctx.Done():
		}
		var err error
		for _, control := range sessions {
			err = errors.Join(err, control.Close())
		}
		switch {
		case err == nil:
			s.putLeaderLast()
			return nil
		case ctx.Err() != nil:
			return fmt.Errorf("%s after a pause: %w; %s", s.Name, err, s.death())
		}
	}
}

// putLeaderLast orders the servers so that a single client is a follower's, whichever server has won the election.
func (s *Server) putLeaderLast() {
	last := len(s.Addrs) - 1
	for i := range last {
		said, _ := peer.FourLetters(s.Addrs[i], "srvr") // a silent server does not lead
		if strings.Contains(said, "Mode: leader") {
			s.Addrs[i], s.Addrs[last] = s.Addrs[last], s.Addrs[i]
			s.fronts[i], s.fronts[last] = s.fronts[last], s.fronts[i]
		}
	}
	s.Addr = s.Addrs[0]
}

// Restarted is what it takes to start one server of a quorum again.
type Restarted struct {
	Serves time.Duration // from the start of the process to the first session
	Before Usage         // of the process that was killed
	After  Usage         // of the one that serves
}

// Restart kills the server that clients know by Addrs[i], starts it again, and
// waits for a session.
func (s *Server) Restart(ctx context.Context, i int) (r Restarted, err error) {
	f := s.fronts[i]
	if r.Before, err = UsageOf(f.Pid()); err != nil {
		return r, err
	}
	if err = f.Kill(); err != nil {
		return r, err
	}
	began := time.Now()
	if err = f.Restart(); err != nil {
		return r, err
	}
	control, err := load.Dial(ctx, f.Addr())
	if err != nil {
		return r, err
	}
	r.Serves = time.Since(began)
	if r.After, err = UsageOf(f.Pid()); err != nil {
		return r, err
	}
	return r, control.Close()
}
