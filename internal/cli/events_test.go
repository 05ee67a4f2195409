package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
)

func TestFollowReconnectsOnceTheServerHasReadTheTree(t *testing.T) {
	reconnects := map[hbasemodel.Phase]bool{monitor.Starting: false, monitor.Watching: true, monitor.Gone: true}
	for phase, want := range reconnects {
		t.Run(string(phase), func(t *testing.T) {
			t.Parallel()
			var polls atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Query().Has("after") {
					polls.Add(1)
				}
				w.Header().Set("Content-Type", "application/json")
				switch polls.Load() {
				case 0:
					_, _ = fmt.Fprint(w, `{"state":{"phase":"watching"}}`)
				case 1:
					w.WriteHeader(http.StatusBadGateway)
				case 2:
					_, _ = fmt.Fprintf(w, `{"state":{"phase":%q}}`, phase)
				default:
					api.Refuse(w, http.StatusForbidden, "enough") // ends the command
				}
			}))
			defer server.Close()
			_, stderr, err := run(t, nil, "events", "--follow", "--admin", server.URL)
			if !strings.Contains(stderr, "lost the connection") || strings.Contains(stderr, "reconnected") != want {
				t.Errorf("got %q and %v; want a lost connection, and a reconnect: %t", stderr, err, want)
			}
		})
	}
}
