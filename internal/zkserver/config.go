package zkserver

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/rs/zerolog"
	tracing "go.opentelemetry.io/otel/trace"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/audit"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/sasl"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Config configures a Server. The zero value works: a field that is 0 or empty gets the default named in its comment,
// which is ZooKeeper's unless noted otherwise. The names in parentheses are ZooKeeper's settings.
type Config struct {
	// ID names this process among those that share the store. Default: random.
	ID string
	// Version is the program's version, as shown to operators and tools. Default: hquorum's.
	Version string
	// DataDir is the directory of the store's data, or empty if the store is remote. It is only displayed, by the
	// four-letter words conf and dirs.
	DataDir string
	// Log receives what an operator may want to know. The server waits for its writer, so use one that cannot
	// block, such as zerolog's diode.
	Log zerolog.Logger

	// TickTime is ZooKeeper's unit of time. Default: 2 s. Clients stay connected while the store is silent for up
	// to 5 ticks.
	TickTime time.Duration
	// MinSessionTimeout is the shortest session timeout that clients get. Default: 2 ticks.
	MinSessionTimeout time.Duration
	// MaxSessionTimeout is the longest one. Default: 20 ticks, but at least 3 minutes, because ZooKeeper's usual 40 s
	// are less than the 90 s that HBase asks for.
	MaxSessionTimeout time.Duration
	// MaxClientCnxns limits the connections from one address. Default: 60. A negative value means no limit.
	MaxClientCnxns int
	// MaxCnxns bounds all connections; 0 means no bound.
	MaxCnxns int
	// MaxBuffer is jute.maxbuffer, the longest request in bytes: 0xfffff. If it is left at 0, an active master or a
	// region server may send a multi of up to 4 MiB, as far as the store can take it.
	MaxBuffer int
	maxMulti  int
	// Whitelist lists the four-letter words that are answered (4lw.commands.whitelist), or "*" for all. The default is
	// a little longer than ZooKeeper's: srvr, ruok, and stat, whose output HBase's Master shows.
	Whitelist []string
	// PlainTypes refuses TTL znodes, as ZooKeeper does unless
	// extendedTypesEnabled is set. Here they are allowed by default.
	PlainTypes bool
	// NoReadOnly refuses read-only clients while the store is unreachable, as ZooKeeper does unless
	// readonlymode.enabled is set. By default, they may read this server's replica.
	NoReadOnly bool
	// EnforceQuota enforces the quotas below /zookeeper/quota (zookeeper.enforceQuota). Without it, usage is only
	// counted. All servers of a store should agree on it, because the writer's setting applies.
	EnforceQuota bool
	// Throttle bounds what all clients together may ask for at once; the zero value
	// bounds nothing.
	Throttle conn.Throttle
	// SuperDigest lets a client with the super user's password do anything. It is super:<base64 of the SHA-1 of
	// super:password> (DigestAuthenticationProvider.superDigest). If it is empty, there is no such password.
	SuperDigest string
	// NoDigest turns the scheme digest off (DigestAuthenticationProvider.enabled).
	NoDigest bool

	// TLS is the configuration that ServeTLS and ServeBoth require. Package certs builds one from files. It enables the
	// scheme x509, which identifies a client by the subject of its certificate. For the removal of a trusted authority
	// to take effect, it must not resume TLS sessions (SessionTicketsDisabled).
	TLS *tls.Config
	// X509Super, if set, is the subject whose certificate makes a client the super user
	// (X509AuthenticationProvider.superUser).
	X509Super string
	// MaxHandshakes limits the TLS handshakes in progress (netty.server.outstandingHandshake.limit). Default: 1000.
	// ZooKeeper has no limit by default.
	MaxHandshakes int
	// DetectTLS is how long a client of ServeBoth may take to send its first byte, which shows whether it uses TLS
	// (ssl.handshakeDetectionTimeoutMillis). Default: 5 s.
	DetectTLS time.Duration

	// SASL starts a client's SASL exchange, as the Begin method of a sasl.Server does. If it is nil, no client can log
	// in with SASL.
	SASL func() sasl.Exchange
	// SASLSupers lists the SASL names that make a client the super user (zookeeper.superUser, superUser.N).
	SASLSupers []string
	// AllowFailedSASL keeps a client connected after its login has failed (zookeeper.allowSaslFailedClients), unless
	// RequireAuth contains sasl.
	AllowFailedSASL bool
	// RequireAuth lists the schemes with which clients must authenticate before they may make requests
	// (zookeeper.enforce.auth.schemes, sessionRequireClientSASLAuth). If it is empty, they need not. Clients that
	// connect through Dial are exempt.
	RequireAuth []string

	// ContainerCheckInterval is the time between two checks for empty containers and expired TTL znodes
	// (znode.container.checkIntervalMs). Default: 1 minute.
	ContainerCheckInterval time.Duration
	// ContainerMaxPerMinute limits how many of them are deleted in a minute (znode.container.maxPerMinute). Default:
	// 10000.
	ContainerMaxPerMinute int

	// Relay, if set, lets one of several servers commit the writes of all. All of them should have a Relay, and agree
	// on PlainTypes.
	Relay *Relay

	// Guard, if set, is called before each create, setData and delete of a client other than the super user, including
	// each op of a multi. An error is logged, and refuses the write: with BADARGUMENTS if it matches conn.ErrMalformed,
	// and with NOAUTH otherwise. Guard runs under the replica's lock, so it must return quickly, and must not call the
	// Server. It protects against mistakes, but not against malice, because it does not see the concurrent writes of
	// other clients. If it panics, the write is allowed.
	Guard func(conn.Guarded) error
	// CountsAsMissing, if set, selects the paths that Traffic.Misses lists when a client reads them and they do not
	// exist. It is called for every such read, so it must return quickly. It must not keep the path.
	CountsAsMissing func(znode.Path) bool

	// Noted, if set, selects ephemeral znodes. When one of them is deleted, the server records why, and reports that as
	// a Departure (TreeSink.Departed). All servers of a store must agree on it. It is called under the replica's lock
	// for every ephemeral znode that is created or deleted. It must return quickly, and always give the same result for
	// a path.
	Noted func(znode.Path) bool
	// KeepDepartures is how long departures are kept. Default: 168 hours. At most 10,000 are kept for each cluster.
	KeepDepartures time.Duration

	// ProcessPort, if set, returns the host:port on which the owner of a znode that Noted selects is listening, or ""
	// if that is unknown. The owner's session then ends as soon as it is certain that its process has crashed
	// (Departure.Crashed), instead of after the session's timeout. ProcessPort must return quickly, and must not modify
	// data.
	ProcessPort func(path znode.Path, data []byte) string
	// NoCrashDetection keeps this server from connecting to those ports. ProcessPort then only identifies the sessions
	// of HBase's servers, which may be resumed beyond the connection limits, and which Expire can end.
	NoCrashDetection bool
	// ProcessCluster returns the root znode of the cluster to which such a znode belongs. After a wrong verdict, crash
	// detection pauses for that cluster until ResumeCrashDetection. It must return quickly. Default: the znode's
	// parent.
	ProcessCluster func(znode.Path) znode.Path
	// ProcessNetworks lists the networks in which this server may connect to such a port although the process's own
	// connection comes from another address, as on a machine with several networks. Default: none.
	ProcessNetworks []netip.Prefix
	// UnreachableTimeout, if set, returns how long the machine of such a znode's owner may be unreachable from all
	// servers of the store before its session ends. With 0, only the session's own timeout applies. It must return
	// quickly, and needs Linux.
	UnreachableTimeout func(znode.Path) time.Duration
	// LastReport, if set, asks a master when the owner of such a znode last reported to it. The time may come from any
	// clock. A process that keeps reporting is not considered crashed. find returns where the owner of another znode is
	// listening, both as ProcessPort named it and with the IP address that has answered. Both may be empty.
	LastReport func(ctx context.Context, of znode.Path, find func(znode.Path) (name, address string)) (time.Time, error)
	// Reports replaces LastReport where processes may report less often than every 3 s: it also returns their interval.
	Reports func(context.Context, znode.Path, func(znode.Path) (name, address string)) (time.Time, time.Duration, error)
	dial    func(ctx context.Context, address string) (net.Conn, error) // for tests; see crash.Options

	// Audit, if set, records who has changed what (audit.enable): the writes of this server's clients, and the znodes
	// that are deleted with the sessions that it owns. The caller opens and closes it.
	Audit *audit.Log

	// StorageProblem, if set, returns what is wrong with the store, for example that it refuses writes, or nil.
	// Readiness and metrics report it (Server.Admin).
	StorageProblem func() error
	// Warnings, if set, returns what an operator should know about a store that still works, such as a slow disk.
	// Readiness shows them, but does not fail.
	Warnings func() []error
	// Flush, if set, returns the longest recent flush of the store's disks. The server waits longer for slow ones: see
	// timeouts.Limits.Slack. It must return quickly.
	Flush func() time.Duration
	// Verify, if set, reads every copy of the store that may answer this server, such as the members of an etcd, and
	// takes damaged ones out of use. If no intact one is left, its error matches ErrDamaged and says what to do.
	// Without it, the server verifies what the store returns.
	Verify func(ctx context.Context) error
	// AwaitListener means that clients connect only through Serve. Sessions then do not age until there is a listener.
	AwaitListener bool
	// PortProblem, if set, returns why no listener could be opened, or nil. Readiness and metrics then report that no
	// client is served.
	PortProblem func() error
	// FormerRunning, if set, returns the names of the servers that are running again in the ZooKeeper that this quorum
	// has replaced. servers lists that ZooKeeper's servers as in its zoo.cfg, and is empty if there was none. It is
	// called every few seconds.
	FormerRunning func(ctx context.Context, servers string) []string
	// Tracer, if set, receives spans for batches of writes, for sessions that open, move and end, and for requests that
	// take a second or more. It must be safe for concurrent use, and must not block.
	Tracer tracing.Tracer

	// History configures the record of changes from which any past state of the tree can be shown.
	History History

	// Pages says when the tree is written into pages, so that a start need not read a long log.
	Pages Pages

	// Journal, if set, lets writes be answered as soon as they are in the journal, shortly before the store has them
	// (backend.Backend.Journal). No other server may write to the store. A write that others read from the store, such
	// as the registration of a cluster's master, still waits for the store.
	Journal store.Journal

	// RequireData makes New fail with ErrNoData if the store has no tree, instead of creating an empty one.
	RequireData bool
	// ZxidFloor is the highest zxid that the caller knows to have been used. New zxids will be higher.
	ZxidFloor znode.Zxid
	// Restored means that the store was restored from a backup, or has replaced another quorum. Zxids are derived from
	// the clock, which may have been wrong, so they jump ahead by a day.
	Restored bool
	// Starting, if set, is called with a description of each slow step of New. It must return quickly.
	Starting func(what string)
}

