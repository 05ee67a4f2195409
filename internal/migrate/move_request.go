package migrate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/backend"
)

// This file carries a request to move from the command line to the server, over the socket in the server's data
// directory. The server responds with one line of JSON for each event, and one for the result.

// The URL paths that start and cancel a move, on the socket in the server's data directory.
const (
	movePath   = "/move"
	cancelPath = movePath + "/cancel"
)

// cancelTimeout is how long an interrupted command waits for the server to report how the move has ended.
const cancelTimeout = 5 * time.Second

var errMoving = errors.New("another hquorum move is already running")

// moveLine is one line of the server's response: an event, or the final result.
type moveLine struct {
	*Event
	Taken bool   `json:"taken,omitempty"` // hquorum is taking over, or has done so
	End   bool   `json:"end,omitempty"`
	Error string `json:"error,omitempty"`
}

// RequestMove asks the server that runs on dir to replace the ZooKeeper, and calls report with each event. An error
// from report cancels the move, unless the operator has already been asked to stop the ZooKeepers.
func RequestMove(ctx context.Context, dir string, o CutoverOptions, report func(*Event) error) error {
	query := url.Values{"logs": o.Logs, "stopped": o.Stopped}
	if o.DryRun {
		query.Set("dry-run", "true")
	}
	reading, hangUp := context.WithCancel(context.WithoutCancel(ctx))
	defer hangUp()
	defer context.AfterFunc(ctx, func() { // only the server knows whether it is too late to cancel
		time.AfterFunc(cancelTimeout, hangUp)
		response, err := backend.Manage(dir).Order(reading, cancelPath)
		if err != nil {
			hangUp()
			return
		}
		response.Close()
	})()
	response, err := backend.Manage(dir).Order(reading, movePath+"?"+query.Encode())
	if err != nil {
		return err
	}
	defer response.Close()
	return readMoveResponse(ctx, response, report)
}

// readMoveResponse reads the server's response. ctx ends if the operator interrupts the command.
func readMoveResponse(ctx context.Context, response io.Reader, report func(*Event) error) error {
	taken, wasReported := false, false
	for lines := json.NewDecoder(response); ; {
		var line moveLine
		err := lines.Decode(&line)
		taken = taken || line.Taken
		switch {
		case line.Error != "":
			return errors.New(line.Error)
		case ctx.Err() != nil && err != nil && !taken:
			return errors.New("interrupted, and the server has not confirmed that: " +
				"start the ZooKeepers that you stopped only if hquorum status still shows a copy")
		case ctx.Err() != nil && taken:
			return errors.New("hquorum is taking over: do not start any ZooKeeper again; " +
				"hquorum sessions shows which clients are back")
		case err != nil && taken:
			return errors.New("the hquorum server stopped while taking over; its log says why. Start it again, " +
				"and do not start any ZooKeeper. If hquorum status then still shows a copy, " +
				"run hquorum move again with --logs")
		case err != nil:
			return errors.New("the hquorum server stopped before it took over, so nothing has changed; " +
				"its log says why. " +
				"Start it and the ZooKeepers that you stopped, and run hquorum move again")
		case line.End:
			return nil
		}
		if err := report(line.Event); err != nil && !wasReported {
			return err
		}
		wasReported = wasReported || line.State == EventDo
	}
}

// moveFunc performs a move.
type moveFunc func(context.Context, CutoverOptions, func(Event)) error

// RefuseMoves makes a server that has no Copy refuse requests to move, with an explanation.
func RefuseMoves(b *backend.Backend, h Host) {
	registerMoveHandlers(b, func(ctx context.Context, _ CutoverOptions, _ func(Event)) error {
		_, err := h.Stage(ctx).After(CommandMove)
		return cmp.Or(err, errors.New("this server copies nothing: restart it with the line `join` in hquorum.yaml"))
	})
}

// registerMoveHandlers registers the handlers that start and cancel a move.
func registerMoveHandlers(b *backend.Backend, perform moveFunc) {
	var moving atomic.Pointer[context.CancelFunc]
	b.Handle(http.MethodPost+" "+movePath, moveHandler(perform, &moving))
	b.Handle(http.MethodPost+" "+cancelPath, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		if cancel := moving.Load(); cancel != nil {
			(*cancel)()
		}
	}))
}

// moveHandler performs the move, and responds with lines of JSON. While it runs, moving holds the function that cancels
// it.
func moveHandler(perform moveFunc, moving *atomic.Pointer[context.CancelFunc]) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// net/http notices that the client has gone only after the body has been read.
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return
		}
		lines, flush := json.NewEncoder(w), http.NewResponseController(w)
		respond := func(line moveLine) {
			_ = errors.Join(lines.Encode(line), flush.Flush()) // the client may have gone
		}
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		err, first := errMoving, moving.CompareAndSwap(nil, &cancel)
		if first {
			defer moving.Store(nil)
			query := r.URL.Query()
			o := CutoverOptions{DryRun: query.Has("dry-run"), Stopped: query["stopped"], Logs: query["logs"]}
			err = perform(ctx, o, func(e Event) {
				respond(moveLine{Event: &e, Taken: e.State == EventTaken})
			})
		}
		if err != nil {
			respond(moveLine{Error: err.Error()})
			return
		}
		respond(moveLine{End: true})
	})
}
