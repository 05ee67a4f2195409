package locate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/singleflight"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

// What holds where Options say nothing.
const (
	defaultTTL     = 10 * time.Second
	defaultRegions = 1_000_000
	defaultTimeout = 5 * time.Second
	defaultTries   = 5 // pauses of 1.1 s together
	// atOnce is how many questions hbase:meta is asked at the same time.
	atOnce = 16
)

// Options are what a Locator is told. Exactly one of Servers, Source and Model must be set.
type Options struct {
	// Servers are the quorum's, as in zksource.Options. For TLS or a login, use a zksource as Source instead.
	Servers []string
	// Source is a quorum that the Locator follows until Close. Of a zksource, it leaves out the replication queues.
	Source hbasemodel.Source
	// Model is a model that somebody else keeps up to date, and Away says why it is
	// not for the moment; nil: it always is.
	Model *hbasemodel.Model
	Away  func() error
	// Parent is the cluster's (zookeeper.znode.parent): /hbase if it is empty.
	Parent string
	// TTL is how long a location is used before hbase:meta is asked again: 10 s if it is 0. If it is negative,
	// nothing is kept, and every look-up needs hbase:meta.
	TTL time.Duration
	// MaxRegions bounds what is kept, and the regions of one table: 1,000,000 if it
	// is 0. One more, and all is forgotten.
	MaxRegions int
	// Timeout bounds a look-up in hbase:meta with all attempts: 5 s if it is 0.
	Timeout time.Duration
	// Retries say how often hbase:meta is asked again about what passes by itself:
	// five times if Attempts is 0. Also is not used.
	Retries hbaserpc.Retries
	RPC     hbaserpc.Options
	// Now is the clock of TTL, time.Now if nil.
	Now func() time.Time
	Log zerolog.Logger
}

// Locator finds regions. Make it with New.
type Locator struct {
	o      Options
	quorum quorum
	cache  *cache
	rpc    *hbaserpc.Client

	ctx     context.Context // ends with Close
	stop    context.CancelFunc
	group   supervisor.Group
	asking  singleflight.Group // one question for all who look for the same row
	turns   chan struct{}      // holds a token for each question that hbase:meta is asked
	silence hbaserpc.Silence   // of the server of hbase:meta
	hits    atomic.Uint64
	misses  atomic.Uint64

	patience time.Duration             // how long Locate waits for hbase:meta if it knows an older answer
	failed   atomic.Pointer[time.Time] // when that last was in vain; nil if hbase:meta has answered since
}

// New makes a Locator, which begins to follow the quorum. It must be closed.
func New(o Options) (*Locator, error) {
	if (o.Source == nil && len(o.Servers) == 0) == (o.Model == nil) || o.Source != nil && len(o.Servers) > 0 {
		return nil, errors.New("locate: exactly one of Servers, Source and Model is needed")
	}
	o.Parent = znodepaths.Parent(o.Parent)
	if len(o.Servers) > 0 {
		source, err := zksource.New(zksource.Options{Servers: o.Servers, Roots: []string{o.Parent}, Log: o.Log})
		if err != nil {
			return nil, fmt.Errorf("locate: %w", err)
		}
		o.Source = source
	}
	o.TTL = cmp.Or(o.TTL, defaultTTL)
	o.MaxRegions = cmp.Or(o.MaxRegions, defaultRegions)
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	o.Retries.Attempts = cmp.Or(o.Retries.Attempts, defaultTries)
	if o.Now == nil {
		o.Now = time.Now
	}
	l := &Locator{
		o: o, cache: newCache(o.TTL, o.MaxRegions), rpc: hbaserpc.NewClient(o.RPC), turns: make(chan struct{}, atOnce),
		patience: defaultRefreshTimeout,
	}
	l.ctx, l.stop = context.WithCancel(context.Background())
	l.quorum = quorum{Quorum: hbaseclient.NewQuorum(o.Model, o.Away), parent: o.Parent}
	if o.Source != nil {
		l.quorum.Quorum = hbaseclient.Follow(l.ctx, &l.group, o.Source, o.Parent, o.Log)
	}
	events := l.quorum.Subscribe(l.quorum.LastEvent())
	part := supervisor.New(o.Log).Part("locator")
	l.group.Go(l.ctx, func() { part.Run(l.ctx, func(context.Context) { l.watch(events) }) })
	return l, nil
}

// Close ends look-ups that are under way, with ErrClosed, and waits.
func (l *Locator) Close() {
	l.stop()
	l.rpc.Close()
	for range atOnce { // a turn is free when its question has ended
		l.turns <- struct{}{}
	}
	for range atOnce {
		<-l.turns
	}
	l.group.Wait()
}

