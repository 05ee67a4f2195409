package timeouts

import "time"

// Slack returns by how much a slow disk extends Silence and Request. flush is its longest recent flush, including the
// one that is still waiting. A disk that hangs gets none.
//
// Slack never extends Stale or Lease, so it has no part in safety.
func (l Limits) Slack(flush time.Duration) time.Duration {
	if flush < Slow || flush >= l.Silence*3/4 {
		return 0
	}
	return min(slackFlushes*flush, 2*l.Silence)
}
