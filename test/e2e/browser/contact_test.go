package browser

import (
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestPageLosesItsServer runs contact.mjs against the dashboard of a member that is killed or paused.
func TestPageLosesItsServer(t *testing.T) {
	suite.In(t, suite.Views)
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true, Args: []string{"--hbase-checks=false"}})
	writeHBaseZnodes(t, members[1].Addr())
	victim := members[0]
	actions := map[string]func() error{
		"/kill":     func() error { return victim.Kill() },
		"/start":    victim.Restart,
		"/stop":     func() error { return victim.Signal(syscall.SIGSTOP) },
		"/continue": func() error { return victim.Signal(syscall.SIGCONT) },
	}
	control := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := actions[r.URL.Path]()
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}))
	defer control.Close()
	runChecks(t, "contact.mjs", 7, "PAGE=http://"+victim.AdminAddr()+"/", "CUES="+control.URL)
}
