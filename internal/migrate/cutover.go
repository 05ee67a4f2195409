package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// This file runs the cutover, which replaces a ZooKeeper ensemble with its copy while clients keep running. Its steps
// are the checks (cutover_check.go), a claim that excludes other quorums (cutover_claim.go), the wait for the operator
// to stop the ZooKeepers (cutover_stop.go), the takeover (cutover_takeover.go), and the wait for the clients
// (cutover_clients.go).
//
// The cutover promises that
//   - nothing changes until a majority of the ensemble's servers has certainly stopped, so that the ensemble can accept
//     no more writes. Until then the operator can cancel the move and start ZooKeeper again;
//   - the copy takes over only if it has every change that any majority can have acknowledged, as proved by the
//     leader's responses or by the logs of a majority. Otherwise the move fails with errUnproven;
//   - it watches the servers until the handover is final, and gives up if a majority of them starts again;
//   - it reports each step, and what to do if a step fails.

// cutover replaces an ensemble with its copy. It can succeed only once.
type cutover struct {
	// Config is the configuration of Server.
	Config   config.Options
	Server   *zkserver.Server
	Mirror   *mirror.Mirror
	Ensemble *ensemble.Ensemble
	// Client configures a client of the ensemble.
	Client zkclient.Options
	// Free returns the free bytes on the disk that holds the tree. It is nil if the tree is in an external etcd.
	Free func() (int64, error)
	// Logs has the log directory of a standalone ZooKeeper that is copied from its files. It is empty for an ensemble.
	Logs []string
	// Members returns the state of hquorum's own servers.
	Members func() *membership.Membership
	Logins  Logins
	// Halt stops Mirror.Run, and waits until it has returned.
	Halt func()
	// Open starts listening for clients. It calls report with the reason if it has to wait for an address.
	Open func(report func(error))
	// Moved is called after the takeover, with the period in which no server accepted clients.
	Moved func(from, until time.Time)
}

// CutoverOptions configure a move.
type CutoverOptions struct {
	// DryRun runs all checks and reports the steps, but does not move.
	DryRun bool
	// Stopped names servers that count as stopped if they do not answer. hquorum cannot see for itself that a
	// server has stopped if its machine is off.
	Stopped []string
	// Logs lists the data directories of the ensemble's servers that can be read from here, each followed by
	// its dataLogDir if it has one. They are read after those servers have stopped.
	Logs []string
}

// errChecksFailed means that the move did not start, because a check failed.
var errChecksFailed = errors.New("the move was not begun")

// pollInterval is the time between two probes of the ensemble.
const pollInterval = 25 * time.Millisecond

// Run performs the move, and reports each step. Until it reports EventTaken, ending ctx cancels the move and leaves
// everything unchanged.
func (m *cutover) Run(ctx context.Context, o CutoverOptions, report func(Event)) error {
	problems := 0
	k, err := parseDeclaredServers(m.Ensemble.Voters(), o)
	if err != nil {
		return fmt.Errorf("%w: %w", errChecksFailed, err)
	}
	for _, e := range m.check(ctx, k) {
		if report(e); e.State == EventProblem {
			problems++
		}
	}
	if problems > 0 {
		return fmt.Errorf("%w: solve %s first", errChecksFailed, countProblems(problems))
	}
	if o.DryRun {
		order := m.stopOrder(m.Ensemble.Leader())
		report(note("in the move itself, you would now "+order.Text, order.Remedy))
		report(note("this was a dry run: do not stop anything yet", ""))
		return nil
	}
	claim, err := m.claim(ctx, report)
	if err != nil {
		return err
	}
	defer claim.release(ctx)
	s := m.newStopWatcher(k, report)
	if err := s.beginProof(ctx); err != nil {
		return err
	}
	err = s.await(ctx)
	switch {
	case errors.Is(err, errUnproven):
		return fmt.Errorf("hquorum has not taken over, and nothing has changed: %w. "+
			"Start the ZooKeepers again, run hquorum move again and stop the leader last, "+
			"or name the data directories of a majority with --logs", err)
	case err != nil:
		return abortError(err)
	}
	began := time.Now()
	logs := k.logsToRead(m.Ensemble.Voters())
	for _, dir := range m.Logs {
		logs = append(logs, persistence.Member{Dir: dir})
	}
	if err := s.takeOver(ctx, logs); err != nil {
		return err
	}
	var served time.Time
	m.Open(func(err error) {
		if served.IsZero() && len(m.Server.Notes().Peers("")) > 0 { // the other members serve the clients meanwhile
			served = time.Now()
		}
		report(instruction("clients cannot connect yet: "+err.Error(), "stop the program that uses the address"))
	})
	for m.Server.Health() != nil && timeouts.Sleep(ctx, time.Millisecond) == nil {
	}
	report(passed("hquorum has taken over, %v after the ensemble stopped", time.Since(began).Round(time.Millisecond)))
	m.Moved(s.majorityLostAt, cmp.Or(served, time.Now()))
	report(note("a reboot or a cluster manager may start the ZooKeepers on their old data",
		"to make that impossible, "+BlockAdvice))
	m.reportClients(ctx, report)
	return nil
}

func countProblems(problems int) string {
	if problems == 1 {
		return "the problem"
	}
	return fmt.Sprintf("the %d problems", problems)
}

