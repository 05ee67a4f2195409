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

// Config of a Server. The zero value is a good one: what is 0 or empty has the default named with
// it, which is ZooKeeper's unless said otherwise. The names in parentheses are ZooKeeper's settings.
type Config struct {
	// ID names this process among those that share the store. Default: random.
	ID string
	// Version of the program, for people and tools. Default: hquorum's.
	Version string
	// DataDir is where the store keeps its data, empty if that is elsewhere. It is only shown, by the
	// four-letter words conf and dirs.
	DataDir string
	// Log receives what an operator may want to know. The server waits for its writer, so use one that cannot
	// block, such as zerolog's diode.
	Log zerolog.Logger

	// TickTime is ZooKeeper's unit of time: 2 s. Clients stay connected while the store is silent for up to 5 ticks.
	TickTime time.Duration
	// MinSessionTimeout is the shortest session timeout that clients get: 2 ticks.
	MinSessionTimeout time.Duration
	// MaxSessionTimeout is the longest one: 20 ticks, but at least 3 minutes, where ZooKeeper's usual
	// 40 s are less than the 90 s that HBase asks for.
	MaxSessionTimeout time.Duration
	// MaxClientCnxns bounds the connections from one address: 60; negative
	// means no bound.
	MaxClientCnxns int
	// MaxCnxns bounds all connections; 0 means no bound.
	MaxCnxns int
	// MaxBuffer is jute.maxbuffer, the longest request in bytes: 0xfffff. If it is left at 0, an active master or a
	// region server may send a multi of up to 4 MiB, as far as the store can take it.
	MaxBuffer int
	maxMulti  int
	// Whitelist are the four-letter words that are answered
	// (4lw.commands.whitelist), "*" for all. Default, a little more than
	// ZooKeeper's: srvr, ruok, and stat, which HBase's Master shows.
	Whitelist []string
	// PlainTypes refuses TTL znodes, as ZooKeeper does unless
	// extendedTypesEnabled is set. Here they are allowed by default.
	PlainTypes bool
	// NoReadOnly refuses clients that would put up with reading only while the
	// store is out of reach, as ZooKeeper does unless readonlymode.enabled is set.
	// Here they are served what this server has by default.
	NoReadOnly bool
	// EnforceQuota keeps to the quotas below /zookeeper/quota
	// (zookeeper.enforceQuota); without it they are only counted. All servers of a
	// store should agree on it: the one that writes keeps to them.
	EnforceQuota bool
	// Throttle bounds what all clients together may ask for at once; the zero value
	// bounds nothing.
	Throttle conn.Throttle
	// SuperDigest lets whoever knows the password of the super user do anything. It is
	// super:<base64 of the SHA-1 of super:password> (DigestAuthenticationProvider.superDigest).
	// Empty: there is no such password.
	SuperDigest string
	// NoDigest turns the scheme digest off (DigestAuthenticationProvider.enabled).
	NoDigest bool

	// TLS is the server's side of ServeTLS and ServeBoth, which need it; package
	// certs makes one of files. With it there is the scheme x509: a client that
	// shows a certificate is known by its subject. It must not resume sessions
	// (SessionTicketsDisabled) if it is to forget whom it trusted.
	TLS *tls.Config
	// X509Super is the subject whose certificate makes a client the super user
	// (X509AuthenticationProvider.superUser); empty: none does.
	X509Super string
	// MaxHandshakes bounds the TLS handshakes under way
	// (netty.server.outstandingHandshake.limit): 1000. ZooKeeper has no bound.
	MaxHandshakes int
	// DetectTLS is how long a client of ServeBoth may be silent before it is known
	// what it speaks (ssl.handshakeDetectionTimeoutMillis): 5 s.
	DetectTLS time.Duration

	// SASL begins a client's login by SASL: Begin of a sasl.Server, for example. nil: nobody can log
	// in by SASL.
	SASL func() sasl.Exchange
	// SASLSupers are the names of SASL that make a client the super user
	// (zookeeper.superUser, superUser.N).
	SASLSupers []string
	// AllowFailedSASL lets a client stay whose login has failed
	// (zookeeper.allowSaslFailedClients), unless RequireAuth has sasl.
	AllowFailedSASL bool
	// RequireAuth are schemes of which clients must have an identity before they may
	// ask for anything (zookeeper.enforce.auth.schemes,
	// sessionRequireClientSASLAuth); empty: none must. Those of Dial need not.
	RequireAuth []string

	// ContainerCheckInterval is the time between two looks for empty containers
	// and outdated TTL znodes (znode.container.checkIntervalMs): 1 minute.
	ContainerCheckInterval time.Duration
	// ContainerMaxPerMinute bounds how many of them go in a minute
	// (znode.container.maxPerMinute): 10000.
	ContainerMaxPerMinute int

	// Relay, if set, lets one server of several write for all. All of them should have
	// one, and agree on PlainTypes.
	Relay *Relay

	// Guard, if set, is asked of every create, setData and delete of a client
	// before it is taken, each op of a multi included, unless the client is the
	// super user. An error refuses the write, and is logged: with BADARGUMENTS if
	// it matches conn.ErrMalformed, with NOAUTH otherwise. The tree stands still
	// meanwhile: Guard must be short, and not call the Server. It makes up for
	// mistakes, not for malice: what another client does in the same moment it does
	// not see. If it panics, the write is allowed.
	Guard func(conn.Guarded) error
	// Sought, if set, chooses the znodes of which Traffic.Misses tells when a client reads them and
	// they are not there. It is asked at every such read, so it must be short; it must
	// not keep the path.
	Sought func(znode.Path) bool

	// Noted, if set, chooses ephemeral znodes. When one of them is gone, the server remembers why, and
	// tells it as a Departure (TreeSink.Departed). All servers of a store must agree on it. It is asked
	// of every ephemeral znode that comes or goes, while the tree stands still: it must be
	// short, and its answer never change.
	Noted func(znode.Path) bool
	// KeepDepartures is for how long departures are remembered: 168 hours, and no more than 10,000.
	KeepDepartures time.Duration

	// ProcessPort, if set, says where the process behind an ephemeral znode that Noted chose takes
	// connections, as host:port, empty where that is not known. Its session ends as soon as it is
	// sure that the process has crashed (Departure.Crashed), instead of after the session's timeout. It
	// must be short, and not change the data.
	ProcessPort func(path znode.Path, data []byte) string
	// NoCrashDetection has this server connect to no such port. ProcessPort then only says which sessions are those
	// of servers: these may be resumed beyond the limits on connections, and be ended by Expire.
	NoCrashDetection bool
	// ProcessCluster returns the znode of the cluster that such a znode belongs to. After a wrong verdict no process of
	// that cluster is judged until ResumeCrashDetection. It must be short. Default: the znode's parent.
	ProcessCluster func(znode.Path) znode.Path
	// ProcessNetworks are where this server may connect to such a port although the process's own connection comes
	// from another address, as on a machine with several networks. Default: nowhere.
	ProcessNetworks []netip.Prefix
	// UnreachableTimeout, if set, returns for how long the machine of such a znode's owner may answer no server of the
	// store before its session ends. 0 leaves the session to its own timeout. It must be quick, and needs Linux.
	UnreachableTimeout func(znode.Path) time.Duration
	// LastReport, if set, asks a master when the process behind such a znode has last reported to it, by any clock. A
	// process that goes on reporting is not taken for crashed. find returns where the process behind another znode
	// takes connections: as ProcessPort has named it, and with the IP address that has answered. Both may be empty.
	LastReport func(ctx context.Context, of znode.Path, find func(znode.Path) (name, address string)) (time.Time, error)
	// Reports replaces LastReport where processes may report less often than every 3 s: it also returns their interval.
	Reports func(context.Context, znode.Path, func(znode.Path) (name, address string)) (time.Time, time.Duration, error)
	dial    func(ctx context.Context, address string) (net.Conn, error) // of tests, see crash.Options

	// Audit, if set, is told who has changed what (audit.enable): all that clients of
	// this server ask for, and what goes with the sessions that it keeps. The caller
	// opens and closes it.
	Audit *audit.Log

	// Trouble, if set, returns what is wrong where the data is kept, such as that it takes no writes,
	// and nil if nothing is. Readiness and metrics tell it (Server.Admin).
	Trouble func() error
	// Warnings, if set, returns what an operator has to know of a store that still works, such as a
	// slow disk. Readiness shows them, and stays positive.
	Warnings func() []error
	// Flush, if set, returns the longest recent flush of the store's disks. The server waits longer for slow ones: see
	// timeouts.Limits.Slack. It must return quickly.
	Flush func() time.Duration
	// Verify, if set, reads every copy of the store that this server may be answered from, such as the
	// members of an etcd, and takes damaged ones out of use. If no intact one is left, its error
	// matches ErrDamaged and says what to do. Without it, the server verifies what the store returns.
	Verify func(ctx context.Context) error
	// AwaitListener says that clients come only through Serve. Until there is a listener, no session ages.
	AwaitListener bool
	// PortProblem, if set, returns why no listener could be opened, or nil. Readiness and metrics then say
	// that no client is served.
	PortProblem func() error
	// FormerRunning, if set, returns the names of those servers that run again of a ZooKeeper whose place this
	// one has taken. servers are as in its zoo.cfg, empty where there was none. It is asked every few seconds.
	FormerRunning func(ctx context.Context, servers string) []string
	// Tracer, if set, is told of batches of writes, of sessions that begin, move and
	// end, and of requests that take a second. It must be safe for concurrent use and
	// not wait.
	Tracer tracing.Tracer

	// History says where to keep what was changed, so that any moment of the past can be shown.
	History History

	// Pages says when the tree is written into pages, so that a start need not read a long log.
	Pages Pages

	// Journal, if set, has writes answered as soon as they are there, a moment before the store has them
	// (backend.Backend.Journal). Nobody else may write to the store. What others read there, such as who is a
	// cluster's master, waits for it all the same.
	Journal store.Journal

	// RequireData has New fail with ErrNoData where the store has no tree, instead of
	// making an empty one.
	RequireData bool
	// ZxidFloor is the highest zxid that the caller knows to have been handed
	// out: zxids will be higher.
	ZxidFloor znode.Zxid
	// Restored says that the store holds a backup, or took the place of another quorum, and
	// that this machine's clock may have been wrong: zxids tell the time, and are raised by a day.
	Restored bool
	// Starting, if set, is told in words what New waits for or does, where that takes long. It
	// must be quick.
	Starting func(what string)
}

