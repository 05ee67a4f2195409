package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// This file has the events command, which lists the events that a server has kept, or polls for new ones with --follow.

func eventsCommand(e environment) *cobra.Command {
	var follow bool
	var after uint64
	var limit int
	cmd := &cobra.Command{
		Use: "events", Short: "Show what happened: elections, servers that came and went, tables, problems",
		Long: `Shows what happened, the latest last, in all clusters or only in --cluster. With --admin:
everything since the server started, and the day before that if it keeps a history. With --zk:
only new events, with --follow. With --zk-data: the day before the moment.

--follow runs until Ctrl-C or --timeout. If the connection breaks, it says so on stderr and resumes
when the server is back. -o json prints one event per line.`,
		Example: `  hquorum events --admin http://127.0.0.1:8080
  hquorum events --admin http://127.0.0.1:8080 --since 03:00 --until 03:40
  hquorum events --follow
  hquorum events --follow -o json | jq -r 'select(.cause) | .server'`,
	}
	flags := cmd.Flags()
	flags.BoolVarP(&follow, "follow", "f", false, "show new events as they happen")
	flags.Uint64Var(&after, "after", 0,
		"show the events after the one with this id; 0: all that are kept (default: the latest)")
	flags.IntVar(&limit, "limit", 100, "maximum number of events to show, without --follow")
	o := &options{sinceDefault: "all that are kept"}
	return e.apiCommand(cmd, o, func(ctx context.Context, j *job, _ []string) error {
		if follow && j.files.Given() {
			return errors.New("--follow waits for new events, and --zk-data shows past ones: leave out one of them")
		}
		if !follow && j.admin == "" && !j.files.Given() {
			return errors.New("a client port shows only new events: add --follow, or use --admin or --zk-data")
		}
		path := "/events"
		if j.cluster != "" {
			cluster, err := j.selectedCluster(ctx)
			if err != nil {
				return err
			}
			path = clusterPath(cluster, path)
		}
		afterID := ""
		if j.flags.Changed("after") {
			afterID = strconv.FormatUint(after, 10)
		}
		if !follow {
			return j.listEvents(ctx, path, afterID, limit)
		}
		return j.followEvents(ctx, path, afterID)
	})
}

// listEvents prints the events that the server has kept.
func (j *job) listEvents(ctx context.Context, path, afterID string, limit int) error {
	query := url.Values{"limit": {strconv.Itoa(limit)}}
	if afterID != "" {
		query.Set("after", afterID)
	}
	if err := j.addSince(query); err != nil {
		return err
	}
	body, err := j.get(ctx, path, query)
	if err != nil {
		return err
	}
	events, err := decode[eventList](j.apiClient, body)
	if err != nil {
		return err
	}
	if j.output == asTable {
		if err := j.warnIfStale(body); err != nil {
			return err
		}
		if events.Missed && afterID != "" {
			j.note("events were skipped: that id is too old, or another member's; --after 0 shows all that are kept")
		}
		if hidden := events.State.Hidden; hidden != "" {
			j.note("%s.", hidden)
			if len(events.Rows) == 0 {
				return j.page.err
			}
		}
		if len(events.Rows) == 0 && (j.since != "" || !j.past.IsZero()) {
			j.note("no events were recorded in that time")
			return j.page.err
		}
		if len(events.Rows) == 0 && !events.Missed {
			j.note("nothing has happened since the server started; --follow waits for new events")
		}
	}
	for _, raw := range events.Rows {
		if err := j.printClusterEvent(raw); err != nil {
			return err
		}
	}
	if len(events.Rows) == limit {
		j.logf("stopped at %s; --limit shows more", count(limit, "event"))
	}
	return j.page.err
}

