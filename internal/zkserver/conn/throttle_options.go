package conn

import "time"

// Throttle bounds what all clients of a server together may ask for at once. The zero value
// bounds nothing. The names in parentheses are those of ZooKeeper's settings.
type Throttle struct {
	// Requests is how many writes may be under way; others wait for their turn. 0: any number
	// (zookeeper.request_throttle_max_requests). Reads never wait.
	Requests int
	// Stall is the time between two checks whether a waiting write is stale. 0: 100 ms
	// (zookeeper.request_throttle_stall_time).
	Stall time.Duration
	// StaleAfterTimeout makes a write stale that has waited for longer than its session's
	// timeout (zookeeper.request_stale_latency_check). Its connection is closed, and the write
	// is not done.
	StaleAfterTimeout bool
	// KeepStale has stale writes done all the same
	// (zookeeper.request_throttle_drop_stale=false).
	KeepStale bool
	// OpWait is how long a write may wait; one that has waited longer is refused with
	// THROTTLEDOP. 0: any time (zookeeper.throttled_op_wait_time).
	OpWait time.Duration

	// Large is how many bytes a request may have before it counts as large. 0: none is large
	// (zookeeper.largeRequestThreshold).
	Large int
	// MaxLarge is how many bytes all large requests under way may have together. The connection
	// of one that would exceed it is closed. 0: 100 MiB (zookeeper.largeRequestMaxBytes).
	MaxLarge int64

	// Connections bounds how fast clients may ask for sessions.
	Connections Rate
}

// Valid reports whether no field is negative, and each fraction is between 0 and 1.
func (t Throttle) Valid() bool {
	r := t.Connections
	fraction := func(f float64) bool { return 0 <= f && f <= 1 }
	return min(t.Requests, t.Large, r.Tokens, r.FillCount) >= 0 &&
		t.MaxLarge >= 0 &&
		min(t.Stall, t.OpWait, r.FillTime, r.Freeze) >= 0 &&
		fraction(r.DropIncrease) && fraction(r.DropDecrease) && fraction(r.DecreaseRatio)
}

// Rate bounds how fast clients may ask for sessions, new ones and those that they had: each
// request takes a token out of a bucket, and is refused if the bucket is empty. The zero value
// bounds nothing. The names in parentheses are those of ZooKeeper's settings, which begin with
// zookeeper.connection_throttle_.
type Rate struct {
	// Tokens is how many tokens the bucket holds. 0: no bound (tokens).
	Tokens int
	// FillCount tokens are added every FillTime. 0: 1 token (fill_count).
	FillCount int
	// FillTime is the time in which FillCount tokens are added. 0: 1 ms (fill_time).
	FillTime time.Duration

	// Freeze, if it is not 0, has some requests refused at random before the bucket is empty,
	// and is the time between two changes of that chance (freeze_time).
	Freeze time.Duration
	// DropIncrease is added to the chance when the bucket is empty. 0: 0.02 (drop_increase).
	DropIncrease float64
	// DropDecrease is taken from the chance when the bucket is full enough, see DecreaseRatio.
	// 0: 0.002 (drop_decrease).
	DropDecrease float64
	// DecreaseRatio is the fraction of Tokens that may be missing from a bucket that is full
	// enough (decrease_ratio).
	DecreaseRatio float64
}