// History says how changes are kept, in files of ZooKeeper's form.
type History struct {
	// Dir is the directory of the files. Empty: nothing is kept.
	Dir string
	// Age is how old they may become before they are deleted: 168 hours.
	Age time.Duration
	// Size is how many bytes they may have together before the oldest are deleted: 1 GB.
	Size int64
	// Leaders, if set, returns how often the store's leader has changed since the start. It is kept
	// with the changes.
	Leaders func() int64
}

// Pages says when the tree is written into pages, and how large these are. What is 0 has its
// default.
type Pages struct {
	// Log is how many bytes of changes are stored before pages are written: 8 MiB, or half of the
	// tree if that is more.
	Log int64
	// Page is how many bytes of znodes a page takes: 64 KiB. A larger znode has a page for itself.
	Page int
}

// withDefaults returns c completed, or what is wrong with it.
func (c Config) withDefaults() (Config, error) {
	if c.ID == "" {
		var id [8]byte
		_, _ = rand.Read(id[:]) // never fails
		c.ID = hex.EncodeToString(id[:])
	}
	def(&c.Version, version.Number)
	const least, most = 10 * time.Millisecond, 24 * time.Hour
	def(&c.TickTime, timeouts.Tick)
	def(&c.MinSessionTimeout, 2*c.TickTime)
	def(&c.MaxSessionTimeout, max(3*time.Minute, c.MinSessionTimeout, min(20*c.TickTime, most)))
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
	def(&c.ContainerCheckInterval, time.Minute)
	def(&c.ContainerMaxPerMinute, 10000)
	def(&c.MaxClientCnxns, 60)
	def(&c.KeepDepartures, record.KeepDepartures)
	def(&c.History.Age, 168*time.Hour)
	def(&c.History.Size, 1e9)
	if c.Trouble == nil {
		c.Trouble = func() error { return nil }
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

// def sets v to its default if it is not set.
func def[T comparable](v *T, value T) {
	var zero T
	if *v == zero {
		*v = value
	}
}
