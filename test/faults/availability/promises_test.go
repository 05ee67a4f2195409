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

// promise checks hquorum's outcome.
type promise func(t *testing.T, got *outcome)

func all(promises ...promise) promise {
	return func(t *testing.T, got *outcome) {
		for _, keep := range promises {
			keep(t, got)
		}
	}
}

var (
	// avoided is promised for one bad member of an external etcd.
	avoided = all(noSessionLost, silentEnd(20*time.Second), named, drops(0), waitsAtMost(5*time.Second),
		fastWithin(15*time.Second))
	// leftOut is promised for one bad server that can send its clients away.
	leftOut = leftWithin(15 * time.Second)
	// abandoned is promised for one that cannot. ZooKeeper's client leaves it after 2/3 of 40 s, and rests up to 2 s.
	abandoned = leftWithin(30 * time.Second)
	// outrun is promised for one that is slow, but still answers within seconds.
	outrun = all(leftOut, noAlarm)
	// tolerated is promised for mild trouble, whether or not the server steps aside for it. It may do so late.
	tolerated = all(noSessionLost, silentEndByTwiceTheTimeout, drops(3), askedOnce, noAlarm)
	// endured is promised if all are slow.
	endured = all(noSessionLost, silentEndByTwiceTheTimeout, drops(0), nobodyIsDown)
	// unharmed is promised if clients need not notice anything.
	unharmed = all(noSessionLost, silentEnd(20*time.Second), drops(0))
)

func leftWithin(limit time.Duration) promise {
	return all(noSessionLost, silentEnd(20*time.Second), named, drops(3), fastWithin(limit))
}

func atMost[T int | time.Duration](t *testing.T, what string, got, want T) {
	t.Helper()
	if got > want {
		t.Errorf("%s: got %v; want at most %v", what, got, want)
	}
}

func drops(most int) promise {
	return func(t *testing.T, got *outcome) { atMost(t, "disconnects", got.disconnects, most) }
}

func noElection(t *testing.T, got *outcome) { atMost(t, "elections", got.elections, 0) }

func noSessionLost(t *testing.T, got *outcome) {
	atMost(t, "expired sessions", got.expired, 0)
	if got.deposed != nil {
		t.Errorf("the Go master has lost its office (%v); want it to stay", got.deposed)
	}
}

func silentEnd(limit time.Duration) promise {
	return func(t *testing.T, got *outcome) {
		for _, s := range got.silent {
			atMost(t, "a silent session's extra time", s.overdue, limit)
		}
	}
}

func silentEndByTwiceTheTimeout(t *testing.T, got *outcome) {
	for _, s := range got.silent {
		atMost(t, "the extra time of a silent session of "+s.timeout.String(), s.overdue, s.timeout+20*time.Second)
	}
}

func fastWithin(limit time.Duration) promise {
	return func(t *testing.T, got *outcome) { atMost(t, "time until the usual speed", got.slow, limit) }
}

func waitsAtMost(limit time.Duration) promise {
	return func(t *testing.T, got *outcome) { atMost(t, "longest wait", max(got.write, got.read), limit) }
}

func wholeWithin(limit time.Duration) promise {
	return func(t *testing.T, got *outcome) { atMost(t, "time until all serve", got.whole, limit) }
}

// followersWait bounds the wait of the writers that began on a follower.
func followersWait(limit time.Duration) promise {
	return func(t *testing.T, got *outcome) { atMost(t, "longest write on a follower", got.followers, limit) }
}

// alarms finds what a server must not say while the quorum serves.
var alarms = regexp.MustCompile(`CRITICAL|read-only|no majority|unreachable|Free some space`)

// noAlarm wants status to raise no alarm, either on a good server or on a victim.
func noAlarm(t *testing.T, got *outcome) {
	for _, status := range []string{got.status, got.ownStatus} {
		_, quorum, found := strings.Cut("\n"+status, "\nquorum ")
		if !found || alarms.MatchString(quorum) {
			t.Errorf("status: got\n%s\nwant a quorum without any of %s", status, alarms)
		}
	}
}

func says(text string) promise {
	return func(t *testing.T, got *outcome) {
		if !strings.Contains(got.status, text) {
			t.Errorf("status: got\n%s\nwant %q", got.status, text)
		}
	}
}

// absence finds the rules of status that report a lost majority, or a member that is down.
var absence = regexp.MustCompile(`\bQ[12]\b`)

func nobodyIsDown(t *testing.T, got *outcome) {
	if !complaints.MatchString(got.status) || absence.MatchString(got.status) {
		t.Errorf("status: got\n%s\nwant a quorum in which no member is down", got.status)
	}
}

// complaints finds the lines of status about the members, after the summary.
var complaints = regexp.MustCompile(`(?ms)^quorum [^\n]*\n(.*?)^server `)

// named wants status to name the victims, and nobody else. Without them, no other voter may fail.
func named(t *testing.T, got *outcome) {
	_, lines, _ := strings.Cut(complaints.FindString(got.status), "\n")
	voter := got.victims[0].etcd != nil || got.others[0].etcd == nil
	for _, s := range slices.Concat(got.victims, got.others) {
		forms := s.name + "|" + s.IP + "|" + lab.Name(s.IP)
		names := regexp.MustCompile(`Q\d+ (Member |On )?(etcd at )?(` + forms + `)\b`)
		if want := slices.Contains(got.victims, s); names.MatchString(lines) != want {
			t.Errorf("status: got\n%s\nwant a complaint about %s (%s): %t", got.status, s.name, s.IP, want)
		}
	}
	if voter {
		says("survives no failure")(t, got)
	}
}
