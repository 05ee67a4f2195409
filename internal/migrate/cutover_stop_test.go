package migrate

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkclient/observer"
)

// The leader confirms that the copy is complete, and its connection ends before the next probe. If it has only
// stepped down, it still holds its client port, and the operator must be asked to stop it.
func TestLeaderConfirmsAndDisconnects(t *testing.T) {
	for state, want := range map[ensemble.State]int{ensemble.Runs: 1, ensemble.Stopped: 0} {
		servers := ensemble.New(ensemble.ParseVoters("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2"), nil)
		gone, asked := time.Now(), 0
		s := &stopWatcher{
			cutover: &cutover{Ensemble: servers}, proof: proof{leaderNeededAt: gone, majorityLostAt: gone},
			lastProbe: []ensemble.ProbeResult{{Server: servers.Leader(), State: state}},
			report:    func(e Event) { asked += strings.Count(e.Text, "now stop") },
		}
		e := mirror.Evidence{Ended: gone.Add(20 * time.Millisecond)}
		e.Led, e.Answered = gone.Add(-10*time.Millisecond), gone.Add(10*time.Millisecond)
		if done, err := s.done(e); !done || err != nil || asked != want {
			t.Errorf("leader in state %v: done = %v, %v, after %d requests to stop it; want true after %d",
				state, done, err, asked, want)
		}
	}
}

func TestStopOrderPutsTheLeaderLast(t *testing.T) {
	voters := ensemble.ParseVoters("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2\nserver.5=e:1:2\n" +
		"server.6=f:1:2:observer")
	got := (&cutover{Ensemble: ensemble.New(voters, nil)}).stopOrder(voters.Servers[1])
	if !strings.Contains(got.Command, "in a c d e b;") || !strings.Contains(got.Remedy, "as soon as d stops") {
		t.Errorf("stopOrder = %+v; want b last, and the outage to begin with d", got)
	}
}

func TestProofStartsOverAfterAPause(t *testing.T) {
	voters, began := ensemble.ParseVoters("server.1=a:1:2"), time.Now()
	for gap, want := range map[time.Duration]time.Duration{time.Second: 0, time.Minute: time.Minute} {
		var p proof
		for _, now := range []time.Time{began, began.Add(gap)} {
			p.update(now, voters, voters.Servers[0], func(ensemble.Server) bool { return true })
		}
		if got := p.majorityLostAt.Sub(began); got != want {
			t.Errorf("after a gap of %v, the majority is gone since %v; want %v", gap, got, want)
		}
	}
}

// TestProofHoldsOnlyIfTheLastLeaderConfirmedTheCopy runs scenarios with three servers, of which the third leads. Each
// gives the times at which servers were seen to have stopped, and the final evidence about the leader. Times are in
// milliseconds; 0 means never.
func TestProofHoldsOnlyIfTheLastLeaderConfirmedTheCopy(t *testing.T) {
	const never = 0
	begin := time.Now()
	at := func(ms int) time.Time {
		if ms == never {
			return time.Time{}
		}
		return begin.Add(time.Duration(ms) * time.Millisecond)
	}
	voters := ensemble.ParseVoters("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2")
	for _, c := range []struct {
		scenario         string
		stopped          map[int]string // at which time which servers had stopped
		led, answered    int            // see observer.Answers
		ended            int
		last, all, wrong bool
	}{
		{
			scenario: "one after the other, the leader last, under writes",
			stopped:  map[int]string{1000: "1", 9000: "1 2"}, led: 8990, answered: 9050, ended: 9300, last: true,
			all: true,
		},
		{
			scenario: "the same, and the leader ends before it has answered",
			stopped:  map[int]string{1000: "1", 9000: "1 2"}, led: 8990, answered: 8990, ended: 9001, last: true,
		},
		{
			scenario: "the leader second: the other one may have acknowledged something with it at the end",
			stopped:  map[int]string{1000: "1", 9000: "1 3"}, led: 8900, answered: 8980, ended: 8990, last: true,
		},
		{
			scenario: "all at once",
			stopped:  map[int]string{9000: "1 2 3"}, led: 8900, answered: 8980, ended: 8990, last: true,
		},
		{
			scenario: "both others at once, and the leader ends at its next tick",
			stopped:  map[int]string{9000: "1 2"}, led: 8960, answered: 9050, ended: 11_300, last: true, all: true,
		},
		{
			scenario: "both others at once, and the leader is still connected",
			stopped:  map[int]string{9000: "1 2"}, led: 8960, answered: 9050, last: true, all: true,
		},
		{
			scenario: "the same, and it was not followed for a while",
			stopped:  map[int]string{9000: "1 2"}, led: 6000, answered: 9050, all: true,
		},
		{
			scenario: "the leader first, and the others 300 ms later, which is enough to elect one of them",
			stopped:  map[int]string{1000: "3", 1300: "1 2 3"}, led: 980, answered: 980, ended: 1000,
		},
		{
			scenario: "the leader stands still, and the others write before they stop",
			stopped:  map[int]string{9000: "1", 9500: "1 2"}, led: 1000, answered: 1000, ended: 16_000,
		},
		{
			scenario: "the same, and it wakes when they have stopped",
			stopped:  map[int]string{9000: "1", 9500: "1 2"}, led: 1000, answered: 9600, ended: 9700, all: true,
		},
		{
			scenario: "the leader first: the others had time to elect one of them",
			stopped:  map[int]string{1000: "3", 1500: "1 3"}, led: 980, answered: 980, ended: 1000,
		},
		{
			scenario: "a server seems to have stopped, and acknowledges",
			stopped:  map[int]string{1000: "1", 9000: "1 2"}, led: 9100, answered: 9100, ended: 9300, last: true,
			all: true, wrong: true,
		},
	} {
		var p proof
		for ms := 10; ms <= 20_000; ms += 10 {
			var stopped string
			for since, servers := range c.stopped {
				if ms >= since && len(servers) > len(stopped) {
					stopped = servers
				}
			}
			p.update(at(ms), voters, voters.Servers[2], func(s ensemble.Server) bool {
				return strings.Contains(stopped, s.ID)
			})
		}
		e := mirror.Evidence{Answers: observer.Answers{Led: at(c.led), Answered: at(c.answered)}, Ended: at(c.ended)}
		last, all, wrong := p.noLaterLeader(e), p.allReceived(e), p.refuted(e)
		if last != c.last || all != c.all || wrong != c.wrong {
			t.Errorf("%s: the last leader %v, all told %v, refuted %v", c.scenario, last, all, wrong)
		}
	}
}
