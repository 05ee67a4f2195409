package quorum

import (
	"sync"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/zk/hosts"
)

// Hosts is a zk.HostProvider that hands out the servers in turn, as they were given:
// names are looked up by the dialler, each time.
type Hosts struct {
	// InVain is called each time all were tried since the last success; nil: nobody
	// is. It must not block.
	InVain func()

	mu      sync.Mutex
	servers []string
	next    int
	tried   int // since the last success
}

var _ zk.HostProvider = (*Hosts)(nil)

// Init implements zk.HostProvider.
func (h *Hosts) Init(servers []string) error {
	h.servers = hosts.Parse(servers)
	return nil
}

// Len implements zk.HostProvider.
func (h *Hosts) Len() int { return len(h.servers) }

// Next says with retryStart that all were tried in vain, upon which the library
// waits for a second.
func (h *Hosts) Next() (server string, retryStart bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if retryStart = h.tried == len(h.servers); retryStart {
		h.tried = 0
		if h.InVain != nil {
			h.InVain()
		}
	}
	h.tried++
	server = h.servers[h.next]
	h.next = (h.next + 1) % len(h.servers)
	return server, retryStart
}

// Connected implements zk.HostProvider.
func (h *Hosts) Connected() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.tried = 0
}