// Locate finds the region of a row. The errors are those of the package, the
// context's, and hbaserpc's inside; they name what is unreachable. That the server
// is gone, or that the table is disabled, is no error: Location.Err tells.
//
// While the quorum is away, look-ups ask hbase:meta where it last was. If hbase:meta cannot be asked, Locate gives the
// last known place (Location.Stale), unless that server is known to be gone. It waits at most 100 ms for a newer
// answer.
func (l *Locator) Locate(ctx context.Context, table payload.TableName, row []byte) (Location, error) {
	table = named(table)
	if table == MetaTable {
		return l.meta(ctx)
	}
	switch at, ok := l.known(table, row); {
	case !ok:
		return l.find(ctx, table, row, time.Time{})
	case at.Stale && !l.inBackoff():
		return l.renew(ctx, table, row)
	default:
		l.hits.Add(1)
		return at, nil
	}
}

// Fresh is Locate that tells what hbase:meta says from now on: when a request to the
// region was answered with an exception that is hbaserpc.Elsewhere. What is known of the
// table's other regions stays. It fails if hbase:meta cannot be asked.
func (l *Locator) Fresh(ctx context.Context, table payload.TableName, row []byte) (Location, error) {
	table = named(table)
	if table == MetaTable {
		return l.freshMeta(ctx)
	}
	since := l.o.Now()
	l.cache.expireRow(table, row)
	return l.find(ctx, table, row, since)
}

// named gives a table without a namespace the one that it is in. No legal qualifier has a colon.
func named(table payload.TableName) payload.TableName {
	if table.Namespace != "" {
		return table
	}
	if namespace, qualifier, ok := strings.Cut(table.Qualifier, ":"); ok {
		return payload.TableName{Namespace: namespace, Qualifier: qualifier}
	}
	return payload.TableName{Namespace: "default", Qualifier: table.Qualifier}
}

// check refuses a table's name or a row that HBase does not allow.
func check(table payload.TableName, row []byte) error {
	if err := table.Check(); err != nil {
		return fmt.Errorf("locate: %w: %w", ErrTableName, err)
	}
	if len(row) > maxRowLength {
		return fmt.Errorf("locate %s: %w: %d bytes", table, ErrRow, len(row))
	}
	return nil
}

// known answers from what is kept, however old that is.
func (l *Locator) known(table payload.TableName, row []byte) (Location, bool) {
	r, read, stale := l.cache.get(table, row, l.o.Now())
	if r == nil {
		return Location{}, false
	}
	server := Live
	if stale {
		server = l.cache.lives(r.Server)
	}
	at := l.location(r, server, true, read)
	at.Stale = stale
	return at, true
}

// location is a region on a server of which nothing is known while the quorum is away, or if it
// lists no servers.
func (l *Locator) location(r *Region, server Liveness, cached bool, read time.Time) Location {
	if l.quorum.Away() != nil || server == Gone && l.quorum.isCopy() {
		server = Unknown
	}
	return Location{Region: r, Liveness: server, Cached: cached, Read: read}
}

// find answers from hbase:meta, with one question for all who ask the same. Who wants to
// know what is so since a time has another one begin, for those who come later too.
func (l *Locator) find(ctx context.Context, table payload.TableName, row []byte, since time.Time) (Location, error) {
	if err := check(table, row); err != nil {
		return Location{}, err
	}
	if l.ctx.Err() != nil {
		return Location{}, ErrClosed
	}
	row = slices.Clone(row) // the question may outlast this call
	// Who asks after something was forgotten wants to know anew.
	key := fmt.Sprintf("%d %s %s", l.cache.now(), table, row)
	if !since.IsZero() {
		l.asking.Forget(key)
	}
	answer := l.asking.DoChan(key, func() (at any, err error) {
		bug := supervisor.Catch(func() { at, err = l.ask(table, row, since) })
		return at, cmp.Or(bug, err)
	})
	l.misses.Add(1)
	select {
	case a := <-answer:
		supervisor.Rethrow(a.Err)
		return a.Val.(Location), a.Err
	case <-ctx.Done():
		return Location{}, l.fail(table, string(row), l.late(ctx.Err()))
	}
}

// late names what was waited for when a caller's time ran out.
func (l *Locator) late(err error) error {
	if !errors.Is(err, context.DeadlineExceeded) {
		return err // the caller lost interest
	}
	m, away := l.quorum.meta()
	if away != nil {
		return fmt.Errorf("%w: %w", away, err)
	}
	return &MetaError{Server: m.Server, Err: err}
}

