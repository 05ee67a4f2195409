package probe

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"math"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/rs/zerolog"
	"golang.org/x/time/rate"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

// This file finds out whether a region server that exited was stopped or has aborted, and why.
//
// Both look the same to the quorum: the server deletes its znode. But a server that aborts first reports its reason to
// the active master, whose web UI lists these reports at /dump. WatchAborts reads that page. It promises that
//   - it sends a request only after a region server has exited, and at a bounded rate;
//   - it connects only where dialer.AllowedAddresses allows it, and with the precautions of hbaseclient.WebClient;
//   - it keeps one printable line for each abort, and nothing else of the page, which has the master's configuration.
//
// The source of truth is HBase: HRegionServer.abort, MasterRpcServices.reportRSFatalError and MasterDumpServlet.

const (
	// abortInterval is how often WatchAborts checks whether a request is due.
	abortInterval = 500 * time.Millisecond
	// minInterval is the shortest time between two such checks, which matters while many servers exit.
	minInterval = 10 * time.Millisecond
	// staggerDelay is how long a member waits for each member that is ahead of it, so that usually only one asks.
	staggerDelay = 1500 * time.Millisecond
	// A member sends a master at most burst requests in a row, and then one in each requestInterval.
	burst, requestInterval = 3, 10 * time.Second
	// A member asks about an exit at most maxAttempts times, requestInterval apart, and not after maxAge.
	maxAttempts, maxAge = 3, 10 * time.Minute
	// abortTimeout is how long an abort may take: the default of hbase.regionserver.abort.timeout.
	abortTimeout = 20 * time.Minute
	// recordTimeout bounds the call of AbortOptions.Record.
	recordTimeout = 10 * time.Second
	// maxRequests bounds the concurrent requests for all clusters.
	maxRequests = 8
)

// AbortOptions configures WatchAborts. All functions are required, and must be safe for concurrent use.
type AbortOptions struct {
	// Model is the model of the quorum. The caller keeps it up to date.
	Model *hbasemodel.Model
	// Record stores the Exit and the AbortReason of departures, so that they appear in the Model of every member.
	Record func(context.Context, []hbasemodel.Departure) error
	// Ahead returns how many members may ask the master before this one does.
	Ahead func() int
	// Origins returns the client address of each session.
	Origins func(context.Context) map[hbasemodel.SessionID]netip.Addr
	// Networks are the networks in which a master may be contacted even if its session connects from another address.
	Networks []netip.Prefix
	Resolve  func(ctx context.Context, network, host string) ([]netip.Addr, error)
	// Credentials returns the credentials for the cluster under parent. See hbaseclient.NewWebClient.
	Credentials func(parent string) hbaserpc.Options
	Log         zerolog.Logger
}

// abortCluster is the state that WatchAborts keeps for one cluster. Only the loop of WatchAborts uses limit and
// pending. busy is set while a request is in flight, so that there is at most one for each cluster.
type abortCluster struct {
	web     *hbaseclient.WebClient
	limit   *rate.Limiter
	busy    atomic.Bool
	pending map[string]dumpRequest // by the server's name
}

// dumpRequest schedules the requests about an exit that has not been explained yet.
type dumpRequest struct {
	due      time.Time
	attempts int
}

// WatchAborts asks the active masters about the region servers that exit, until ctx ends.
func WatchAborts(ctx context.Context, o AbortOptions) {
	var requests supervisor.Group
	clusters, slots := map[string]*abortCluster{}, make(chan struct{}, maxRequests)
	events := o.Model.Subscribe(o.Model.LastEvent())
	for timeouts.Sleep(ctx, minInterval) == nil {
		awaitExit(ctx, events)
		present := map[string]bool{}
		for _, found := range o.Model.Clusters() {
			present[found.Parent] = true
			if clusters[found.Parent] == nil {
				clusters[found.Parent] = &abortCluster{
					web:   hbaseclient.NewWebClient(o.Credentials(found.Parent)),
					limit: rate.NewLimiter(rate.Every(requestInterval), burst),
				}
			}
			c := clusters[found.Parent]
			master, exits := unexplainedExits(ctx, o.Model, found.Parent)
			if c.busy.Load() || len(slots) == maxRequests || !c.startAttempt(exits, o.Ahead) {
				continue
			}
			c.busy.Store(true)
			slots <- struct{}{}
			requests.Go(ctx, func() {
				defer supervisor.Within(ctx, hbaseclient.WebTimeout+recordTimeout)()
				if err := o.explain(ctx, c.web, master, exits); err != nil && ctx.Err() == nil {
					o.Log.Info().Err(err).Str("master", master.Server.Address()).
						Msg("cannot learn from the master why a region server exited")
				}
				c.busy.Store(false)
				<-slots
			})
		}
		maps.DeleteFunc(clusters, func(parent string, _ *abortCluster) bool { return !present[parent] })
	}
	requests.Wait()
}

