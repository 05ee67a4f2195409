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

// This file serves earlier moments. For each requested moment, it replays the history's files into a tree, and runs a
// separate monitor on it. Requests read the files one at a time, and only a few moments stay in memory.

const (
	// maxPastViews limits the moments in memory, because each one has its own tree. idleTimeout is how long an unused
	// moment is kept.
	maxPastViews = 2
	idleTimeout  = time.Minute
	// readTimeout bounds the time to load a moment.
	readTimeout = time.Minute
	// maxPastBytes limits the znodes that one request holds in a process that also serves the quorum. A view with more
	// than largeViewBytes of them is evicted before another one is loaded.
	maxPastBytes   = 128 << 20
	largeViewBytes = maxPastBytes / 4
)

// pastViews serves the past. A request with at=TIME sees the quorum as it was at that time.
type pastViews struct {
	o       replay.Options // At is set for each view
	present *monitor.Monitor
	ctx     context.Context
	// serve returns the handler for one moment.
	serve func(l *monitor.Monitor) http.Handler

	turn chan struct{} // capacity 1; held by the request that reads the files

	mu      sync.Mutex  // guards cached and now
	cached  []*pastView // the most recently used view is last
	now     time.Time   // see shareNow
	running supervisor.Group
}

// wait blocks until nothing reads the past any more. Call it after m.ctx has ended.
func (m *pastViews) wait() {
	m.mu.Lock()
	m.cached = nil // getOrLoad adds nothing after m.ctx has ended
	m.mu.Unlock()
	m.running.Wait()
}

// pastView holds one moment in memory until its context ends.
type pastView struct {
	context.Context
	at        string // the requested point, as a string
	pointOnly bool   // the doctor has not followed the replay
	quorum    *replay.Quorum
	monitor   *monitor.Monitor
	handler   http.Handler
	end       context.CancelFunc
	idleTimer *time.Timer // ends the view after idleTimeout
}

// handler returns a handler that serves requests for the past, and passes all others to next.
func (m *pastViews) handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query, isAPI := r.URL.Query(), isAPI(r)
		atText := query.Get("at")
		switch {
		case atText != "":
		case !m.present.IsPast() && needsHistory(r.URL.Path):
			atText = "now"
		case r.URL.Path == incidentPage: // pin the time, so that the URL means the same tomorrow
			atText = replay.Point{Time: m.present.Now()}.String()
		default:
			next.ServeHTTP(w, r)
			return
		}
		at, err := canonical(query, atText, isAPI, time.Now())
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
		if isAPI && atText == "now" {
			at.Time = m.shareNow(at.Time)
		}
		shown, err := m.view(r.Context(), moment{at, earlyStart(r.URL.Path, query, at), onlyChanges(r.URL.Path)})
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
		shown, err := m.view(ctx, moment{Point: replay.Point{Time: m.shareNow(asked)}, pointOnly: true})
		if err != nil {
			end()
			return nil, nil, err
		}
		if trusted {
			return shown.monitor.Unrestricted(), end, nil
		}
		return shown.monitor.Public(), end, nil
	}
}

