package browser

import (
	"net/http"
	"net/http/httptest"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestPageLosesItsServer lets contact.mjs watch the dashboard of a member that is killed, and that hangs.
func TestPageLosesItsServer(t *testing.T) {
	suite.In(t, suite.Views)
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true, Args: []string{"--hbase-checks=false"}})
	playHBase(t, members[1].Addr())
	victim := members[0]
	acts := map[string]func() error{
		"/kill":     func() error { return victim.Kill() },
		"/start":    victim.Restart,
		"/stop":     func() error { return victim.Signal(syscall.SIGSTOP) },
		"/continue": func() error { return victim.Signal(syscall.SIGCONT) },
	}
	cues := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := acts[r.URL.Path]()
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}))
	defer cues.Close()
	runChecks(t, "contact.mjs", 7, "PAGE=http://"+victim.AdminAddr()+"/", "CUES="+cues.URL)
}
