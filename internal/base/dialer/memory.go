package dialer

import (
	"context"
	"net"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

const (
	// refreshWait is how long after a refresh has begun a look-up still prefers to wait for it.
	refreshWait = 20 * time.Millisecond
	// refreshInterval is the least time between two refreshes of an answer.
	refreshInterval = 500 * time.Millisecond
	// maxRemembered limits the hosts and the answers. A quorum needs a few dozen.
	maxRemembered = 1024
)

// memory holds the last good answers about some hosts. Look-ups refresh them.
type memory struct {
	servers *servers
	// unresolved, if set, is told each name for which no IPv4 address was found.
	unresolved func(name string)

	mu      sync.Mutex
	hosts   map[string]bool // in lower case, with a final dot
	entries map[question]*entry
}

type entry struct {
	answer    *message      // nil before the first one
	asked     time.Time     // when the last refresh began
	refreshed chan struct{} // closed when that refresh has ended
}

func newMemory(s *servers) *memory {
	return &memory{servers: s, hosts: map[string]bool{}, entries: map[question]*entry{}}
}

func (m *memory) remember(address string) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.hosts) < maxRemembered {
		m.hosts[strings.ToLower(strings.TrimSuffix(host, "."))+"."] = true
	}
}

// wanted reports whether the answer to q is worth remembering: if it is about one of the hosts, with any suffix of the
// search list, or a reverse look-up, which etcd makes to check a member's own certificate. m.mu is held.
func (m *memory) wanted(q question) bool {
	for host := range m.hosts {
		if strings.HasPrefix(q.name, host) || q.kind == dnsmessage.TypePTR {
			return len(m.entries) < maxRemembered
		}
	}
	return false
}

// answer returns the answer to query, or nil.
func (m *memory) answer(ctx context.Context, server string, query *message) *message {
	e, remembered := m.refresh(server, query)
	if !remembered {
		return m.servers.ask(server, query)
	}
	var late <-chan time.Time
	if e.answer.conclusive() {
		late = time.After(refreshWait - time.Since(e.asked))
	}
	select {
	case <-e.refreshed:
	case <-late:
	case <-ctx.Done():
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.entries[query.question].answer
}

// refresh asks the name servers in the background if the answer is one to remember, and returns its entry. A refresh
// outlives its look-up, so that a late answer serves the next one.
func (m *memory) refresh(server string, query *message) (_ entry, remembered bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.entries[query.question]
	switch {
	case e == nil && !m.wanted(query.question):
		return entry{}, false
	case e == nil:
		e = &entry{}
		m.entries[query.question] = e
	case time.Since(e.asked) < refreshInterval:
		return *e, true
	}
	refreshed := make(chan struct{})
	e.asked, e.refreshed = time.Now(), refreshed
	go func() {
		defer close(refreshed)
		answer := m.servers.ask(server, query)
		m.mu.Lock()
		defer m.mu.Unlock()
		// A name server that has lost its zone denies that the name exists.
		if answer.found() || !e.answer.conclusive() {
			e.answer = answer
		}
	}()
	return *e, true
}
