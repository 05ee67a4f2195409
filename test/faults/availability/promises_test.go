//go:build linux

package availability

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/test/harness/lab"
)

// promise is an assertion on the outcome that was measured for hquorum.
type promise func(t *testing.T, got *outcome)

func all(promises ...promise) promise {
	return func(t *testing.T, got *outcome) {
		for _, keep := range promises {
			keep(t, got)
		}
	}
}

var (
	// etcdMemberAvoided is promised for one bad member of an external etcd.
	etcdMemberAvoided = all(noSessionLost, silentExpireWithin(20*time.Second), victimsNamed, maxDisconnects(0),
		waitsAtMost(5*time.Second), fastWithin(15*time.Second))
	// clientsSentAway is promised for one bad server that can still disconnect its clients.
	clientsSentAway = clientsMoveWithin(15 * time.Second)
	// clientsGiveUp is promised for a bad server that cannot disconnect its clients. ZooKeeper's client gives up on it
	// after 2/3 of 40 s, and then waits up to 2 s before it reconnects.
	clientsGiveUp = clientsMoveWithin(30 * time.Second)
	// sentAwayNoAlarm is promised for a server that is slow, but still answers within seconds.
	sentAwayNoAlarm = all(clientsSentAway, noAlarm)
	// tolerated is promised for a mild trouble. The server may step aside for it, possibly late, but it need not.
	tolerated = all(noSessionLost, silentExpireByTwiceTheTimeout, maxDisconnects(3), pinnedReconnectOnce, noAlarm)
	// allSlowTolerated is promised if all servers are slow.
	allSlowTolerated = all(noSessionLost, silentExpireByTwiceTheTimeout, maxDisconnects(0), nobodyIsDown)
	// unharmed is promised if clients need not notice anything.
	unharmed = all(noSessionLost, silentExpireWithin(20*time.Second), maxDisconnects(0))
)

func clientsMoveWithin(limit time.Duration) promise {
	return all(noSessionLost, silentExpireWithin(20*time.Second), victimsNamed, maxDisconnects(3), fastWithin(limit))
}

func atMost[T int | time.Duration](t *testing.T, what string, got, want T) {
	t.Helper()
	if got > want {
		t.Errorf("%s: got %v; want at most %v", what, got, want)
	}
}

func maxDisconnects(most int) promise {
	return func(t *testing.T, got *outcome) { atMost(t, "disconnects", got.disconnects, most) }
}

func noElection(t *testing.T, got *outcome) { atMost(t, "elections", got.elections, 0) }

func noSessionLost(t *testing.T, got *outcome) {
	atMost(t, "expired sessions", got.expired, 0)
	if got.masterLost != nil {
		t.Errorf("the Go master has lost its office (%v); want it to stay", got.masterLost)
	}
}

// silentExpireWithin bounds how long the session of a hung or crashed client may outlive its timeout.
func silentExpireWithin(limit time.Duration) promise {
	return func(t *testing.T, got *outcome) {
		for _, s := range got.silent {
			atMost(t, "a silent session's extra time", s.overdue, limit)
		}
	}
}

func silentExpireByTwiceTheTimeout(t *testing.T, got *outcome) {
	for _, s := range got.silent {
		atMost(t, "the extra time of a silent session of "+s.timeout.String(), s.overdue, s.timeout+20*time.Second)
	}
}

func fastWithin(limit time.Duration) promise {
	return func(t *testing.T, got *outcome) { atMost(t, "time until the usual speed", got.slowFor, limit) }
}

func waitsAtMost(limit time.Duration) promise {
	return func(t *testing.T, got *outcome) { atMost(t, "longest wait", max(got.write, got.read), limit) }
}

func allServeWithin(limit time.Duration) promise {
	return func(t *testing.T, got *outcome) { atMost(t, "time until all serve", got.recovery, limit) }
}

// followersWait bounds the wait of the writers that began on a follower.
func followersWait(limit time.Duration) promise {
	return func(t *testing.T, got *outcome) { atMost(t, "longest write on a follower", got.followers, limit) }
}

// alarms matches the words that a server must not print while the quorum serves.
var alarms = regexp.MustCompile(`CRITICAL|read-only|no majority|unreachable|Free some space`)

// noAlarm checks that hquorum status raises no alarm, either on a healthy server or on a victim.
func noAlarm(t *testing.T, got *outcome) {
	for _, status := range []string{got.status, got.victimStatus} {
		_, quorum, found := strings.Cut("\n"+status, "\nquorum ")
		if !found || alarms.MatchString(quorum) {
			t.Errorf("status: got\n%s\nwant a quorum without any of %s", status, alarms)
		}
	}
}

func statusShows(text string) promise {
	return func(t *testing.T, got *outcome) {
		if !strings.Contains(got.status, text) {
			t.Errorf("status: got\n%s\nwant %q", got.status, text)
		}
	}
}

// memberDownRules matches the doctor's rules for a lost majority and for a member that is down.
var memberDownRules = regexp.MustCompile(`\bQ[12]\b`)

func nobodyIsDown(t *testing.T, got *outcome) {
	if !memberFindings.MatchString(got.status) || memberDownRules.MatchString(got.status) {
		t.Errorf("status: got\n%s\nwant a quorum in which no member is down", got.status)
	}
}

// memberFindings matches the findings about the members, which follow the quorum's summary in hquorum status.
var memberFindings = regexp.MustCompile(`(?ms)^quorum [^\n]*\n(.*?)^server `)

// victimsNamed checks that hquorum status names the victims and no other server. If a victim is a voter, the status
// must also report that the quorum survives no further failure.
func victimsNamed(t *testing.T, got *outcome) {
	_, lines, _ := strings.Cut(memberFindings.FindString(got.status), "\n")
	voter := got.victims[0].etcd != nil || got.others[0].etcd == nil
	for _, s := range slices.Concat(got.victims, got.others) {
		forms := s.name + "|" + s.IP + "|" + lab.Name(s.IP)
		names := regexp.MustCompile(`Q\d+ (Member |On )?(etcd at )?(` + forms + `)\b`)
		if want := slices.Contains(got.victims, s); names.MatchString(lines) != want {
			t.Errorf("status: got\n%s\nwant a complaint about %s (%s): %t", got.status, s.name, s.IP, want)
		}
	}
	if voter {
		statusShows("survives no failure")(t, got)
	}
}
