package dashboard

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// How a stream is paced.
const (
	// together is how long a stream waits for more changes behind the first one.
	together = 50 * time.Millisecond
	// throughput is how many bytes a second one card may cost: a large one is sent
	// the less often.
	throughput = 128 << 10
	// stuck is when a reader that takes nothing is given up.
	stuck = 20 * time.Second
	// again is when a browser comes back for a stream that broke.
	again = time.Second
)

// update is what one event brings.
type update struct {
	// Now is the server's clock, in milliseconds since the Unix epoch.
	Now int64 `json:"now"`
	// Cards are those that changed; Whole says that they are all there are, in this
	// order: the page is another one than before.
	Cards []renderedCard `json:"cards,omitempty"`
	Whole bool           `json:"whole,omitempty"`
	// Outdated means that the browser must fetch the page again, for its costly cards.
	Outdated bool `json:"outdated,omitempty"`
	// Figures are for the bars. An empty list means that the earlier ones are no longer known.
	Figures []figures `json:"figures,omitzero"`
}

// stream keeps one reader's page up to date.
type stream struct {
	board *board
	page  *page
	w     http.ResponseWriter
	rc    *http.ResponseController
	// have are the cards that the reader has, with their hashes.
	have []renderedCard
	// ready is when a card may be sent again.
	ready      map[string]time.Time
	hasFigures bool // the last figures that were sent are known ones
	// counted is when figures were sent last, sent is when anything was.
	counted, sent time.Time
	// outdated is the last update's Outdated.
	outdated bool
}

// stream serves a page's changes.
func (b *board) stream(w http.ResponseWriter, r *http.Request) {
	if refused, is := refusalOf(r); is {
		http.Error(w, refused.why.Error(), refused.status)
		return
	}
	query := r.URL.Query()
	p := pageAt(query.Get("page"))
	if p == nil {
		http.Error(w, "there is no such page", http.StatusNotFound)
		return
	}
	select {
	case b.streams <- struct{}{}:
		defer func() { <-b.streams }()
	default:
		w.Header().Set("Retry-After", "10")
		http.Error(w, fmt.Sprintf("%d live pages are open already", maxStreams), http.StatusServiceUnavailable)
		return
	}
	have := r.Header.Get("Last-Event-ID")
	if have == "" {
		have = query.Get("have")
	}
	s := &stream{board: b, page: p, w: w, rc: http.NewResponseController(w), have: parseHave(have), ready: map[string]time.Time{}}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // a proxy shall not hold it back
	ended := s.run(r)
	if r.Context().Err() == nil {
		b.log.Debug().Err(ended).Str("page", p.path).Msg("a page's stream ended")
	}
}

// run sends what changes until the reader is gone.
func (s *stream) run(r *http.Request) error {
	ctx := r.Context()
	changes := s.board.l.Changes()
	if err := s.send(fmt.Appendf(nil, "retry: %d\n\n", again.Milliseconds())); err != nil {
		return err
	}
	for {
		late, err := s.look(ctx, r)
		if err != nil {
			return err
		}
		wait := min(s.page.refresh, s.untilHeartbeat())
		if late > 0 {
			wait = min(wait, late)
		}
		if err := await(ctx, changes.Next, wait); err != nil {
			return err
		}
	}
}

// untilHeartbeat returns how long the stream may stay silent. Only sending extends that.
func (s *stream) untilHeartbeat() time.Duration { return slowInterval - time.Since(s.sent) }

// await returns when something changed, or after the wait. The error is ctx's.
func await(ctx context.Context, next func(context.Context) error, wait time.Duration) error {
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if next(waiting) != nil { // the time is up
		return ctx.Err()
	}
	return timeouts.Sleep(ctx, together)
}

// look sends what is not as the reader has it. It gives how long a card that is
// held back has to wait, 0 for none.
func (s *stream) look(ctx context.Context, r *http.Request) (late time.Duration, err error) {
	end, err := s.awaitTurn(ctx)
	if err != nil {
		return 0, err
	}
	defer end()
	v := s.board.view(ctx, s.page, r.URL.Query())
	all := slices.Concat(commonCards, v.cards())
	u := update{Now: v.now.UnixMilli(), Whole: !slices.EqualFunc(s.have, all, func(d renderedCard, id string) bool {
		return d.ID == id
	})}
	cards, err := v.draw(slices.DeleteFunc(slices.Clone(all), isCostly))
	if err != nil {
		return 0, err
	}
	now := time.Now()
	if u.Whole {
		for i, id := range all {
			if isCostly(id) { // empty until it is fetched
				cards = slices.Insert(cards, i, renderedCard{ID: id})
			}
		}
		u.Cards, s.have = cards, cards
	} else {
		for _, c := range cards {
			have := &s.have[slices.IndexFunc(s.have, func(d renderedCard) bool { return d.ID == c.ID })]
			if have.Hash == c.Hash {
				continue
			}
			if hold := s.ready[c.ID].Sub(now); hold > 0 {
				late = max(late, hold)
				continue
			}
			s.ready[c.ID] = now.Add(time.Duration(len(c.HTML)) * time.Second / throughput)
			*have = renderedCard{ID: c.ID, Hash: c.Hash}
			u.Cards = append(u.Cards, c)
		}
	}
	if now.Sub(s.counted) >= fastInterval-together || u.Whole || hasBars(u.Cards) {
		if u.Figures, s.counted = v.figures(cards), now; u.Figures == nil && s.hasFigures {
			u.Figures = []figures{}
		}
		s.hasFigures = len(u.Figures) > 0
	}
	u.Outdated = slices.ContainsFunc(s.have, func(d renderedCard) bool {
		return isCostly(d.ID) && d.Hash != v.revision(d.ID)
	})
	if len(u.Cards) == 0 && u.Figures == nil && u.Outdated == s.outdated && s.untilHeartbeat() > together {
		return late, nil
	}
	return late, s.update(u)
}

// hasBars says that bars were sent anew, which need their figures.
func hasBars(cards []renderedCard) bool {
	return slices.ContainsFunc(cards, func(c renderedCard) bool {
		return c.ID == "grid" || c.ID == "sessions" || c.ID == "servers" || c.ID == "server"
	})
}

// update sends one, empty as the sign that the stream lives.
func (s *stream) update(u update) error {
	s.sent, s.outdated = time.Now(), u.Outdated
	var out bytes.Buffer
	out.WriteString("id: " + formatHave(s.have) + "\ndata: ")
	body := json.NewEncoder(&out) // one line, which it ends
	body.SetEscapeHTML(false)     // the reader parses JSON, and the HTML in it was escaped
	if err := body.Encode(u); err != nil {
		return err
	}
	out.WriteString("\n")
	return s.send(out.Bytes())
}

func (s *stream) send(text []byte) error {
	// A server that has no deadlines has to see to it by itself.
	if err := s.rc.SetWriteDeadline(time.Now().Add(stuck)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	if _, err := s.w.Write(text); err != nil {
		return err
	}
	return s.rc.Flush()
}

// formatHave writes the ids and hashes of cards, parseHave reads them.
func formatHave(cards []renderedCard) string {
	parts := make([]string, 0, len(cards))
	for _, c := range cards {
		parts = append(parts, c.ID+"."+c.Hash)
	}
	return strings.Join(parts, "~")
}

func parseHave(text string) []renderedCard {
	var cards []renderedCard
	for part := range strings.SplitSeq(text, "~") {
		if id, hash, ok := strings.Cut(part, "."); ok {
			cards = append(cards, renderedCard{ID: id, Hash: hash})
		}
	}
	return cards
}