// ask asks hbase:meta for the region of a row.
func (l *Locator) ask(table payload.TableName, row []byte, since time.Time) (Location, error) {
	ctx, cancel := context.WithTimeout(l.ctx, l.o.Timeout)
	defer cancel()
	select {
	case l.turns <- struct{}{}:
		defer func() { <-l.turns }()
	case <-ctx.Done():
		return Location{}, l.fail(table, string(row), ctx.Err())
	}
	if at, ok := l.known(table, row); ok && !at.Stale && at.Read.After(since) {
		return at, nil // who was there before brought it
	}
	var r *Region
	read, era, err := l.attempt(ctx, func(ask asker) (err error) {
		r, err = ask.one(ctx, table, row)
		return err
	})
	if provesNoRegion(err) {
		l.cache.forgetRow(table, row)
	}
	if err != nil {
		return Location{}, l.fail(table, string(row), err)
	}
	l.failed.Store(nil)
	l.cache.put(table, []*Region{r}, read, era, false)
	return l.location(r, l.cache.lives(r.Server), false, read), nil
}

// Regions finds all regions of a table, in the order of their rows. It asks
// hbase:meta in any case.
func (l *Locator) Regions(ctx context.Context, table payload.TableName) ([]Location, error) {
	all, _, err := l.scan(ctx, table, nil, l.o.MaxRegions, true)
	return all, err
}

// Part finds regions of a table in the order of their rows: those that start at from
// or behind it, so many at most. more says that there are further ones, which begin
// where the last of these ends. It asks hbase:meta in any case.
func (l *Locator) Part(ctx context.Context, table payload.TableName, from []byte, most int) (part []Location, more bool, err error) {
	return l.scan(ctx, table, from, most, false)
}

// scan is Part for as long as ctx allows; with whole, that there are more is an error.
func (l *Locator) scan(ctx context.Context, table payload.TableName, from []byte, most int, whole bool) (part []Location, more bool, err error) {
	table = named(table)
	if table == MetaTable {
		at, err := l.freshMeta(ctx)
		if err != nil {
			return nil, false, err
		}
		return []Location{at}, false, nil
	}
	if err := check(table, from); err != nil {
		return nil, false, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	var regions []*Region
	read, era, err := l.attempt(ctx, func(ask asker) (err error) {
		regions, err = ask.part(ctx, table, from, most+1)
		return err
	})
	more = len(regions) > most
	if err == nil && more && whole {
		err = fmt.Errorf("%w: %s has more than %d", ErrTooMany, table, most)
	}
	if err != nil {
		return nil, false, l.fail(table, "", err)
	}
	if more {
		regions = regions[:most]
	}
	l.cache.put(table, regions, read, era, whole)
	part = make([]Location, len(regions))
	for i, r := range regions {
		part[i] = l.location(r, l.cache.lives(r.Server), false, read)
	}
	return part, more, nil
}

// fail says what was looked for, and that the Locator is closed where that is why.
func (l *Locator) fail(table payload.TableName, row string, err error) error {
	if l.ctx.Err() != nil {
		return ErrClosed
	}
	if away := l.quorum.Err(); away != nil && errors.Is(err, ErrMeta) { // hbase:meta may have moved unseen
		err = fmt.Errorf("%w; %w", away, err)
	}
	if row == "" {
		return fmt.Errorf("locate %s: %w", table, err)
	}
	return fmt.Errorf("locate %s %.200q: %w", table, row, err)
}

// meta finds hbase:meta itself. While the quorum is away, the answer is Stale.
func (l *Locator) meta(ctx context.Context) (Location, error) {
	if err := l.quorum.AwaitFirstAttempt(ctx); err != nil {
		return Location{}, l.fail(MetaTable, "", err)
	}
	m, err := l.quorum.meta()
	if err != nil {
		return Location{}, l.fail(MetaTable, "", err)
	}
	server := Gone
	if m.ServerLives {
		server = Live
	}
	at := l.location(metaRegion(m.Server, m.State), server, false, l.o.Now())
	if l.quorum.Away() != nil {
		seen, _ := l.quorum.Observed()
		at.Cached, at.Stale, at.Read = true, true, seen.At
	}
	return at, nil
}

// freshMeta is like meta, but fails while the quorum is away: nobody else knows where hbase:meta is.
func (l *Locator) freshMeta(ctx context.Context) (Location, error) {
	at, err := l.meta(ctx)
	if at.Stale {
		return Location{}, l.fail(MetaTable, "", cmp.Or(l.quorum.Err(), ErrQuorum))
	}
	return at, err
}

// Forget forgets what is known of a table, or all for the zero value. For one region that
// is elsewhere Fresh is enough.
func (l *Locator) Forget(table payload.TableName) {
	if table != (payload.TableName{}) {
		table = named(table)
	}
	l.cache.forget(table)
}

// Stats count what a Locator did since New.
type Stats struct {
	Hits    uint64 `json:"hits"`   // answered from what is known
	Misses  uint64 `json:"misses"` // those for which hbase:meta had to be asked
	Regions int    `json:"regions"`
}

// Stats gives the counts, and how many regions are known.
func (l *Locator) Stats() Stats {
	return Stats{Hits: l.hits.Load(), Misses: l.misses.Load(), Regions: l.cache.count()}
}
