package server

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/member/founding"
	"github.com/hquorum/hquorum/internal/server/config"
)

// starting stands in for a server that does not serve yet. A start can take long if it needs other members, or
// converts data. Meanwhile starting closes client connections at once, so that clients try another server. As the
// admin port's handler, it reports what the server is waiting for.
type starting struct {
	reason atomic.Pointer[string]
	end    func() // releases the listeners to the server
}

// newStarting closes every connection on the listeners until end is called.
func newStarting(o config.Options, listeners []net.Listener) *starting {
	s := &starting{}
	switch {
	case o.Alone():
		s.setReason("opening the database")
		listeners = nil // there is no other server to go to
	case o.Embedded():
		s.setReason("greeting the other members")
	default:
		s.setReason("looking for etcd at " + strings.Join(o.External.Endpoints, ","))
	}
	s.end = sync.OnceFunc(closeConnections(listeners))
	return s
}

func (s *starting) setReason(text string) { s.reason.Store(&text) }

// Run implements zerolog.Hook. The last logged message becomes the reason.
func (s *starting) Run(_ *zerolog.Event, _ zerolog.Level, text string) { s.setReason(text) }

// closeConnections closes every connection on the listeners until stop is called.
func closeConnections(listeners []net.Listener) (stop func()) {
	var all sync.WaitGroup
	for _, l := range listeners {
		all.Go(func() {
			for {
				c, err := l.Accept()
				if err != nil {
					return // stop was called
				}
				c.Close()
			}
		})
	}
	set := func(deadline time.Time) {
		for _, l := range listeners {
			if tcp, ok := l.(*net.TCPListener); ok {
				_ = tcp.SetDeadline(deadline) // cannot fail on an open listener
			}
		}
	}
	return func() {
		set(time.Unix(1, 0))
		all.Wait()
		set(time.Time{})
	}
}

// ServeHTTP reports that the server is alive, but not ready.
func (s *starting) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	reason := *s.reason.Load()
	text, status := api.Starting+reason, http.StatusServiceUnavailable
	switch r.URL.Path {
	case "/healthz":
		status = http.StatusOK
	case "/readyz":
	default:
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(map[string]any{ // the caller may have gone
			"title": http.StatusText(status), "status": status, "detail": text, "problems": startProblems(reason),
		})
		return
	}
	w.Header().Set("Content-Type", "text/plain")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, text+"\n") // the caller may have gone
}

// startProblems returns the doctor's problem if the reason why a member waits is that the majority is lost.
func startProblems(reason string) []doctor.Anomaly {
	if !founding.LacksMajority(reason) {
		return []doctor.Anomaly{}
	}
	lost := doctor.ExamineMembers(&hbasemodel.Membership{Survives: -1}, time.Now())[0]
	lost.Message = "This member cannot start: " + reason + "."
	return []doctor.Anomaly{lost}
}