// awaitExit waits until a region server leaves, or for abortInterval. The request must follow quickly: if HDFS has
// failed, the master itself aborts as soon as it tries to record the exit.
func awaitExit(ctx context.Context, events *hbasemodel.Subscription) {
	ctx, cancel := context.WithTimeout(ctx, abortInterval)
	defer cancel()
	isExit := func(e hbasemodel.Event) bool {
		return e.Kind == hbasemodel.RegionServerOffline
	}
	for ctx.Err() == nil {
		if batch, err := events.Next(ctx); err == nil && slices.ContainsFunc(batch.Events, isExit) {
			return
		}
	}
}

// unexplainedExits returns the active master, and the recent exits that it may know about.
func unexplainedExits(
	ctx context.Context, model *hbasemodel.Model, parent string,
) (master *hbasemodel.Master, exits []*hbasemodel.Leaver) {
	defer supervisor.Step(ctx)()
	masters, err := model.Masters(parent)
	if err != nil || !hasWebUI(masters.Active) {
		return nil, nil
	}
	left, err := model.Departures(parent)
	if err != nil { // the cluster has just been removed
		return nil, nil
	}
	for _, l := range left.Rows { // the latest first
		if time.Since(l.Left) > maxAge || l.Left.Before(masters.Active.Since) {
			break
		}
		// A server that still ran when it lost its znode aborts because of that, so its report explains nothing.
		died := l.Crashed || l.Connection == hbasemodel.ConnectionEnded && l.Returned.IsZero()
		if l.Role == hbasemodel.RoleRegionServer && l.Exit == "" && (!l.Failed() || died) {
			exits = append(exits, l)
		}
	}
	return masters.Active, exits
}

// startAttempt reports whether it is time to ask about the exits. If so, it counts the attempt.
func (c *abortCluster) startAttempt(exits []*hbasemodel.Leaver, ahead func() int) bool {
	now, open, due := time.Now(), map[string]dumpRequest{}, false
	for _, l := range exits {
		q, known := c.pending[l.Name]
		if !known {
			q.due = now.Add(time.Duration(ahead()) * staggerDelay)
		}
		open[l.Name], due = q, due || q.attempts < maxAttempts && !now.Before(q.due)
	}
	if c.pending = open; !due || !c.limit.Allow() {
		return false
	}
	for name, q := range open {
		open[name] = dumpRequest{now.Add(requestInterval), q.attempts + 1}
	}
	return true
}

// sessionLostPattern matches the exceptions with which a server aborts after it has lost its session.
var sessionLostPattern = regexp.MustCompile(`YouAreDeadException|SessionExpiredException`)

// explain asks the master about the exits, and records what its answer shows.
func (o *AbortOptions) explain(
	ctx context.Context, web *hbaseclient.WebClient, master *hbasemodel.Master, exits []*hbasemodel.Leaver,
) error {
	wanted := map[string]bool{}
	for _, l := range exits {
		wanted[l.Name] = true
	}
	found, err := o.fetch(ctx, web, master, wanted)
	if err != nil {
		return err
	}
	var explained []hbasemodel.Departure
	for _, l := range exits {
		d := l.Departure
		// Unless this holds, the server may have sent its report to the previous master.
		onlyMaster := !master.Since.After(l.Since) || l.Left.Sub(master.Since) > abortTimeout
		switch reason, aborted := found.reasons[l.Name]; {
		case aborted && l.Failed() && sessionLostPattern.MatchString(reason):
			continue
		case aborted:
			d.Exit, d.AbortReason = hbasemodel.ExitAborted, reason
		case found.complete && onlyMaster && !l.Failed():
			d.Exit = hbasemodel.ExitStopped
		default:
			continue
		}
		explained = append(explained, d)
	}
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	return o.Record(ctx, explained)
}

var errAddressNotAllowed = errors.New("the master does not connect from the address of its name")

func hasWebUI(m *hbasemodel.Master) bool {
	return m != nil && !m.Go && m.Server.Host != "" && m.InfoPort > 0 && m.InfoPort <= math.MaxUint16
}

// fetch asks a master that has a web UI for the reports of the wanted servers.
func (o *AbortOptions) fetch(
	ctx context.Context, web *hbaseclient.WebClient, m *hbasemodel.Master, wanted map[string]bool,
) (found abortReports, err error) {
	ctx, cancel := context.WithTimeout(ctx, hbaseclient.WebTimeout)
	defer cancel()
	resolved, err := o.Resolve(ctx, "ip", m.Server.Host)
	if err != nil {
		return found, err
	}
	guess, allowed := dialer.AllowedAddresses(resolved, o.Origins(ctx)[m.Session], o.Networks)
	if guess.IsValid() {
		allowed = slices.Insert(allowed, 0, guess)
	}
	err = errAddressNotAllowed
	for _, ip := range allowed {
		at := hbaseclient.WebPort{
			Host: m.Server.Host, Address: netip.AddrPortFrom(ip, uint16(m.InfoPort)), Guessed: ip == guess,
		}
		// tailkb=0 leaves out the master's log.
		err = web.Get(ctx, at, "/dump?tailkb=0", maxDumpBytes, func(page io.Reader) (err error) {
			found, err = readDump(page, wanted)
			return err
		})
		if !errors.Is(err, hbaseclient.ErrWebPort) {
			break
		}
	}
	return found, err
}

