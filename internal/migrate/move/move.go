package move

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/internal/migrate/ensemble"
	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/server/config"
	"github.com/hquorum/hquorum/internal/zk/client"
	"github.com/hquorum/hquorum/internal/zk/datadir"
	"github.com/hquorum/hquorum/shim"
)

// Move replaces an ensemble with its copy. It can succeed only once.
type Move struct {
	// Config is the configuration of Server.
	Config   config.Options
	Server   *shim.Server
	Mirror   *mirror.Mirror
	Ensemble *ensemble.Ensemble
	// Client configures a client of the ensemble.
	Client client.Options
	// Free returns the free bytes on the disk that holds the tree. It is nil if the tree is in an external etcd.
	Free func() (int64, error)
	// Logs has the log directory of a standalone ZooKeeper that is copied from its files. It is empty for an ensemble.
	Logs []string
	// Halt stops Mirror.Run, and waits until it has returned.
	Halt func()
	// Open starts listening for clients. It calls report with the reason if it has to wait for an address.
	Open func(report func(error))
	// Moved is called after the takeover, with the period in which no server took clients.
	Moved func(from, until time.Time)
}

// Options configure a move.
type Options struct {
	// DryRun runs all checks and reports the steps, but does not move.
	DryRun bool
	// Stopped names servers that count as stopped if they do not answer. hquorum cannot see for itself that a
	// server has stopped if its machine is off.
	Stopped []string
	// Logs lists the data directories of the ensemble's servers that can be read from here, each followed by
	// its dataLogDir if it has one. They are read after those servers have stopped.
	Logs []string
}

// ErrProblems means that the move did not start, because a check failed.
var ErrProblems = errors.New("the move was not begun")

// pollInterval is the time between two probes of the ensemble.
const pollInterval = 25 * time.Millisecond

// Run performs the move, and reports each step. Until it reports Taken, ending ctx cancels the move and leaves
// everything unchanged.
func (m *Move) Run(ctx context.Context, o Options, report func(Event)) error {
	problems := 0
	k, err := learn(m.Ensemble.Voters(), o)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrProblems, err)
	}
	for _, e := range m.check(ctx, k) {
		if report(e); e.State == Problem {
			problems++
		}
	}
	if problems > 0 {
		return fmt.Errorf("%w: solve %s first", ErrProblems, count(problems))
	}
	const apart = "make sure that nothing starts them again (systemctl disable --now)"
	if o.DryRun {
		report(note("in the move itself, you would now "+m.stopOrder(), apart))
		report(note("this was a dry run: do not stop anything yet", ""))
		return nil
	}
	claim, err := m.claim(ctx, report)
	if err != nil {
		return err
	}
	defer claim.release(ctx)
	report(do(m.stopOrder(), apart))
	stopped, err := m.awaitStop(ctx, k, report)
	switch {
	case errors.Is(err, ErrUnproven):
		return fmt.Errorf("hquorum has not taken over, and nothing has changed: %w. "+
			"Start the ZooKeepers again, run hquorum move again and stop the leader last, "+
			"or name the data directories of a majority with --logs", err)
	case err != nil:
		return fmt.Errorf("cancelled, nothing has changed; start the ZooKeepers that you stopped: %w", err)
	}
	began := time.Now()
	m.Halt()
	logs := k.rest(m.Ensemble.Voters())
	for _, dir := range m.Logs {
		logs = append(logs, datadir.Member{Dir: dir})
	}
	if err := m.take(ctx, logs, report); err != nil {
		return err
	}
	var served time.Time
	m.Open(func(err error) {
		if served.IsZero() && len(m.Server.Notes().Peers("")) > 0 { // the other members take the clients meanwhile
			served = time.Now()
		}
		report(do("clients cannot connect yet: "+err.Error(), "stop the program that uses the address"))
	})
	for m.Server.Health() != nil && pause.For(ctx, time.Millisecond) == nil {
	}
	report(fine("hquorum has taken over, %v after the ensemble stopped", time.Since(began).Round(time.Millisecond)))
	m.Moved(stopped, cmp.Or(served, time.Now()))
	m.reportClients(ctx, report)
	return nil
}

func count(problems int) string {
	if problems == 1 {
		return "the problem"
	}
	return fmt.Sprintf("the %d problems", problems)
}

// stopOrder returns the instruction that tells the operator in which order to stop the servers.
func (m *Move) stopOrder() string {
	servers, leader := m.Ensemble.Voters().Servers, m.Ensemble.Leader()
	if len(servers) == 1 {
		return "stop the ZooKeeper: " + label(servers[0])
	}
	others := slices.DeleteFunc(slices.Clone(servers), func(s ensemble.Server) bool { return s == leader })
	if len(others) == len(servers) { // the leader is unknown: it has already stopped
		return "stop the ZooKeepers that still run: " + labels(servers)
	}
	return "stop the ZooKeepers, the leader last: " + labels(append(others, leader))
}

// take makes the copy the quorum, unless ctx ends before it reports Taken.
func (m *Move) take(ctx context.Context, logs []datadir.Member, report func(Event)) error {
	rest, err := datadir.Rest(logs, m.Mirror.Status().Known)
	if err != nil {
		return fmt.Errorf("hquorum has not taken over, and nothing has changed; start the ZooKeepers again: %w", err)
	}
	if len(logs) > 0 {
		report(fine("read %d more transactions from the logs of the servers", len(rest)))
	}
	err = m.Mirror.Finish(ctx, rest)
	if ctx.Err() != nil {
		return fmt.Errorf("cancelled, nothing has changed; start the ZooKeepers that you stopped: %w", ctx.Err())
	}
	if err != nil {
		return fmt.Errorf("hquorum has not taken over, and nothing has changed; start the ZooKeepers again: %w", err)
	}
	switch rivalled, err := m.hasRival(ctx); {
	case err != nil:
		return fmt.Errorf("hquorum has not taken over, and nothing has changed; start the ZooKeepers again: %w", err)
	case rivalled:
		return errors.New("this hquorum has not taken over: " + rivalText + ". Stop this one, and empty its data directory")
	}
	report(Event{State: Taken, Text: "hquorum is taking over now: do not start any ZooKeeper again"})
	return m.Mirror.Release(context.WithoutCancel(ctx))
}