// stopOrder returns the instruction to stop the servers, with the order to follow.
func (m *cutover) stopOrder(leader ensemble.Server) Event {
	const keepStopped = "make sure that nothing starts them again (systemctl disable --now)"
	voters := m.Ensemble.Voters()
	if len(voters.Servers) == 1 {
		return instruction("stop the ZooKeeper: "+label(voters.Servers[0]), keepStopped)
	}
	order := slices.DeleteFunc(slices.Clone(voters.Servers), func(s ensemble.Server) bool { return s == leader })
	if len(order) == len(voters.Servers) { // the leader is unknown: it has already stopped
		return instruction("stop the ZooKeepers that still run: "+labels(order), keepStopped)
	}
	order = append(order, leader)
	var hosts []string
	var decisive ensemble.Server
	for i, s := range order {
		hosts = append(hosts, textfmt.ShellQuote(s.Name()))
		if voters.Quorum(func(s ensemble.Server) bool { return slices.Contains(order[i:], s) }) {
			decisive = s
		}
	}
	e := instruction("stop the ZooKeepers, the leader last: "+labels(order),
		"clients wait as soon as "+decisive.Name()+" stops; "+keepStopped)
	e.Command = "for host in " + strings.Join(hosts, " ") + "; do ssh $host systemctl disable --now zookeeper; done"
	return e
}

// declaredServers is what the operator has declared about the ensemble's servers, with --stopped and --logs.
type declaredServers struct {
	// stoppedServers count as stopped if they do not answer (--stopped). withLogs lists the servers whose files can be
	// read here (--logs).
	stoppedServers, withLogs []ensemble.Server
	members                  []persistence.Member // the directories of the servers in withLogs, in the same order
}

// parseDeclaredServers matches the names and directories in o to the ensemble's servers.
func parseDeclaredServers(v ensemble.Voters, o CutoverOptions) (k declaredServers, err error) {
	for _, name := range o.Stopped {
		before := len(k.stoppedServers)
		for _, s := range v.Servers {
			if name == s.Name() || name == s.Election || strings.TrimPrefix(name, "server.") == s.ID {
				k.stoppedServers = append(k.stoppedServers, s)
			}
		}
		if len(k.stoppedServers) == before {
			return k, fmt.Errorf("--stopped %s: the ensemble has %s", name, labels(v.Servers))
		}
	}
	if k.members, err = persistence.Members(o.Logs); err != nil {
		return k, fmt.Errorf("--logs: %w", err)
	}
	for _, m := range k.members {
		i := slices.IndexFunc(v.Servers, func(s ensemble.Server) bool { return s.ID == m.ID })
		if i < 0 {
			return k, fmt.Errorf("--logs %s belongs to server.%s, which has no vote: the ensemble has %s", m.Dir,
				m.ID, labels(v.Servers))
		}
		k.withLogs = append(k.withLogs, v.Servers[i])
	}
	return k, nil
}

// stopped reports whether s counts as stopped if it does not answer.
func (k declaredServers) stopped(s ensemble.Server) bool {
	return slices.Contains(k.stoppedServers, s) || slices.Contains(k.withLogs, s)
}

// logsComplete reports whether every majority includes a server whose log can be read. The logs then have every
// change that any majority can have acknowledged.
func (k declaredServers) logsComplete(v ensemble.Voters) bool {
	return !v.Quorum(func(s ensemble.Server) bool { return !slices.Contains(k.withLogs, s) })
}

// logsToRead returns the servers whose logs have the changes that the copy may lack. It returns nil unless logsComplete
// is true. In that case the leader has proved the copy complete, and the logs may end before the copy does.
func (k declaredServers) logsToRead(v ensemble.Voters) []persistence.Member {
	if !k.logsComplete(v) {
		return nil
	}
	return k.members
}

// label returns a server's name for messages.
func label(s ensemble.Server) string {
	if s.ID == "" {
		return s.Election
	}
	return fmt.Sprintf("%s (server.%s)", s.Name(), s.ID)
}

func labels(all []ensemble.Server) string {
	names := make([]string, len(all))
	for i, s := range all {
		names[i] = label(s)
	}
	return strings.Join(names, ", ")
}

// EventState classifies an Event.
type EventState string

// The states.
const (
	EventOK      EventState = "ok"
	EventNote    EventState = "note"    // for the operator's information
	EventDo      EventState = "do"      // the operator must act now
	EventWarning EventState = "warning" // may cause a failure later
	EventProblem EventState = "problem" // prevents the move; after EventTaken, it means that clients are refused
	EventTaken   EventState = "taken"   // hquorum takes over now; the move can no longer be cancelled
)

// Event is one line of a move's report.
type Event struct {
	State EventState `json:"state"`
	// Text describes a finding or a required action. Remedy suggests what to do about it.
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
	// Command is a shell command that performs the action, if systemd runs the ZooKeepers.
	Command string `json:"command,omitempty"`
}

func passed(format string, args ...any) Event {
	return Event{State: EventOK, Text: fmt.Sprintf(format, args...)}
}

func note(text, remedy string) Event { return Event{State: EventNote, Text: text, Remedy: remedy} }

func instruction(text, remedy string) Event { return Event{State: EventDo, Text: text, Remedy: remedy} }

func warning(text, remedy string) Event {
	return Event{State: EventWarning, Text: text, Remedy: remedy}
}

func problem(text, remedy string) Event {
	return Event{State: EventProblem, Text: text, Remedy: remedy}
}
