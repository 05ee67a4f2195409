package web

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/web/dashboard"
	"github.com/hquorum/hquorum/internal/zkserver/history"
)

const (
	// maxPastViews limits the moments in memory, because each one has its own tree. idleTimeout is how long an unused
	// moment is kept.
	maxPastViews = 2
	idleTimeout  = time.Minute
	// readTimeout bounds the time to load a moment.
	readTimeout = time.Minute
	// maxPastBytes limits the znodes that one question holds in a process that also serves the quorum. A view with more
	// than largeViewBytes of them makes way before another one is loaded.
	maxPastBytes   = 128 << 20
	largeViewBytes = maxPastBytes / 4
)

// pastViews serves the past. A request with at=TIME sees the quorum as it was at that time.
type pastViews struct {
	o       replay.Options // At is set for each view
	present *monitor.Monitor
	life    context.Context
	// serve returns the handler for one moment.
	serve func(l *monitor.Monitor) http.Handler

	turn chan struct{} // capacity 1; held by the request that reads the files

	mu      sync.Mutex
	held    []*pastView // the most recently used view is last
	now     time.Time   // see shareNow
	running supervisor.Group
}

// wait blocks until nothing reads the past any more. Call it after life has ended.
func (m *pastViews) wait() {
	m.mu.Lock()
	m.held = nil // hold adds nothing after life has ended
	m.mu.Unlock()
	m.running.Wait()
}

// pastView holds one moment in memory until its context ends.
type pastView struct {
	context.Context
	at      string // the requested point, as a string
	quorum  *replay.Quorum
	lookout *monitor.Monitor
	handler http.Handler
	end     context.CancelFunc
	unused  *time.Timer // ends the view after idleTimeout
}

// beside returns a handler that serves requests for the past, and passes all others to next.
func (m *pastViews) beside(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query, isAPI := r.URL.Query(), isAPI(r)
		said := query.Get("at")
		switch {
		case said != "":
		case !m.present.IsPast() && needsHistory(r.URL.Path):
			said = "now"
		case r.URL.Path == incidentPage: // pin the time, so that the URL means the same tomorrow
			said = replay.Point{Time: m.present.Now()}.String()
		default:
			next.ServeHTTP(w, r)
			return
		}
		at, err := canonical(query, said, isAPI, time.Now())
		if err != nil {
			refuse(next, w, r, http.StatusUnprocessableEntity, err)
			return
		}
		// The menu's link to the incident page has no times. Do not redirect it, so that the page links to the
		// present.
		current := !r.URL.Query().Has("at") && !r.URL.Query().Has("since")
		if query.Encode() != r.URL.Query().Encode() && !isAPI && !current {
			// http.Redirect would add the path, which lacks the prefix that a proxy has stripped.
			w.Header().Set("Location", "?"+query.Encode())
			w.WriteHeader(http.StatusFound)
			return
		}
		end, err := m.awaitTurn(r.Context())
		if err != nil {
			refuse(next, w, r, http.StatusServiceUnavailable, err)
			return
		}
		defer end()
		if isAPI && said == "now" {
			at.Time = m.shareNow(at.Time)
		}
		shown, err := m.show(r.Context(), moment{at, earlyStart(r.URL.Path, query, at)})
		if !needsHistory(r.URL.Path) { // the answer reads no more files, and may be a stream
			end()
		}
		if err != nil {
			refuse(next, w, r, http.StatusNotFound, err)
			return
		}
		if isAPI { // the API does not know this parameter
			query.Del("at")
			r = r.Clone(r.Context())
			r.URL.RawQuery = query.Encode()
		}
		shown.handler.ServeHTTP(w, r)
	})
}

// recent returns dashboard.Options.Recent, for visitors or for trusted readers.
func (m *pastViews) recent(trusted bool) func(context.Context) (*monitor.Monitor, func(), error) {
	return func(ctx context.Context) (l *monitor.Monitor, end func(), err error) {
		asked := time.Now()
		if end, err = m.awaitTurn(ctx); err != nil {
			return nil, nil, err
		}
		shown, err := m.show(ctx, moment{Point: replay.Point{Time: m.shareNow(asked)}})
		if err != nil {
			end()
			return nil, nil, err
		}
		if trusted {
			return shown.lookout.Unrestricted(), end, nil
		}
		return shown.lookout.Public(), end, nil
	}
}

// moment is what a view shows. See replay.Options for since.
type moment struct {
	replay.Point
	since time.Time
}

