package migrate

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
)

// The leader confirms that the copy is complete, and its connection ends before the next probe. If it has only
// stepped down, it still holds its client port, and the operator must be asked to stop it.
func TestLeaderConfirmsAndDisconnects(t *testing.T) {
	for state, want := range map[ensemble.State]int{ensemble.Runs: 1, ensemble.Stopped: 0} {
		servers := ensemble.New(ensemble.ParseVoters("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2"), nil)
		gone, asked := time.Now(), 0
		s := &stopping{
			cutover: &cutover{Ensemble: servers}, proof: proof{needed: gone, gone: gone},
			seen:   []ensemble.Sight{{Server: servers.Leader(), State: state}},
			report: func(e Event) { asked += strings.Count(e.Text, "now stop") },
		}
		e := mirror.Evidence{Ended: gone.Add(20 * time.Millisecond)}
		e.Led, e.Answered = gone.Add(-10*time.Millisecond), gone.Add(10*time.Millisecond)
		if done, err := s.done(e); !done || err != nil || asked != want {
			t.Errorf("leader in state %v: done = %v, %v, after %d requests to stop it; want true after %d",
				state, done, err, asked, want)
		}
	}
}

func TestOrderOfFive(t *testing.T) {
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
		if got := p.gone.Sub(began); got != want {
			t.Errorf("after a gap of %v, the majority is gone since %v; want %v", gap, got, want)
		}
	}
}
