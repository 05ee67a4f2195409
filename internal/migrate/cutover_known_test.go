package migrate

import (
	"testing"

	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
)

// The logs of a minority are ignored. They may end before the copy, which the leader proves complete in that case.
func TestLogsThatCount(t *testing.T) {
	voters := ensemble.ParseVoters("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2")
	for n, want := range []int{0, 0, 2, 3} {
		k := known{logged: voters.Servers[:n], members: make([]persistence.Member, n)}
		if got := len(k.rest(voters)); got != want {
			t.Errorf("of %d logs %d count, want %d", n, got, want)
		}
	}
}