// earlyStart returns the start of a requested incident if a usual view does not go back that far, or else zero.
func earlyStart(path string, query url.Values, at replay.Point) time.Time {
	end := cmp.Or(at.Time, time.Now())
	since, err := time.Parse(time.RFC3339, query.Get("since"))
	if err != nil {
		last, _ := time.ParseDuration(query.Get("last")) // the default is short
		since = end.Add(-last)
	}
	if !strings.HasSuffix(path, incidentPage) || end.Sub(since) <= replay.LookBack {
		return time.Time{}
	}
	return since
}

// canonical parses the requested moment. For a dashboard request, it also rewrites at and since in query as absolute
// values, so that a link means the same tomorrow.
func canonical(query url.Values, said string, isAPI bool, now time.Time) (at replay.Point, err error) {
	zone, err := time.LoadLocation(cmp.Or(query.Get("zone"), "Local"))
	if err != nil {
		return at, err
	}
	now = now.In(zone)
	query.Del("zone")
	if at, err = replay.Parse(said, now); err != nil || isAPI {
		return at, err
	}
	if began, err := replay.Parse(query.Get("since"), now); err == nil && began.Time.After(at.Time) && isClock(said) {
		at.Time = now // the period has begun today, and its end is yet to come
	}
	query.Set("at", at.String())
	if since := query.Get("since"); since != "" {
		end := at.Time
		if at.Zxid != 0 {
			end = now
		}
		began, err := replay.ParseSince(since, end, now)
		if err != nil {
			return at, err
		}
		query.Set("since", replay.Point{Time: began}.String())
	}
	return at, nil
}

// isClock matches a time of day without a date.
var isClock = regexp.MustCompile(`^\s*\d\d?(:\d\d){1,2}\s*$`).MatchString

// incidentPage is the path of the dashboard's incident page.
const incidentPage = "/incident"

// needsHistory reports whether a request for path can be answered only from the history's files.
func needsHistory(path string) bool {
	return path == "/v1/history" || path == "/v1/diff" || path == incidentPage ||
		strings.HasPrefix(path, "/v1/clusters/") && strings.HasSuffix(path, "/incident")
}

func isAPI(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, "/v1/") }

// refuse sends an error response. A browser gets the error on a dashboard page of the present.
func refuse(present http.Handler, w http.ResponseWriter, r *http.Request, status int, why error) {
	if isAPI(r) || !strings.Contains(r.Header.Get("Accept"), "text/html") {
		refusePlainly(w, r, status, why.Error())
		return
	}
	present.ServeHTTP(w, dashboard.Refused(r, status, why))
}

// withoutPast serves the present, and answers requests for the past with the error why.
func withoutPast(present http.Handler, why string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("at") {
			refuse(present, w, r, http.StatusNotFound, errors.New(why))
			return
		}
		present.ServeHTTP(w, r)
	})
}

// historyOptions returns the dashboard's options for the history in dir, which is empty if there is no history.
func historyOptions(dir string) dashboard.Options {
	if dir == "" {
		return dashboard.Options{}
	}
	return dashboard.Options{
		Remembers: true,
		Load: func(since time.Time) []sourceapi.Load {
			all, _ := replay.Loads(dir, since) // leave out what cannot be read
			return all
		},
		Down:   func(since time.Time) []incident.Absence { return replay.Downtimes(dir, since) },
		Oldest: oldestIn(dir),
	}
}

// oldestIn returns replay.Oldest for dir. The longer the history is, the more files that lists, and the longer its result
// is reused.
func oldestIn(dir string) func() time.Time {
	var mu sync.Mutex
	var oldest, asked time.Time
	return func() time.Time {
		mu.Lock()
		defer mu.Unlock()
		if oldest.IsZero() || time.Since(asked) > min(asked.Sub(oldest)/1000, time.Minute) {
			oldest, asked = replay.Oldest(dir), time.Now()
		}
		return oldest
	}
}

// newPastViews returns the views of the history that o names. It ignores o.At. present is the lookout for the
// quorum's current or last known state.
func newPastViews(ctx context.Context, present *monitor.Monitor, o replay.Options, log zerolog.Logger) *pastViews {
	return &pastViews{
		o: o, present: present, life: ctx, turn: make(chan struct{}, 1),
		serve: func(l *monitor.Monitor) http.Handler { return show(ctx, l, o.Dir, nil, log) },
	}
}

var errBusy = errors.New("too many requests for the past at once: try again")

