package cli

import (
	"fmt"
	"net/url"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/replay"
)

// timeOf parses a flag for a time before the moment that is shown, and returns it in the API's format.
func (j *job) timeOf(flag, text string) (string, error) {
	at, err := replay.ParseSince(text, j.now, j.env.now().In(j.zone))
	if err != nil {
		return "", fmt.Errorf("--%s: %w", flag, err)
	}
	return at.Format(time.RFC3339Nano), nil
}

// addSince adds --since to the query, if it was given.
func (j *job) addSince(query url.Values) error {
	if j.since == "" {
		return nil
	}
	since, err := j.timeOf("since", j.since)
	query.Set("since", since)
	return err
}
