package zkserver

import "slices"

// About is what a Server says of itself.
type About struct {
	// ID names it among those that share the store.
	ID string
	// Version is Config.Version.
	Version string
	// Listen are the addresses that it takes clients at, sorted.
	Listen []string
	// MaxClientCnxns bounds the connections from one address; 0: no bound.
	MaxClientCnxns int
	// MaxBuffer is jute.maxbuffer in bytes.
	MaxBuffer int
	// MaxMulti is the longest multi that an active master or a region server may send, in bytes.
	MaxMulti int
	// KeepsDepartures says that it is kept why some ephemeral znodes are gone
	// (Config.Noted).
	KeepsDepartures bool
	// Copy is nil unless the tree is a ZooKeeper's.
	Copy *Copy
	// Former names the servers that run again of the ZooKeeper whose place this one has taken: clients that
	// find them see the past.
	Former []string
}

// About says what this server is.
func (s *Server) About() About {
	a := About{
		ID: s.cfg.ID, Version: s.cfg.Version, MaxClientCnxns: max(s.cfg.MaxClientCnxns, 0), MaxBuffer: s.cfg.MaxBuffer,
		KeepsDepartures: s.cfg.Noted != nil, Copy: s.copyStatus(), MaxMulti: s.maxMulti(),
	}
	s.listeners.mu.Lock()
	defer s.listeners.mu.Unlock()
	for l := range s.listeners.open {
		a.Listen = append(a.Listen, l.Addr().String())
	}
	slices.Sort(a.Listen)
	a.Former = s.formerRunning
	return a
}