// awaitTurn waits until no other request reads the files, because each reader builds its own tree. The turn lasts until
// end is called, or for readTimeout, so that a request that hangs does not keep it.
func (m *pastViews) awaitTurn(ctx context.Context) (end func(), err error) {
	select {
	case m.turn <- struct{}{}:
	case <-time.After(readTimeout):
		return nil, errBusy
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	turn, end := context.WithTimeout(context.Background(), readTimeout)
	context.AfterFunc(turn, func() { <-m.turn })
	return end, nil
}

// shareNow returns the moment to show for a request for the present that came at asked. It is never earlier. Requests
// that have waited for their turns together get the same moment, so that it is loaded only once.
func (m *pastViews) shareNow(asked time.Time) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.now.Before(asked) || m.now.After(time.Now()) { // the clock may have been set back
		waited := max(time.Since(asked)-history.Delay, 0)
		m.now = asked.Add(waited.Truncate(time.Millisecond))
	}
	return m.now
}

// show returns the view of a moment. For a very recent moment, it first waits for the history to be written.
func (m *pastViews) show(ctx context.Context, at moment) (*pastView, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if !at.Time.After(time.Now()) { // a change may not have reached the files yet
		if err := timeouts.Sleep(ctx, time.Until(at.Time.Add(history.Delay))); err != nil {
			return nil, err
		}
	}
	return m.read(ctx, at)
}

// read returns the view of a moment as soon as it is loaded. If ctx ends first, so does the loading.
func (m *pastViews) read(ctx context.Context, at moment) (*pastView, error) {
	shown, err := m.hold(at)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(shown, cancel)()
	for changes := shown.lookout.Changes(); ; {
		switch state := shown.lookout.State(); state.Phase {
		case monitor.Watching:
			return shown, nil
		case monitor.Gone:
			defer shown.end()
			return nil, cmp.Or(shown.lookout.Away(), errors.New(state.Problem))
		}
		if err := changes.Next(ctx); err != nil {
			if shown.Err() != nil {
				return nil, errBusy
			}
			shown.end() // requests take turns, so nobody else awaits it
			return nil, errors.New("the past takes too long to load here: read it with --zk-data " + m.o.Dir)
		}
	}
}

// hold returns the cached view of a moment, or starts loading a new one.
func (m *pastViews) hold(at moment) (*pastView, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.life.Err(); err != nil {
		return nil, err
	}
	name := at.String() + " " + at.since.String()
	i := slices.IndexFunc(m.held, func(h *pastView) bool {
		return h.at == name && h.Err() == nil && h.unused.Reset(idleTimeout)
	})
	if i >= 0 {
		shown := m.held[i]
		m.held = append(slices.Delete(m.held, i, i+1), shown)
		return shown, nil
	}
	for _, h := range m.held {
		if h.quorum.Bytes() > largeViewBytes {
			h.end()
		}
	}
	o := m.o
	o.At, o.Since = at.Point, at.since
	quorum, err := replay.New(o)
	if err != nil {
		return nil, err
	}
	l := monitor.New(monitor.Options{
		Quorum: quorum, Past: quorum, Present: m.present, Parents: o.Roots, Events: replay.Events, Log: zerolog.Nop(),
	})
	shown := &pastView{at: name, quorum: quorum, lookout: l, handler: m.serve(l)}
	shown.Context, shown.end = context.WithCancel(m.life)
	shown.unused = time.AfterFunc(idleTimeout, shown.end)
	context.AfterFunc(shown, func() {
		shown.unused.Stop()
		m.mu.Lock()
		defer m.mu.Unlock()
		m.held = slices.DeleteFunc(m.held, func(h *pastView) bool { return h == shown })
	})
	m.running.Go(shown, func() { _ = l.Run(shown) })
	if m.held = append(m.held, shown); len(m.held) > maxPastViews {
		m.held[0].end()
	}
	return shown, nil
}

// recall gives the present lookout what the history knows about the time before this server started at began. It
// returns when it is done, or when ctx ends.
func (m *pastViews) recall(ctx context.Context, began time.Time) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	for ; ctx.Err() == nil; _ = timeouts.Sleep(ctx, 50*time.Millisecond) {
		runs, err := history.Runs(m.o.Dir, began)
		if _, seen := m.present.Model().Observed(); err != nil || !seen || len(runs) == 0 {
			continue
		}
		if before, err := m.read(ctx, moment{Point: replay.Point{Time: runs[0].Since}}); err == nil {
			m.present.Recall(before.lookout)
			before.end()
		}
		return
	}
}
