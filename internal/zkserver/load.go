package zkserver

import "time"

// Load describes how busy a server is.
type Load struct {
	Connections int
	// Lag is how long the tree in memory took to catch up with the store, when last measured.
	Lag time.Duration
}

// Load returns this server's load. It is cheap to call.
func (s *Server) Load() Load {
	return Load{Connections: s.hub.Len(), Lag: time.Duration(s.gauges.lag.Load())}
}