// moment is what a view shows. since and pointOnly are used in replay.Options.
type moment struct {
	replay.Point
	since     time.Time
	pointOnly bool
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
func canonical(query url.Values, atText string, isAPI bool, now time.Time) (at replay.Point, err error) {
	zone, err := time.LoadLocation(cmp.Or(query.Get("zone"), "Local"))
	if err != nil {
		return at, err
	}
	now = now.In(zone)
	query.Del("zone")
	if at, err = replay.Parse(atText, now); err != nil || isAPI {
		return at, err
	}
	if began, err := replay.Parse(query.Get("since"), now); err == nil && began.Time.After(at.Time) && isClock(atText) {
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
	return onlyChanges(path) || path == incidentPage ||
		strings.HasPrefix(path, "/v1/clusters/") && strings.HasSuffix(path, "/incident")
}

// onlyChanges reports whether a request for path is about changes of znodes, and needs no findings.
func onlyChanges(path string) bool { return path == "/v1/history" || path == "/v1/diff" }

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

// oldestIn returns a function that caches replay.Oldest for dir. A longer history has more files to list, so its result
// is cached for longer.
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

// newPastViews returns the views of the history that o names. It ignores o.At. present is the monitor for the
// quorum's current or last known state.
func newPastViews(ctx context.Context, present *monitor.Monitor, o replay.Options, log zerolog.Logger) *pastViews {
	return &pastViews{
		o: o, present: present, ctx: ctx, turn: make(chan struct{}, 1),
		serve: func(l *monitor.Monitor) http.Handler { return newHandler(ctx, l, o.Dir, nil, log) },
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

// shareNow returns the moment to show for a request for the present that arrived at the time asked. The result is never
// before that time. Requests that have waited for their turns together get the same moment, so that it is loaded only
// once.
func (m *pastViews) shareNow(asked time.Time) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.now.Before(asked) || m.now.After(time.Now()) { // the clock may have been set back
		waited := max(time.Since(asked)-history.Delay, 0)
		m.now = asked.Add(waited.Truncate(time.Millisecond))
	}
	return m.now
}

// view returns the view of a moment. For a very recent moment, it first waits for the history to be written.
func (m *pastViews) view(ctx context.Context, at moment) (*pastView, error) {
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
	shown, err := m.getOrLoad(at)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(shown, cancel)()
	for changes := shown.monitor.Changes(); ; {
		switch state := shown.monitor.State(); state.Phase {
		case monitor.Watching:
			return shown, nil
		case monitor.Gone:
			defer shown.end()
			return nil, cmp.Or(shown.monitor.Away(), errors.New(state.Problem))
		}
		if err := changes.Next(ctx); err != nil {
			if shown.Err() != nil {
				return nil, errBusy
			}
			shown.end() // requests take turns, so no other one waits for it
			return nil, errors.New("the past takes too long to load here: read it with --zk-data " + m.o.Dir)
		}
	}
}

// getOrLoad returns the cached view of a moment, or starts loading a new one.
func (m *pastViews) getOrLoad(at moment) (*pastView, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.ctx.Err(); err != nil {
		return nil, err
	}
	name := at.String() + " " + at.since.String()
	i := slices.IndexFunc(m.cached, func(h *pastView) bool {
		return h.at == name && (at.pointOnly || !h.pointOnly) && h.Err() == nil && h.idleTimer.Reset(idleTimeout)
	})
	if i >= 0 {
		shown := m.cached[i]
		m.cached = append(slices.Delete(m.cached, i, i+1), shown)
		return shown, nil
	}
	for _, h := range m.cached {
		if h.quorum.Bytes() > largeViewBytes {
			h.end()
		}
	}
	o := m.o
	o.At, o.Since, o.PointOnly = at.Point, at.since, at.pointOnly
	quorum, err := replay.New(o)
	if err != nil {
		return nil, err
	}
	l := monitor.New(monitor.Options{
		Quorum: quorum, Past: quorum, Present: m.present, Parents: o.Roots, Events: replay.Events, Log: zerolog.Nop(),
	})
	shown := &pastView{at: name, pointOnly: at.pointOnly, quorum: quorum, monitor: l, handler: m.serve(l)}
	shown.Context, shown.end = context.WithCancel(m.ctx)
	shown.idleTimer = time.AfterFunc(idleTimeout, shown.end)
	context.AfterFunc(shown, func() {
		shown.idleTimer.Stop()
		m.mu.Lock()
		defer m.mu.Unlock()
		m.cached = slices.DeleteFunc(m.cached, func(h *pastView) bool { return h == shown })
	})
	m.running.Go(shown, func() { _ = l.Run(shown) })
	if m.cached = append(m.cached, shown); len(m.cached) > maxPastViews {
		m.cached[0].end()
	}
	return shown, nil
}

// recall gives the present monitor what the history knows about the time before this server started at began. It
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
			m.present.Recall(before.monitor)
			before.end()
		}
		return
	}
}