const (
	// maxDumpBytes bounds what is read of a page. The page is not held in memory.
	maxDumpBytes = 32 << 20
	// maxLineBytes is the length at which a line is truncated.
	maxLineBytes = 4096
	// maxListBytes is the size above which the list may have lost reports. By default, the master keeps 1 MiB of them.
	maxListBytes = 768 << 10
	// maxTextRunes bounds the reason, and the cause.
	maxTextRunes = 200
)

var errNoList = errors.New("the page has no list of aborts")

// abortReports is the master's list of aborts.
type abortReports struct {
	// reasons has the reason for each abort, by the server's full name.
	reasons map[string]string
	// complete means that the list is whole, so a server that is not in reasons has not reported to this master.
	complete bool
}

// reportHeading matches the first line of a report.
var reportHeading = regexp.MustCompile(`^\S+ (?:Region server )?(\S+) reported a fatal error:$`)

// readDump reads the page up to the end of the list, and returns the reports of the wanted servers. If a server has
// reported more than once, the first report counts: the others are its consequences.
func readDump(page io.Reader, wanted map[string]bool) (abortReports, error) {
	in := lineReader{r: bufio.NewReaderSize(io.LimitReader(page, maxDumpBytes), maxLineBytes)}
	for in.section() != "Recent regionserver aborts:" {
		if !in.next() {
			return abortReports{}, errors.Join(errNoList, in.err)
		}
	}
	found, start := abortReports{reasons: map[string]string{}}, in.read
	var server, reason string // of the report that is being read, if it is wanted
	for in.next() {
		if in.section() == "Logs" {
			found.complete = in.read-start < maxListBytes
			break
		}
		if m := reportHeading.FindStringSubmatch(in.previous); m != nil {
			server = ""
			if _, seen := found.reasons[m[1]]; wanted[m[1]] && !seen {
				server, reason = m[1], reasonOf(in.line)
				found.reasons[server] = reason
			}
			continue
		}
		// The innermost cause comes last. The outer ones are vague, such as "cannot get log writer".
		cause, nested := strings.CutPrefix(in.line, "Caused by: ")
		if server != "" && (nested || in.previous == "Cause:") {
			if cause = sanitize(cause); !strings.Contains(reason, cause) {
				found.reasons[server] = strings.TrimPrefix(reason+"; "+cause, "; ")
			}
		}
	}
	return found, nil
}

// lineReader reads a text line by line, and cuts long lines short.
type lineReader struct {
	r              *bufio.Reader
	previous, line string
	read           int // bytes
	err            error
}

func (l *lineReader) next() bool {
	l.previous, l.line = l.line, ""
	for more := true; more && l.err == nil; {
		var part []byte
		part, more, l.err = l.r.ReadLine()
		l.line, l.read = cmp.Or(l.line, string(part)), l.read+len(part)+1
	}
	return l.err == nil
}

// section returns the title that the current line underlines, or "".
func (l *lineReader) section() string {
	if strings.HasPrefix(l.line, "=====") {
		return l.previous
	}
	return ""
}

var (
	abortBanner = regexp.MustCompile(`^[* ]*ABORTING region server \S+:|\*+$`)
	javaPackage = regexp.MustCompile(`\b(?:[a-z][a-z0-9]*\.){2,}([A-Z][\w$]*(?:Exception|Error))\b`)
	// wrapperExceptions matches the names of exceptions that only wrap another one.
	wrapperExceptions = regexp.MustCompile(
		`^(?:(?:IOException|ExecutionException|RemoteException(?:\(IOException\))?): )+`)
	// walPath matches the path of a WAL, which spells out the server's name twice.
	walPath = regexp.MustCompile(`(/WALs/)\S+`)
)

func reasonOf(line string) string { return sanitize(abortBanner.ReplaceAllString(line, "")) }

// sanitize makes a line from HBase short and printable. It replaces backticks, which mark commands in hquorum's own
// advice.
func sanitize(text string) string {
	text = strings.Map(func(r rune) rune {
		switch {
		case r == '`':
			return '\''
		case !unicode.IsPrint(r):
			return ' '
		}
		return r
	}, text)
	text = javaPackage.ReplaceAllString(strings.Join(strings.Fields(text), " "), "$1")
	text = walPath.ReplaceAllString(wrapperExceptions.ReplaceAllString(text, ""), "${1}…")
	if letters := []rune(text); len(letters) > maxTextRunes {
		return string(letters[:maxTextRunes]) + "…"
	}
	return strings.TrimSuffix(text, ".")
}
