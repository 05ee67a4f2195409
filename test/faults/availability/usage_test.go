//go:build linux

package availability

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
)

// usage is what a server's process holds, by its own metrics.
type usage struct {
	life            string
	fds, goroutines int
	memory          int  // resident, bytes
	forwarded       int  // writes that another server did
	writes          bool // for all
	present         int  // servers that count as up, itself included
}

func (s *server) usage() (usage, error) {
	u := usage{life: s.incarnation()}
	client := http.Client{Transport: &http.Transport{}, Timeout: 10 * time.Second}
	defer client.CloseIdleConnections()
	response, err := client.Get("http://" + s.admin() + "/metrics")
	if err != nil {
		return u, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, 1<<20))
	if err != nil {
		return u, err
	}
	for line := range strings.Lines(string(body)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		figure, _ := strconv.ParseFloat(value, 64) // a comment is none
		switch name {
		case "go_goroutines":
			u.goroutines = int(figure)
		case "hquorum_commit_forwarded_total":
			u.forwarded = int(figure)
		case "hquorum_writes_here":
			u.writes = figure == 1
		case "hquorum_quorum_members_present":
			u.present = int(figure)
		case "process_open_fds":
			u.fds = int(figure)
		case "process_resident_memory_bytes":
			u.memory = int(figure)
		}
	}
	if u.goroutines == 0 {
		return u, fmt.Errorf("%s tells no goroutines", s.name)
	}
	return u, nil
}

func (w *world) usage() ([]usage, error) {
	var out []usage
	for _, s := range w.servers {
		u, err := s.usage()
		if err != nil {
			return nil, err
		}
		out = append(out, u)
	}
	return out, nil
}

// baseline returns the usage once the servers have connected to each other, which they do after their start.
func (w *world) baseline() (base []usage, err error) {
	met := func() bool {
		base, err = w.usage()
		return err != nil || !slices.ContainsFunc(base, func(u usage) bool { return u.present < len(w.servers) })
	}
	if !w.await(served, met) {
		return nil, fmt.Errorf("the servers have not found each other: %+v", base)
	}
	return base, err
}

// spare is how many more goroutines and descriptors a server may have than before there was any client: for connections to
// members that were lost and found again.
const spare = 20

// leftovers checks that the ends of all sessions leave nothing: no lease, no goroutine, no descriptor.
func (w *world) leftovers(base []usage, out *Result) {
	what := ""
	clean := func() bool {
		left, now, err := w.left(base)
		what = left
		if err != nil {
			what = err.Error()
			return false
		}
		for _, u := range now {
			out.Memory = max(out.Memory, u.memory)
		}
		return what == ""
	}
	if !w.await(2*maxTimeout, clean) {
		w.rec.Do(func(seq judge.Seq, _ time.Duration) {
			out.Violations = append(out.Violations, judge.Violation{Property: "P18", Seq: seq, Text: "at the end there are left: " + what})
		})
	}
}

// left says what there is that should not be, "" if nothing is.
func (w *world) left(base []usage) (what string, now []usage, err error) {
	ctx, cancel := context.WithTimeout(w.ctx, 2*time.Second)
	defer cancel()
	client := w.voters[0].etcd
	leases, err := client.Leases(ctx)
	if err != nil {
		return "", nil, err
	}
	if n := len(leases.Leases) - len(w.servers); n > 0 { // each has one
		what += fmt.Sprintf("%d leases ", n)
	}
	if now, err = w.usage(); err != nil {
		return "", nil, err
	}
	for i, u := range now {
		if b := base[i]; b.life == u.life && (u.fds > b.fds+spare || u.goroutines > b.goroutines+spare) {
			what += fmt.Sprintf("%d descriptors and %d goroutines of %s, which had %d and %d ", u.fds, u.goroutines, u.life, b.fds, b.goroutines)
		}
	}
	return what, now, nil
}