// History configures the history of changes, which is kept in ZooKeeper's file formats.
type History struct {
	// Dir is the directory of the files. If it is empty, no history is kept.
	Dir string
	// Age is the age at which files are deleted. Default: 168 hours.
	Age time.Duration
	// Size is the total size in bytes above which the oldest files are deleted. Default: 1 GB.
	Size int64
	// Leaders, if set, returns how often the store's leader has changed since the start. The history records that
	// number.
	Leaders func() int64
}

// Pages configures when the tree is written into pages, and how large they are. A field that is 0 gets its default.
type Pages struct {
	// Log is how many bytes of changes are stored before pages are written: 8 MiB, or half of the
	// tree if that is more.
	Log int64
	// Page is the size of a page in bytes. Default: 64 KiB. A larger znode gets a page of its own.
	Page int
}

// withDefaults returns c with its defaults filled in, and an error if it is invalid.
func (c Config) withDefaults() (Config, error) {
	if c.ID == "" {
		var id [8]byte
		_, _ = rand.Read(id[:]) // never fails
		c.ID = hex.EncodeToString(id[:])
	}
	setDefault(&c.Version, version.Number)
	const least, most = 10 * time.Millisecond, 24 * time.Hour
	setDefault(&c.TickTime, timeouts.Tick)
	setDefault(&c.MinSessionTimeout, 2*c.TickTime)
	setDefault(&c.MaxSessionTimeout, max(3*time.Minute, c.MinSessionTimeout, min(20*c.TickTime, most)))
	if c.MaxBuffer == 0 {
		c.MaxBuffer, c.maxMulti = 0xfffff, 4<<20
	}
	if last := c.LastReport; c.Reports == nil && last != nil {
		type finder = func(znode.Path) (name, address string)
		c.Reports = func(ctx context.Context, of znode.Path, find finder) (time.Time, time.Duration, error) {
			at, err := last(ctx, of, find)
			return at, 0, err
		}
	}
	setDefault(&c.ContainerCheckInterval, time.Minute)
	setDefault(&c.ContainerMaxPerMinute, 10000)
	setDefault(&c.MaxClientCnxns, 60)
	setDefault(&c.KeepDepartures, record.DepartureRetention)
	setDefault(&c.History.Age, 168*time.Hour)
	setDefault(&c.History.Size, 1e9)
	if c.StorageProblem == nil {
		c.StorageProblem = func() error { return nil }
	}
	if c.Flush == nil {
		c.Flush = func() time.Duration { return 0 }
	}
	if c.Warnings == nil {
		c.Warnings = func() []error { return nil }
	}
	if c.Starting == nil {
		c.Starting = func(string) {}
	}
	if c.Whitelist == nil {
		c.Whitelist = []string{"srvr", "ruok", "stat"}
	}
	if c.Relay != nil {
		r := *c.Relay
		if r.Address == "" {
			r.Address = r.Listener.Addr().String()
		}
		c.Relay = &r
	}
	switch {
	case c.TickTime < least || c.TickTime > most:
		return c, fmt.Errorf("shim: a tick of %v: it must be between %v and %v", c.TickTime, least, most)
	case c.MinSessionTimeout < least:
		return c, fmt.Errorf("shim: a minimal session timeout of %v: it must be at least %v", c.MinSessionTimeout,
			least)
	case c.MaxSessionTimeout < c.MinSessionTimeout || c.MaxSessionTimeout > most:
		return c, fmt.Errorf("shim: a maximal session timeout of %v: it must be between the minimal one, %v, and %v",
			c.MaxSessionTimeout, c.MinSessionTimeout, most)
	case c.MaxBuffer < 1<<10 || c.MaxBuffer > 1<<30:
		return c, fmt.Errorf("shim: a jute.maxbuffer of %d: it must be between 1 KiB and 1 GiB", c.MaxBuffer)
	case !c.Throttle.Valid():
		return c, fmt.Errorf("shim: a Throttle has a negative value, or a fraction that is not between 0 and 1: %+v",
			c.Throttle)
	}
	for name, value := range map[string]int64{
		"ContainerCheckInterval": int64(c.ContainerCheckInterval),
		"ContainerMaxPerMinute":  int64(c.ContainerMaxPerMinute), "MaxCnxns": int64(c.MaxCnxns),
		"ZxidFloor": int64(c.ZxidFloor), "KeepDepartures": int64(c.KeepDepartures),
		"History.Age": int64(c.History.Age), "History.Size": c.History.Size,
		"MaxHandshakes": int64(c.MaxHandshakes), "DetectTLS": int64(c.DetectTLS),
	} {
		if value < 0 {
			return c, fmt.Errorf("shim: %s is %d: it must not be negative", name, value)
		}
	}
	return c, nil
}

// setDefault sets v to its default if it is not set.
func setDefault[T comparable](v *T, value T) {
	var zero T
	if *v == zero {
		*v = value
	}
}