// printClusterEvent prints one event.
func (j *job) printClusterEvent(raw []byte) error {
	if j.output != asTable {
		return j.output.line(j.w, raw)
	}
	e, err := decode[hbasemodel.Event](j.apiClient, raw)
	if err != nil {
		return err
	}
	text, look := describeEvent(e)
	when := j.clock(e.Time)
	if e.Late {
		// The event was found by comparing two states, so it may have happened earlier.
		when = "≤ " + when
	}
	j.line("%s  %s  %s  %s", j.paint(cell{fmt.Sprintf("%25s", when), faint}),
		j.paint(cell{fmt.Sprintf("%-23s", e.Kind), look}), Clean(e.Cluster), Clean(text))
	return j.page.err
}

// describeEvent returns the text and the colour of an event.
func describeEvent(e *hbasemodel.Event) (text string, look hue) {
	h := incident.Describe(*e)
	parts := []string{h.Who(), h.Change, h.Why()}
	if h.Replaces() && e.Kind != hbasemodel.RegionServerRestarted {
		parts[1] = h.Detail()
	}
	parts = slices.DeleteFunc(parts, func(p string) bool { return p == "" || p == e.Cluster })
	if n := len(parts) - 1; e.Cause != "" && strings.HasPrefix(e.Note, parts[n]) { // the note begins with the cause
		parts = parts[:n]
	}
	switch text = strings.Join(parts, ", "); {
	case text == "":
		text = e.Note
	case e.Note != "":
		text += ": " + e.Note
	}
	switch {
	case e.Exit == hbasemodel.ExitAborted:
		return text, red
	case e.Kind == hbasemodel.AnomalyRaised:
		return text, severity(doctor.Severity(e.New)).hue
	}
	switch e.Kind {
	case hbasemodel.MasterLost, hbasemodel.RegionServerOffline, hbasemodel.ClusterDown, hbasemodel.ClusterLost,
		hbasemodel.ClusterIDChanged, hbasemodel.MetaLost, hbasemodel.ZnodeBroken, hbasemodel.ProcedureAborted,
		hbasemodel.ViewLost:
		return text, red
	case hbasemodel.MasterElected, hbasemodel.RegionServerOnline, hbasemodel.ClusterUp, hbasemodel.ViewRestored:
		return text, green
	case hbasemodel.RegionServerRestarted, hbasemodel.BackupLeft, hbasemodel.DrainStart, hbasemodel.SwitchFlip:
		return text, amber
	}
	return text, plain
}

const (
	// eventPollInterval is the time between two requests for new events. While the server does not answer, it doubles
	// up to maxRetryDelay.
	eventPollInterval, maxRetryDelay = 200 * time.Millisecond, 5 * time.Second
	// maxEventsPerRequest is the size of a page of events.
	maxEventsPerRequest = "1000"
)

// eventList is a list of events in the API's format.
type eventList struct {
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
	following, disconnected, quorumDown := false, false, false
	for wait := eventPollInterval; ctx.Err() == nil; _ = timeouts.Sleep(ctx, wait) {
		var events eventList
		err := getJSON(ctx, j, path, query, &events)
		var refused *apiError
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && (!following || errors.As(err, &refused) && refused.status < http.StatusInternalServerError):
			return err
		case err != nil:
			if !disconnected {
				j.logf("lost the connection (%v); retrying", err)
			}
			disconnected, wait = true, min(2*wait, maxRetryDelay)
			continue
		case disconnected && events.State.Phase == monitor.Starting:
			continue // the server reports no change until it has read the tree
		case disconnected:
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
		following, disconnected, wait = true, false, eventPollInterval
		if gone := events.State.Phase == monitor.Gone; gone != quorumDown {
			if quorumDown = gone; quorumDown {
				j.logf("the quorum cannot be reached (%s); changes will be shown when it is back", events.State.Problem)
			} else {
				j.logf("the quorum is back")
			}
		}
		if events.Missed {
			j.logf("some events were missed")
		}
		for _, e := range events.Rows {
			if err := j.printClusterEvent(e); err != nil {
				return err
			}
		}
		query.Set("after", strconv.FormatUint(events.Last, 10))
	}
	return nil
}
