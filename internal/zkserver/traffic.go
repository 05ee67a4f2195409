package zkserver

import "github.com/hquorum/hquorum/internal/zkserver/conn"

// Traffic returns what clients of this server did that deserves a look, since it
// was started: reads of znodes that Config.CountsAsMissing names and that are not there,
// resumes of sessions that have ended, and how many sessions each host has opened
// in the last minute. Each list holds at most 256 entries, the latest first.
func (s *Server) Traffic() conn.Traffic { return s.hub.Traffic() }
