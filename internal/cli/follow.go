package cli

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/monitor"
)

const (
	// eventPollInterval is the time between two requests for new events. While the server does not answer, it doubles
	// up to maxRetryDelay.
	eventPollInterval, maxRetryDelay = 200 * time.Millisecond, 5 * time.Second
	// maxEventsPerRequest is the size of a page of events.
	maxEventsPerRequest = "1000"
)

// heldEvents is a list of events in the API's format.
type heldEvents struct {
	State  hbasemodel.State  `json:"state"`
	Rows   []json.RawMessage `json:"rows"`
	Missed bool              `json:"missed"`
	Last   uint64            `json:"last"` // the next request continues after this event
}

// followEvents prints the events after afterID as they happen, or only new ones if afterID is empty. It returns nil
// when ctx ends, or when an explicit --timeout has passed. Once the first request has succeeded, it retries after
// connection and server errors.
func (j *job) followEvents(ctx context.Context, path, afterID string) error {
	query := url.Values{"limit": {maxEventsPerRequest}}
	if afterID != "" {
		query.Set("after", afterID)
	}
	following, lost, away := false, false, false
	for wait := eventPollInterval; ctx.Err() == nil; _ = timeouts.Sleep(ctx, wait) {
		var events heldEvents
		err := ask(ctx, j, path, query, &events)
		var refused *refusal
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && (!following || errors.As(err, &refused) && refused.status < http.StatusInternalServerError):
			return err
		case err != nil:
			if !lost {
				j.logf("lost the connection (%v); retrying", err)
			}
			lost, wait = true, min(2*wait, maxRetryDelay)
			continue
		case lost && events.State.Phase == monitor.Starting:
			continue // the server reports no change until it has read the tree
		case lost:
			j.logf("reconnected, after event %s", query.Get("after"))
		case !following:
			j.logf("following %s", j.source)
			if hidden := events.State.Hidden; hidden != "" {
				j.logf("%s", Clean(hidden))
			}
			if j.flags.Changed("timeout") {
				var stop context.CancelFunc
				ctx, stop = context.WithTimeout(ctx, j.timeout)
				defer stop()
			}
			if afterID == "" {
				events.Rows = nil // these happened before the command started
			}
		}
		following, lost, wait = true, false, eventPollInterval
		if gone := events.State.Phase == monitor.Gone; gone != away {
			if away = gone; away {
				j.logf("the quorum cannot be reached (%s); changes will be shown when it is back", events.State.Problem)
			} else {
				j.logf("the quorum is back")
			}
		}
		if events.Missed {
			j.logf("some events were missed")
		}
		for _, e := range events.Rows {
			if err := j.event(e); err != nil {
				return err
			}
		}
		query.Set("after", strconv.FormatUint(events.Last, 10))
	}
	return nil
}
