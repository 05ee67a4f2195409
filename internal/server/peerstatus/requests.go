package peerstatus

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
)

// This file holds the HTTP requests between the servers, which run over TLS on the relay's port. Most of them collect
// what only one server knows: the sessions, watches and traffic of its own clients, its load, and when it did not
// serve.

const (
	reportPath   = "/report"
	sessionsPath = "/sessions"
	watchesPath  = "/watches"
	loadsPath    = "/loads"
	// maxCacheAge is how long answers are reused, so that many open dashboard pages cost no more than one.
	maxCacheAge = 500 * time.Millisecond
)

// trust returns how the servers authenticate each other.
func (o Options) trust() relay.Trust {
	return relay.Trust{Secret: o.Server.Replica().Secret, Members: o.Members}
}

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// dialTLS returns a dial function that does the TLS handshake itself, so that net/http sees a plain connection.
func dialTLS(trust relay.Trust) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		config, err := trust.QuestionConfig()
		if err != nil {
			return nil, err
		}
		dialer.KeepResolved(address)
		return (&tls.Dialer{Config: config}).DialContext(ctx, network, address)
	}
}

// newClient returns a client that keeps a connection for each of a round's concurrent requests. With net/http's
// default of two, every round would pay for a TLS handshake.
func newClient(dial dialFunc) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: dial, MaxIdleConnsPerHost: 8}}
}

// tlsHidingListener hides from net/http that a listener's connections use TLS, because net/http would not know the
// negotiated protocol.
type tlsHidingListener struct{ net.Listener }

func (l tlsHidingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return struct{ net.Conn }{c}, err
}

func (c *Collector) serve(ctx context.Context) {
	mux := http.NewServeMux()
	mux.Handle(reportPath, jsonHandler(func(context.Context) (report, error) {
		own := c.ownReport()
		return report{own, own.Condition.Causes, time.Now(), new(c.delays()), c.unreached(time.Now())}, nil
	}))
	mux.HandleFunc(treePath, c.serveTree)
	mux.HandleFunc(absencesPath, c.serveAbsences)
	mux.HandleFunc(regionsPath, c.serveRegionLoads)
	mux.Handle(trafficPath, jsonHandler(c.o.Own.Traffic))
	mux.Handle(watchesPath, jsonHandler(c.o.Own.Watches))
	mux.HandleFunc(watchersPath, c.serveWatchers)
	mux.Handle(sessionsPath, jsonHandler(func(ctx context.Context) ([]*hbasemodel.Session, error) {
		all, err := c.o.Own.Sessions(ctx)
		return slices.DeleteFunc(all, func(s *hbasemodel.Session) bool { return !s.Told() }), err
	}))
	mux.HandleFunc(loadsPath, func(w http.ResponseWriter, r *http.Request) {
		since, _ := strconv.ParseInt(r.FormValue("since"), 10, 64) // 0 on failure, which means all
		loads := func(context.Context) ([]sourceapi.Load, error) { return c.o.Loads(time.Unix(0, since)) }
		jsonHandler(loads).ServeHTTP(w, r)
	})
	for path, handler := range c.o.Routes {
		mux.Handle(path, handler)
	}
	config := &tls.Config{
		MinVersion:         tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return c.o.trust().QuestionConfig() },
	}
	server := &http.Server{
		Handler: mux, ReadHeaderTimeout: timeouts.ResponseTimeout, IdleTimeout: time.Minute,
		ErrorLog: log.New(io.Discard, "", 0),
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	_ = server.Serve(tlsHidingListener{tls.NewListener(c.o.Listener, config)}) // returns when it is closed
}

func jsonHandler[A any](answer func(context.Context) (A, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a, err := answer(r.Context())
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_ = json.NewEncoder(w).Encode(a) // the caller may have gone
	})
}

// get requests path from the server at address, and passes the response body to read.
func (c *Collector) get(ctx context.Context, address, path string, read func(io.Reader) error) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
	if err != nil {
		return err
	}
	answer, err := c.client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s%s: %s", address, path, answer.Status)
	}
	return read(answer.Body)
}

// addresses returns the addresses of the other servers, by name.
func (c *Collector) addresses() map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := map[string]string{}
	for name, o := range c.peers {
		if o.Address != "" {
			all[name] = o.Address
		}
	}
	return all
}

// Each requests a path of Options.Routes from each other server in turn, until read accepts a response.
func (c *Collector) Each(ctx context.Context, path string, read func(io.Reader) error) error {
	failed := errors.New("no other member is known")
	for _, address := range c.addresses() {
		if failed = c.get(ctx, address, path, read); failed == nil {
			break
		}
	}
	return failed
}

