package migrate

import (
	"context"
	"fmt"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file has the checks that run before a cutover, and in a dry run. Each returns events for the operator. An
// EventProblem prevents the move.

// maxLag is how far the copy may be behind when a move begins.
const maxLag = time.Second

// minFreeBytes is the free disk space that a move requires.
const minFreeBytes = 1 << 30

// check runs all checks that are possible before the move.
func (m *cutover) check(ctx context.Context, k declaredServers) []Event {
	m.awaitCopy(ctx)
	events := []Event{m.checkCopy(k), m.checkSessions(), m.checkSchemes()}
	events = slices.Concat(events, m.checkMembers(), m.checkPeers())
	if m.Mirror.Status().Connected {
		events = slices.Concat(events, m.checkLogins(ctx), m.checkRunning(ctx), m.checkProvable(ctx, k))
	}
	events = append(events, m.checkRivals(ctx)...)
	if m.Free != nil {
		events = append(events, m.checkDisk())
	}
	for _, s := range m.Ensemble.Voters().Observers {
		events = append(events, note("the observer on "+s.Name()+" serves nobody after the move",
			"stop it then, and make sure that its clients also know an address of hquorum"))
	}
	return append(events, otherMonitoring, note(
		"local sessions (localSessionsEnabled) are not moved",
		"they expire, and their clients open new ones",
	))
}

// checkRunning runs the checks that need a running ensemble.
func (m *cutover) checkRunning(ctx context.Context) []Event {
	settings, err := ensemble.AskSettings(ctx, m.Client) // opening its session also yields a digest to compare
	for began := time.Now(); err == nil && m.Mirror.Status().Compared == 0 && time.Since(began) < maxLag; {
		err = timeouts.Sleep(ctx, pollInterval)
	}
	return slices.Concat([]Event{m.checkDigests(), m.checkFourLetterWords(ctx)}, m.checkSettings(settings),
		m.checkAddresses(), m.checkLeader(ctx))
}

// checkProvable checks that the move will be able to see the followers stop. Only the leader can prove that the copy is
// complete, and only after enough followers have stopped to leave it without a majority.
func (m *cutover) checkProvable(ctx context.Context, k declaredServers) []Event {
	voters, leader := m.Ensemble.Voters(), m.Ensemble.Leader()
	if len(m.Logs) > 0 || k.logsComplete(voters) {
		return nil
	}
	unseen := slices.DeleteFunc(slices.Clone(voters.Servers), func(s ensemble.Server) bool {
		return s == leader || k.stopped(s)
	})
	began := time.Now()
	for len(unseen) > 0 && time.Since(began) < unknownDelay && timeouts.Sleep(ctx, pollInterval) == nil {
		for _, result := range m.Ensemble.Probe(ctx) {
			unseen = slices.DeleteFunc(unseen, func(s ensemble.Server) bool {
				return s == result.Server && result.State != ensemble.Unknown
			})
		}
	}
	switch {
	case !voters.Quorum(func(s ensemble.Server) bool { return s == leader || slices.Contains(unseen, s) }):
		return nil
	case len(unseen) == 0:
		return []Event{problem(
			label(leader)+" is a majority by itself, so only its files can show that the copy is complete",
			"name its data directory with --logs",
		)}
	}
	var names []string
	for _, s := range unseen {
		names = append(names, "server."+s.ID)
	}
	return []Event{problem(
		labels(unseen)+" does not answer, and hquorum has not seen it stop",
		"start it again or, if you know that it has stopped, add --stopped "+strings.Join(names, ","),
	)}
}

// checkLeader checks that a majority follows the leader now. The proof starts from that fact when the servers stop.
func (m *cutover) checkLeader(ctx context.Context) []Event {
	const timeout = 5 * time.Second
	if len(m.Logs) > 0 { // a standalone server
		return nil
	}
	for began := time.Now(); !m.Mirror.Ask().Led.After(began) && timeouts.Sleep(ctx, pollInterval) == nil; {
		if time.Since(began) > timeout {
			return []Event{problem(
				"the ensemble accepts no changes",
				"make sure that a majority of its servers follows the leader",
			)}
		}
	}
	return nil
}

// awaitCopy gives the copy time to catch up after a burst of writes.
func (m *cutover) awaitCopy(ctx context.Context) {
	const catchUpTimeout = 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	for m.Mirror.Status().Behind > maxLag/2 && timeouts.Sleep(ctx, pollInterval) == nil {
	}
}

// notConnected is the result of checkCopy if the copy has neither a connection to the leader nor any logs.
var notConnected = problem(
	"hquorum receives nothing from the ensemble's leader",
	"if the ZooKeepers have stopped, start them again, or name the data directories of a majority with --logs; "+
		"if they run, the log of hquorum join says why it cannot reach the leader",
)

func (m *cutover) checkCopy(k declaredServers) Event {
	s := m.Mirror.Status()
	switch {
	case !s.Connected && k.logsComplete(m.Ensemble.Voters()):
		return note(fmt.Sprintf("the copy ends at zxid 0x%x; the rest will come from the logs", int64(s.Zxid)), "")
	case !s.Connected && len(k.withLogs) > 0:
		return problem(
			"a majority without "+labels(k.withLogs)+" may have acknowledged changes that these logs lack",
			"name the data directories of more servers with --logs, a majority of "+labels(m.Ensemble.Voters().Servers),
		)
	case !s.Connected:
		return notConnected
	case s.Behind > maxLag:
		return problem(
			fmt.Sprintf("the copy is %v behind, by %d transactions", s.Behind.Round(time.Millisecond), s.Waiting),
			"wait; if it does not catch up, check the disk of hquorum's etcd",
		)
	}
	return passed("the copy is up to date, at zxid 0x%x", int64(s.Zxid))
}

func (m *cutover) checkDigests() Event {
	if n := m.Mirror.Status().Compared; n > 0 {
		return passed("the copy is correct: the last %d changes match ZooKeeper's digests", n)
	}
	return warning(
		"the copy could not be compared with ZooKeeper's digests",
		"ZooKeeper sends digests since 3.6; for an older one, compare the output of hquorum tree",
	)
}

func (m *cutover) checkSessions() Event {
	longest := time.Duration(0)
	all := slices.DeleteFunc(m.Server.Sessions(), isClaim)
	for _, s := range all {
		longest = max(longest, s.Timeout)
	}
	if allowed := m.Config.MaxSessionTimeout; longest > allowed {
		return problem(
			fmt.Sprintf("clients have session timeouts of up to %v, but hquorum allows only %v", longest, allowed),
			fmt.Sprintf("restart hquorum join with --max-session-timeout %v", longest),
		)
	}
	return passed("%s will continue, with timeouts of up to %v", textfmt.Count(len(all), "session", "sessions"),
		longest)
}

// checkPeers warns about HBase's replication peers, because their region servers tolerate only a short outage.
func (m *cutover) checkPeers() []Event {
	var events []Event
	parents := m.Config.ZnodeParents
	if len(parents) == 0 {
		_, names, _ := m.Server.Read(znode.Root)
		for _, name := range names {
			parents = append(parents, string(znode.Root.Child(name)))
		}
	}
	for _, parent := range parents {
		if _, peers, ok := m.Server.Read(znode.Path(path.Join(parent, "replication", "peers"))); ok && len(peers) > 0 {
			events = append(events, warning(
				fmt.Sprintf("the HBase at %s has replication peers (%s)", parent, strings.Join(peers, ", ")),
				"its region servers stop if they cannot reach the quorum for 15 s: "+
					"have everything ready before you begin",
			))
		}
	}
	return events
}

// checkDisk checks that there is enough free disk space.
func (m *cutover) checkDisk() Event {
	free, err := m.Free()
	switch {
	case err != nil:
		return warning("cannot find out how much disk space is free: "+err.Error(), "")
	case free < minFreeBytes:
		return problem(
			fmt.Sprintf("only %d MB of disk space are free", free>>20),
			"free some space: hquorum writes all changes to this disk",
		)
	}
	return passed("%d MB of disk space are free", free>>20)
}

// checkAddresses checks whether the addresses on which this server will accept clients are in use.
func (m *cutover) checkAddresses() []Event {
	var events []Event
	for _, a := range slices.Concat(m.Config.Listen, m.Config.TLS.Listen) {
		l, err := net.Listen("tcp", a)
		if err != nil {
			events = append(events, passed("%s is used by the ZooKeeper, as expected; "+
				"hquorum takes it when the ZooKeeper stops", a))
			continue
		}
		l.Close()
		events = append(events, note(
			a+" is free, so no ZooKeeper of the ensemble listens there",
			"make sure that clients find hquorum at an address that they know (docs/moving.md)",
		))
	}
	return events
}

// checkSettings compares the settings that the ZooKeeper has reported with hquorum's.
func (m *cutover) checkSettings(settings map[string]string) []Event {
	if len(settings) == 0 {
		return []Event{warning("cannot compare the settings: the ZooKeeper did not answer in time", "try again")}
	}
	events := []Event{m.checkLimits(settings)}
	if settings["tickTime"] == "" {
		return append(events, note(
			"cannot compare the settings other than maxSessionTimeout: 4lw.commands.whitelist lacks conf",
			"unless you have done so, take them over with hquorum join --zoo-cfg",
		))
	}
	port, _ := strconv.Atoi(settings["secureClientPort"]) // 0 if there is none
	if port > 0 && !slices.Contains(schemes(m.Config), "x509") {
		events = append(events, problem(
			fmt.Sprintf("ZooKeeper accepts TLS on port %d, and hquorum does not", port),
			"start hquorum join with --zoo-cfg, or with --listen-tls and a certificate (docs/security.md)",
		))
	}
	if m.Config.SuperDigest == "" {
		events = append(events, note(
			"hquorum has no super user; the ZooKeeper may have one (superDigest)",
			"if it does, start hquorum join with --super-digest and the same value",
		))
	}
	return events
}

// checkLimits compares the settings that affect clients.
func (m *cutover) checkLimits(settings map[string]string) Event {
	c := m.Config
	var differ, flags []string
	for _, here := range []struct {
		name, flag string
		value      int64
	}{
		{"tickTime", "--tick-time", c.TickTime.Milliseconds()},
		{"minSessionTimeout", "--min-session-timeout", c.MinSession().Milliseconds()},
		{"maxSessionTimeout", "--max-session-timeout", c.MaxSessionTimeout.Milliseconds()},
		{"maxClientCnxns", "--max-client-cnxns", int64(c.MaxClientCnxns)},
	} {
		if there := settings[here.name]; there != "" && there != strconv.FormatInt(here.value, 10) {
			differ = append(differ, fmt.Sprintf("%s is %s in ZooKeeper and %d in hquorum", here.name, there,
				here.value))
			flags = append(flags, here.flag+" "+there)
		}
	}
	if len(differ) == 0 {
		return passed("hquorum has the ZooKeeper's settings for clients")
	}
	text := strings.Join(differ, ", ")
	longest, _ := strconv.ParseInt(settings["maxSessionTimeout"], 10, 64)
	if longest < c.MaxSessionTimeout.Milliseconds() {
		text += "; " + config.LongerSessions
	}
	return warning(text, "to keep ZooKeeper's values: hquorum join "+strings.Join(flags, " "))
}

// checkSchemes looks for ACLs with an authentication scheme that is not enabled in hquorum.
func (m *cutover) checkSchemes() Event {
	for scheme, p := range m.Server.Schemes() {
		if scheme == "world" || scheme == "ip" || slices.Contains(schemes(m.Config), scheme) {
			continue
		}
		return problem(
			fmt.Sprintf("the ACL of %s uses the scheme %s, which is not set up in hquorum", p, scheme),
			"use the ZooKeeper's settings: --zoo-cfg, docs/security.md",
		)
	}
	return passed("hquorum supports all schemes that the ACLs use")
}

// schemes returns the authentication schemes that o enables.
func schemes(o config.Options) (all []string) {
	for scheme, is := range map[string]bool{"digest": o.DigestAuth, "x509": o.TLS.Wanted(), "sasl": o.SASL.Wanted()} {
		if is {
			all = append(all, scheme)
		}
	}
	return all
}

// monitoringWords are the four-letter words that the move tries. The others reset counters, or can stall a server.
var monitoringWords = []string{"conf", "cons", "dirs", "dump", "envi", "isro", "mntr", "ruok", "stat", "wchs"}

// checkMembers warns about hquorum's members and etcd endpoints that are down.
func (m *cutover) checkMembers() (events []Event) {
	const remedy = "start it first: the move fails if hquorum loses its majority"
	all := m.Members()
	for _, member := range all.Members {
		if !member.Up {
			events = append(events, warning("hquorum's member "+member.Name+" "+member.Problem, remedy))
		}
	}
	for _, member := range all.Etcd {
		if !member.Up {
			events = append(events, warning("etcd at "+member.Endpoint+" "+member.Problem, remedy))
		}
	}
	return events
}

// checkFourLetterWords warns about the four-letter words that ZooKeeper answers and hquorum will refuse.
func (m *cutover) checkFourLetterWords(ctx context.Context) Event {
	allowed := m.Config.Whitelist
	refused := slices.DeleteFunc(slices.Clone(monitoringWords), func(word string) bool {
		return slices.Contains(allowed, word) || slices.Contains(allowed, "*") ||
			word == "isro" && m.Config.ReadOnlyMode
	})
	lost, err := ensemble.AnsweredWords(ctx, m.Client, refused)
	switch {
	case err != nil:
		return warning("cannot find out which four-letter words ZooKeeper answers: "+err.Error(),
			"make sure that --4lw-whitelist has those that your monitoring uses, such as mntr")
	case len(lost) > 0:
		return warning(
			"ZooKeeper answers "+strings.Join(lost, ", ")+", and hquorum will not: monitoring that uses them stops",
			"to keep them: hquorum join --4lw-whitelist "+strings.Join(slices.Concat(allowed, lost), ","))
	}
	return passed("hquorum answers the four-letter words that monitoring can use now")
}

// otherMonitoring is a note about the sources of metrics whose use the move cannot detect.
var otherMonitoring = note("JMX ends with ZooKeeper, and so do the ports of its AdminServer and its metrics",
	"point monitoring that uses them at --admin-listen, which serves /commands and /metrics")
