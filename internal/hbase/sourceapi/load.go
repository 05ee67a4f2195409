package sourceapi

import "time"

// Load describes the work and the troubles of one server of the quorum, for up to a minute from At.
type Load struct {
	At time.Time
	// Requests is the number of requests per second, and Slow is the number of slow ones among them.
	Requests, Slow float64
	// SlowWrites counts the writes that took the quorum's store half a second or longer.
	SlowWrites int64
	// Leaders counts the changes of the store's leader. It is -1 if that is not known.
	Leaders int64
	// Refused counts the connections that a connection limit refused.
	Refused int64
	// Away is how long the server served no clients.
	Away time.Duration
}

// Loads is a Historian that knows how busy the quorum was.
type Loads interface {
	// Loads returns the loads from since up to the moment that is shown, the oldest first.
	Loads(since time.Time) ([]Load, error)
}