// askAll requests path from all other servers in parallel. It returns the answers by server name.
func askAll[A any](ctx context.Context, c *Collector, path string) map[string]A {
	return AskAll[A](ctx, c, path, 0)
}

// AskAll is like askAll, for a path of Options.Routes whose handler needs up to extra time.
func AskAll[A any](ctx context.Context, c *Collector, path string, extra time.Duration) map[string]A {
	ctx, cancel := context.WithTimeout(ctx, timeouts.ResponseTimeout+extra)
	defer cancel()
	answers := map[string]A{}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for name, address := range c.addresses() {
		asking.Go(func() {
			var a A
			if c.get(ctx, address, path, func(r io.Reader) error { return json.NewDecoder(r).Decode(&a) }) == nil {
				mu.Lock()
				defer mu.Unlock()
				answers[name] = a
			}
		})
	}
	asking.Wait()
	return answers
}

// cache holds the last answers to one request.
type cache[A any] struct {
	mu      sync.Mutex
	answers map[string]A
	at      time.Time
}

// ask returns the answers, and the names of the members that have not answered.
func (k *cache[A]) ask(ctx context.Context, c *Collector, path string) (answers map[string]A, missing []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if time.Since(k.at) > maxCacheAge {
		k.answers, k.at = askAll[A](context.WithoutCancel(ctx), c, path), time.Now()
	}
	return k.answers, unresponsive(c, k.answers)
}

// unresponsive returns the names of the other members that have not answered.
func unresponsive[A any](c *Collector, answers map[string]A) (names []string) {
	for _, m := range c.Membership().Members {
		if _, answered := answers[m.Name]; !answered && m.Name != c.o.Name {
			names = append(names, m.Name)
		}
	}
	return names
}

// Loads implements monitor.PeerStatus.
func (c *Collector) Loads(ctx context.Context, since time.Time) (map[string][]sourceapi.Load, []string) {
	all := askAll[[]sourceapi.Load](ctx, c, fmt.Sprintf("%s?since=%d", loadsPath, since.UnixNano()))
	own, err := c.o.Loads(since)
	if err != nil {
		return all, append(unresponsive(c, all), c.o.Name)
	}
	all[c.o.Name] = own
	return all, unresponsive(c, all)
}

// AddSessions implements monitor.PeerStatus.
func (c *Collector) AddSessions(ctx context.Context, sessions []*hbasemodel.Session) (missing []string) {
	answers, missing := c.sessions.ask(ctx, c, sessionsPath)
	kept := map[hbasemodel.SessionID]*hbasemodel.Session{}
	for _, answer := range answers {
		for _, s := range answer {
			kept[s.ID] = s
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range sessions {
		if there := kept[s.ID]; there != nil && there.Shim == s.Shim {
			ephemerals := s.Ephemerals // the local list is as current as the tree
			*s = *there
			s.Ephemerals = ephemerals
		}
		s.Member = c.names[s.Shim]
	}
	return missing
}

// AddWatches implements monitor.PeerStatus.
func (c *Collector) AddWatches(ctx context.Context, w *hbasemodel.Watches) (missing []string) {
	answers, missing := c.watches.ask(ctx, c, watchesPath)
	for _, answer := range answers {
		w.Total, w.BySession = w.Total+answer.Total, append(w.BySession, answer.BySession...)
		w.ByPath = addCounts(w.ByPath, answer.ByPath)
	}
	slices.SortFunc(w.BySession, func(a, b hbasemodel.SessionCount) int {
		return cmp.Compare(uint64(a.Session), uint64(b.Session))
	})
	return missing
}

// addCounts merges two lists that are sorted by path. It changes neither, and may return the first.
func addCounts(a, b []hbasemodel.PathCount) []hbasemodel.PathCount {
	if len(b) == 0 {
		return a
	}
	sum := make([]hbasemodel.PathCount, 0, len(a)+len(b))
	for _, c := range b {
		for ; len(a) > 0 && a[0].Path < c.Path; a = a[1:] {
			sum = append(sum, a[0])
		}
		if len(a) > 0 && a[0].Path == c.Path {
			c.Count, a = c.Count+a[0].Count, a[1:]
		}
		sum = append(sum, c)
	}
	return append(sum, a...)
}

const trafficPath = "/traffic"

// pollTraffic fetches the other servers' records of unusual client traffic.
func (c *Collector) pollTraffic(ctx context.Context) {
	answers := askAll[hbasemodel.Traffic](ctx, c, trafficPath)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.traffic = answers
}

// AddTraffic implements monitor.PeerStatus.
func (c *Collector) AddTraffic(t *hbasemodel.Traffic) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(c.traffic)) {
		other := c.traffic[name]
		t.Misses, t.Refused = append(t.Misses, other.Misses...), append(t.Refused, other.Refused...)
		t.Rejections = append(t.Rejections, other.Rejections...)
		t.Logins = append(t.Logins, other.Logins...)
		for _, o := range other.Openings {
			same := func(known hbasemodel.AddressCount) bool { return known.Address == o.Address }
			if i := slices.IndexFunc(t.Openings, same); i >= 0 {
				t.Openings[i].Count += o.Count
			} else {
				t.Openings = append(t.Openings, o)
			}
		}
	}
}

