package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/web/params"
)

// heartbeat is the longest silence of a stream: what is between a client and us
// takes a silent connection for a dead one.
const heartbeat = 15 * time.Second

// stream sends the events behind the id from that are wanted, until the client is
// gone or slow, or the server's life ends.
func (s *service) stream(ctx context.Context, w http.ResponseWriter, from uint64, in *params.EventsInput) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.life, cancel)()

	out := &frames{rc: http.NewResponseController(w), w: w}
	// A browser waits for so many milliseconds before it comes back. Its place is
	// told at once: it may be gone before the first event.
	out.b.WriteString("retry: 1000\n")
	if asked := from; s.lost(asked) {
		from = s.l.Model().LastEvent()
		fmt.Fprintf(&out.b, "id: %d\n", from)
		out.missed(asked)
	} else {
		out.place(from)
	}
	sub := s.l.Model().Subscribe(from)
	for out.send() == nil {
		wait, stop := context.WithTimeout(ctx, heartbeat)
		batch, err := sub.Next(wait)
		stop()
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			out.b.WriteString(": nothing happened\n\n")
		default:
			out.batch(batch, from, in)
			if n := len(batch.Events); n > 0 {
				from = batch.Events[n-1].ID
			}
		}
	}
}

// frames writes server-sent events (HTML Living Standard, 9.2).
type frames struct {
	b  bytes.Buffer
	w  http.ResponseWriter
	rc *http.ResponseController
}

// place tells the client's place and nothing else.
func (f *frames) place(id uint64) { fmt.Fprintf(&f.b, "id: %d\n\n", id) }

// batch writes what is wanted of a batch that follows the event with the id from.
func (f *frames) batch(b hbasemodel.Batch, from uint64, in *params.EventsInput) {
	if b.Missed {
		if len(b.Events) > 0 {
			fmt.Fprintf(&f.b, "id: %d\n", b.Events[0].ID-1)
		}
		f.missed(from)
	}
	sent := true
	for i := range b.Events {
		e := &b.Events[i]
		if sent = in.Wants(e); !sent {
			continue
		}
		fmt.Fprintf(&f.b, "id: %d\n", e.ID)
		if text, err := json.Marshal(e); err == nil {
			f.data(string(e.Kind), text)
		} else {
			f.missed(e.ID - 1)
		}
	}
	if !sent { // or the place would stay behind events that nobody wanted
		f.place(b.Events[len(b.Events)-1].ID)
	}
}

// missed says that what follows an event cannot be told.
func (f *frames) missed(after uint64) {
	text, _ := json.Marshal(Missed{After: after}) // a number
	f.data("missed", text)
}

// data writes the name and the data of an event.
func (f *frames) data(name string, text []byte) {
	fmt.Fprintf(&f.b, "event: %s\ndata: %s\n\n", name, text)
}

// send sends what was written, to a client that takes it in time.
func (f *frames) send() error {
	deadline := f.rc.SetWriteDeadline(time.Now().Add(requestTimeout))
	if deadline != nil && !errors.Is(deadline, http.ErrNotSupported) {
		return deadline
	}
	if _, err := f.b.WriteTo(f.w); err != nil {
		return err
	}
	return f.rc.Flush()
}