const watchersPath = "/watchers"

// watchersRequest is a WatchQuery on the wire. Release 1.8 knows only the filter: it does not send Paged, and sends and
// expects all rows as an array.
type watchersRequest struct {
	sourceapi.WatchQuery
	Paged bool
}

// watchersAnswer reads either form of the answer.
type watchersAnswer struct{ page sourceapi.WatchPage }

func (a *watchersAnswer) UnmarshalJSON(text []byte) error {
	if text[0] == '{' {
		return json.Unmarshal(text, &a.page)
	}
	err := json.Unmarshal(text, &a.page.Rows)
	a.page.Total = len(a.page.Rows)
	return err
}

// Watchers implements monitor.PeerStatus.
func (c *Collector) Watchers(
	ctx context.Context, q sourceapi.WatchQuery,
) (pages []sourceapi.WatchPage, missing []string) {
	filter, _ := json.Marshal(watchersRequest{q, true}) // cannot fail for this type
	answers := askAll[watchersAnswer](ctx, c, watchersPath+"?filter="+url.QueryEscape(string(filter)))
	for _, answer := range answers {
		pages = append(pages, answer.page)
	}
	return pages, unresponsive(c, answers)
}

// serveWatchers answers another member's call of Watchers.
func (c *Collector) serveWatchers(w http.ResponseWriter, r *http.Request) {
	jsonHandler(func(ctx context.Context) (any, error) {
		var request watchersRequest
		if err := json.Unmarshal([]byte(r.FormValue("filter")), &request); err != nil {
			return nil, err
		}
		page, err := c.o.Watchers(ctx, request.WatchQuery)
		if !request.Paged {
			return page.Rows, err
		}
		return page, err
	}).ServeHTTP(w, r)
}

const regionsPath = "/regions"

// RegionLoads implements monitor.PeerStatus.
func (c *Collector) RegionLoads(ctx context.Context, parent string, f sourceapi.RegionFilter) []*hbasemodel.RegionLoad {
	query := url.Values{"cluster": {parent}, "table": {f.Table}, "server": f.Servers}
	for _, rows := range askAll[[]*hbasemodel.RegionLoad](ctx, c, regionsPath+"?"+query.Encode()) {
		if rows != nil {
			return rows
		}
	}
	return nil
}

func (c *Collector) serveRegionLoads(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	f := sourceapi.RegionFilter{Table: query.Get("table"), Servers: query["server"]}
	_ = json.NewEncoder(w).Encode(f.Select(c.o.Reports(query.Get("cluster")))) // the caller may have gone
}

const absencesPath = "/absences"

func (c *Collector) serveAbsences(w http.ResponseWriter, r *http.Request) {
	since, _ := strconv.ParseInt(r.FormValue("since"), 10, 64)       // 0 on failure, which means all
	_ = json.NewEncoder(w).Encode(c.o.Absences(time.Unix(since, 0))) // the caller may have gone
}

// Attendance asks all servers for the periods in which they served no client. While a ZooKeeper serves the tree, those
// periods do not matter, and it returns none.
func (c *Collector) Attendance(ctx context.Context, since time.Time) incident.Attendance {
	a := incident.Attendance{Self: c.o.Name, External: !c.o.Backend.Embedded, Absences: map[string][]incident.Absence{}}
	if c.o.Server.Source() != nil {
		return a
	}
	answers := askAll[[]incident.Absence](ctx, c, fmt.Sprintf("%s?since=%d", absencesPath, since.Unix()))
	answers[c.o.Name] = c.o.Absences(since)
	for _, m := range c.Membership().Members {
		if m.Role == membership.MemberLearner {
			continue
		}
		a.Size++
		own, answered := answers[m.Name]
		ahead := time.Duration(m.ClockAheadMs) * time.Millisecond
		for i := range own {
			own[i].From, own[i].Until = own[i].From.Add(-ahead), own[i].Until.Add(-ahead)
		}
		if answered {
			a.Absences[m.Name] = own
		}
	}
	return a
}
