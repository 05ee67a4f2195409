package config

import (
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// This file declares the options of a server. Each declaration gives the flag, the environment variable and the YAML
// key, and its traits (traits.go) add the help group and the key in zoo.cfg.

// Options is the configuration of a server. Durations are given as Go
// durations (90s) or, as in ZooKeeper, as a number of milliseconds (90000).
type Options struct {
	// Config holds the options that are passed to package zkserver unchanged.
	zkserver.Config
	flags *pflag.FlagSet // the flags that Register has declared

	Listen      []string
	AdminListen string
	AdminHosts  []string

	AdminShowProtected bool

	Pprof   bool
	DataDir string
	Journal string // see backend.EmbeddedConfig
	TLS     TLS
	SASL    SASL

	// External configures an external etcd, which is used if there are Endpoints. Its Prefix also applies to the
	// embedded etcd.
	External backend.ExternalConfig
	// Member configures how the embedded etcd meets the other members.
	Member         peers.Options
	Join           []string // the servers of a ZooKeeper to copy
	EtcdQuota      int64
	RelayListen    string
	RelayAdvertise string

	// ZooKeeper settings that zkserver.Config has in negated form.
	ExtendedTypes bool
	ReadOnlyMode  bool
	DigestAuth    bool
	DropStale     bool

	ZnodeParents []string
	// CrashDetection ends the session of an HBase server as soon as its process has died.
	CrashDetection bool
	CrashNetworks  []string
	Guard          bool
	// UnreachableTimeout ends the session of an HBase server whose machine answers no member for that long; 0 is off.
	UnreachableTimeout time.Duration
	// HBaseChecks lets the doctor call HBase's servers.
	HBaseChecks bool
	// HBaseCounters also lets it read the region servers' /jmx.
	HBaseCounters bool
	// Silence lists the doctor's findings that do not affect the verdict.
	Silence []string

	DrainTimeout time.Duration
	AuditLog     string
	LogLevel     string
	LogFormat    string
	// TraceEndpoint is where spans are sent. TraceSample is the fraction that is sent.
	TraceEndpoint string
	TraceSample   float64
}

// Register declares every option as a flag of fs, with its default.
func (o *Options) Register(fs *pflag.FlagSet) {
	o.flags = fs
	listVar(fs, &o.Listen, "listen", []string{defaultListen},
		"addresses that ZooKeeper clients connect to without TLS; required with --listen-tls; empty: no such port")
	textVar(fs, &o.AdminListen, "admin-listen", "", "address of the dashboard, the HTTP API and the metrics, "+
		"such as 127.0.0.1:8080; the host defaults to 127.0.0.1; empty: off")
	listVar(fs, &o.AdminHosts, "admin-hosts", nil,
		"host names that --admin-listen answers to, besides localhost and IP addresses; * allows any name, and so "+
			"does an empty list unless the port is on loopback").
		in(monitoringGroup)
	boolVar(fs, &o.AdminShowProtected, "admin-show-protected", false,
		"let --admin-listen also show what ACLs protect, and what needs a login in HBase; use it only behind a "+
			"proxy with a login").
		in(monitoringGroup)
	boolVar(fs, &o.Pprof, "pprof", false, "serve Go's profiles under /debug/pprof/ of --admin-listen").
		in(monitoringGroup)
	pathVar(fs, &o.DataDir, "data-dir", DefaultDataDir, "directory for the data and the history; one for each server").
		zooKey("dataDir")
	pathVar(fs, &o.Journal, "journal-dir", "",
		"directory of the journal, in which a single server saves writes before they reach etcd; best on its own "+
			"disk; empty: the folder journal in --data-dir; off: no journal, so writes wait for etcd").
		in(storageGroup).zooKey("dataLogDir")

	RegisterEtcd(fs, &o.External)
	o.registerTLS(fs)
	o.registerSASL(fs)

	listVar(fs, &o.Member.List, "members", nil, "all servers of the quorum, such as zk1,zk2,zk3, the same on each; "+
		"an entry is host, host:port or name=host:port; the port defaults to 2380")
	pathVar(fs, &o.Member.SecretFile, "secret-file", "",
		"file with the secret that all --members share; the command hquorum secret makes one")
	listVar(fs, &o.Join, "join", nil,
		"ZooKeeper to copy until hquorum move replaces it, host:port,…; this makes serve work like hquorum join").
		in(peersGroup)
	textVar(fs, &o.Member.Name, "name", defaultName,
		"name of this member of the quorum; with --members, only needed if several are on one machine").
		in(peersGroup)
	textVar(fs, &o.Member.Listen, "listen-peer", "",
		"URL where this member listens for the others, such as https://10.0.0.1:2380; empty: its address in --members").
		in(peersGroup)
	pathVar(fs, &o.Member.TLS.CA, "peer-cacert", "", "file with the CA certificates for the other members").
		in(peersGroup)
	pathVar(fs, &o.Member.TLS.Cert, "peer-cert", "",
		"file with this member's certificate, for the peer port (https) and for connections to other members").
		in(peersGroup)
	pathVar(fs, &o.Member.TLS.Key, "peer-key", "", "file with the key of --peer-cert").in(peersGroup)
	wordVar(fs, &o.RelayListen, "relay-listen", RelayAuto,
		"address where this server accepts the writes that the others forward: host:port, off or auto; auto is the "+
			"peer port or, with --etcd-endpoints, a free port at the host of --listen").
		in(peersGroup)
	textVar(fs, &o.RelayAdvertise, "relay-advertise", "",
		"host:port where other servers reach --relay-listen; empty: found automatically").
		in(peersGroup)
	sizeVar(fs, &o.EtcdQuota, "etcd-quota", 8<<30, minQuotaBytes, "largest database file of the embedded etcd").
		in(storageGroup).shared().minUnitless(minQuotaBytes)

	millisVar(fs, &o.TickTime, "tick-time", 2*time.Second, time.Millisecond,
		"ZooKeeper's tickTime; it sets the default shortest session (2 ticks), how stale a read may be (2 ticks), "+
			"how long etcd may be silent (5 ticks), and when a server counts as dead (2 ticks and 2s)").
		in(zooKeeperGroup).zooKey("tickTime").shared().minUnitless(50)
	millisVar(fs, &o.MinSessionTimeout, "min-session-timeout", 0, 0, "shortest session timeout granted; 0: two ticks").
		in(zooKeeperGroup).zooKey("minSessionTimeout").shared().minUnitless(1000)
	millisVar(fs, &o.MaxSessionTimeout, "max-session-timeout", 3*time.Minute, 0,
		"longest session timeout granted (HBase asks for 90s)").
		in(zooKeeperGroup).zooKey("maxSessionTimeout").shared().minUnitless(1000)
	intVar(fs, &o.MaxClientCnxns, "max-client-cnxns", 60, 0, "connections allowed from one address; 0: no limit").
		in(zooKeeperGroup).zooKey("maxClientCnxns")
	o.registerThrottle(fs)
	boolVar(fs, &o.EnforceQuota, "enforce-quota", false,
		"refuse writes beyond the hard limits of quotas (ZooKeeper's enforceQuota); if false, quotas only count").
		in(zooKeeperGroup).zooKey("enforceQuota").shared()
	listVar(fs, &o.Whitelist, "4lw-whitelist", []string{"srvr", "stat", "ruok"},
		"four-letter words that are answered; *: all of them").
		in(monitoringGroup).zooKey("4lw.commands.whitelist")
	boolVar(fs, &o.ExtendedTypes, "extended-types", true, "allow TTL znodes (ZooKeeper's extendedTypesEnabled)").
		in(zooKeeperGroup).zooKey("extendedTypesEnabled").shared()
	boolVar(fs, &o.ReadOnlyMode, "read-only-mode", false,
		"while etcd is unreachable, serve reads to clients that accept a read-only server (ZooKeeper's "+
			"readonlymode.enabled)").
		in(zooKeeperGroup).zooKey("readonlymode.enabled")
	boolVar(fs, &o.DigestAuth, "digest-auth", true,
		"let clients log in with a name and a password (DigestAuthenticationProvider.enabled)").
		in(authGroup).zooKey("DigestAuthenticationProvider.enabled").shared()
	secretVar(fs, &o.SuperDigest, "super-digest",
		"digest of a super user, as ZooKeeper writes it: super:<base64 of the SHA-1 of super:password>, where super "+
			"may be any name").
		in(authGroup).zooKey("DigestAuthenticationProvider.superDigest")
	millisVar(fs, &o.ContainerCheckInterval, "container-check-interval", time.Minute, time.Millisecond,
		"how often to delete empty containers and expired TTL znodes").
		in(zooKeeperGroup).zooKey("znode.container.checkIntervalMs").minUnitless(200)
	sizeVar(fs, &o.MaxBuffer, "jute-maxbuffer", 0xfffff, 1<<10,
		"largest request in bytes (ZooKeeper's jute.maxbuffer); unless you set it, HBase's servers may send a multi "+
			"of up to 4 MiB").
		in(zooKeeperGroup).zooKey("jute.maxbuffer").shared().minUnitless(10 << 10)

	listVar(fs, &o.ZnodeParents, "znode-parent", nil,
		"parent znodes of the HBase clusters (zookeeper.znode.parent), such as /hbase,/hbase-secure; empty: find them").
		in(hbaseGroup).shared()
	boolVar(fs, &o.Guard, "guard", false,
		"refuse writes that would break an HBase cluster: deleting a live server's znode, a malformed master").
		in(hbaseGroup).shared()
	listVar(fs, &o.Silence, "silence", nil, doctor.SilenceUsage).in(hbaseGroup).shared()
	boolVar(fs, &o.HBaseChecks, "hbase-checks", true,
		"call HBase's servers every 30 s, to find problems that their znodes do not show").
		in(hbaseGroup).shared()
	boolVar(fs, &o.HBaseCounters, "hbase-counters", false, CountersUsage).in(hbaseGroup).shared()
	boolVar(fs, &o.CrashDetection, "crash-detection", true,
		"end the session of a master or region server as soon as its process has crashed, not after its timeout; "+
			"a server behind a sidecar keeps its timeout (needs --keep-departures)").
		in(hbaseGroup).shared()
	listVar(fs, &o.CrashNetworks, "crash-detection-networks", nil,
		"networks such as 10.2.0.0/16 in which hquorum may connect to the port of a server whose own connection "+
			"comes from another address").
		in(hbaseGroup).shared()
	millisVar(fs, &o.UnreachableTimeout, "unreachable-timeout", 0, 0,
		"end the session of a master or region server whose machine answers no member for this long, such as 10s, "+
			"which also stops a server that is only cut off; 0: wait for the session's timeout").
		in(hbaseGroup).shared().minUnitless(1000)
	millisVar(fs, &o.KeepDepartures, "keep-departures", 7*24*time.Hour, 0,
		"how long to remember why masters and region servers left; 0: not at all").
		in(storageGroup).shared().minUnitless(time.Hour.Milliseconds())
	millisVar(fs, &o.History.Age, "keep-history", 7*24*time.Hour, 0,
		"how long to keep the history, which can show any past moment; 0: keep none").
		in(storageGroup).minUnitless(time.Hour.Milliseconds())
	sizeVar(fs, &o.History.Size, "history-size", 1e9, 1<<20, "largest size of the history").
		in(storageGroup).minUnitless(1 << 20)
	pathVar(fs, &o.History.Dir, "history-dir", "",
		"directory of the history; empty: the folder history in --data-dir").
		in(storageGroup)

	millisVar(fs, &o.DrainTimeout, "drain-timeout", 10*time.Second, 0,
		"how long to finish the requests in progress after SIGTERM").
		in(storageGroup).minUnitless(1000)
	boolVar(fs, &o.RequireData, "require-data", false,
		"refuse to start without data, for example if a volume is not mounted, instead of starting an empty "+
			"quorum; if etcd holds zetcd's znodes, an empty quorum needs an explicit --require-data=false").
		in(storageGroup)
	boolVar(fs, &o.Restored, "restored", false,
		"use for one start after restoring a backup or replacing a quorum; it advances the zxids by a day, lets the "+
			"server start although its journal is lost, and ends the sessions from before a restore of your etcd").
		in(storageGroup)
	pathVar(fs, &o.AuditLog, "audit-log", "",
		"file for ZooKeeper's audit log (audit.enable): who changed what; -: standard output; empty: none").
		in(monitoringGroup)
	wordVar(fs, &o.LogLevel, "log-level", "info", "lowest level of the messages to log: debug, info, warn or error",
		"debug", "info", "warn", "error").
		in(monitoringGroup)
	textVar(fs, &o.TraceEndpoint, "trace-endpoint", "",
		"URL that OpenTelemetry traces are sent to by OTLP/gRPC, such as http://127.0.0.1:4317; empty: that of "+
			"OTEL_EXPORTER_OTLP_ENDPOINT, or none").
		in(monitoringGroup)
	fractionVar(fs, &o.TraceSample, "trace-sample", 0.01, "fraction of traces to send: 0 to 1").in(monitoringGroup)
	wordVar(fs, &o.LogFormat, "log-format", "console", "format of the log: console or json", "console", "json").
		in(monitoringGroup)
}

// RegisterEtcd declares the flags for an external etcd.
func RegisterEtcd(fs *pflag.FlagSet, c *backend.ExternalConfig) {
	listVar(fs, &c.Endpoints, "etcd-endpoints", nil,
		"keep the data in this etcd (host:port,…) instead of the embedded one").
		in(etcdGroup)
	textVar(fs, &c.Prefix, "prefix", "/hquorum/", "prefix of every key in etcd").in(etcdGroup)
	pathVar(fs, &c.TLS.CA, "etcd-cacert", "", "file with the CA certificates for etcd (turns TLS on)").in(etcdGroup)
	pathVar(fs, &c.TLS.Cert, "etcd-cert", "", "file with the client certificate for etcd").in(etcdGroup)
	pathVar(fs, &c.TLS.Key, "etcd-key", "", "file with the key of --etcd-cert").in(etcdGroup)
	textVar(fs, &c.User, "etcd-user", "", "user name for etcd").in(etcdGroup)
	secretVar(fs, &c.Password, "etcd-password", "password for etcd (better in the environment: HQUORUM_ETCD_PASSWORD)").
		in(etcdGroup)
	pathVar(fs, &c.PasswordFile, "etcd-password-file", "",
		"file whose first line is the password for etcd; read at every login, so a change needs no restart").
		in(etcdGroup)
}

// DefaultDataDir is the default of --data-dir.
const DefaultDataDir = "./hquorum-data"

const (
	defaultName   = "hquorum"
	defaultListen = ":2181"
)

// AdminAddress returns AdminListen, with 127.0.0.1 as the default host. To listen on all interfaces, the operator
// must name 0.0.0.0 or [::].
func (o *Options) AdminAddress() string {
	if host, port, err := net.SplitHostPort(o.AdminListen); err == nil && host == "" {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return o.AdminListen
}

// Alone reports whether the server runs an embedded etcd without other members.
func (o *Options) Alone() bool { return o.Embedded() && len(o.Member.List) == 0 }

// Embedded reports whether the data is kept in the embedded etcd.
func (o *Options) Embedded() bool { return len(o.External.Endpoints) == 0 }

// registerThrottle declares the flags that limit clients. As in ZooKeeper, all limits are off by default.
func (o *Options) registerThrottle(fs *pflag.FlagSet) {
	t := &o.Throttle
	intVar(fs, &o.MaxCnxns, "max-cnxns", 0, 0,
		"connections allowed from all addresses together (maxCnxns); 0: no limit").
		in(throttlingGroup).zooKey("maxCnxns")
	intVar(fs, &t.Requests, "request-throttle-max-requests", 0, 0,
		"maximum number of writes in progress from all clients; further writes wait; 0: no limit").
		in(throttlingGroup).zooKey("request_throttle_max_requests")
	millisVar(fs, &t.Stall, "request-throttle-stall-time", 100*time.Millisecond, time.Millisecond,
		"how long a throttled write waits before the next try").
		in(throttlingGroup).zooKey("request_throttle_stall_time")
	boolVar(fs, &o.DropStale, "request-throttle-drop-stale", true,
		"close connections whose writes waited too long (see --request-stale-latency-check)").
		in(throttlingGroup).zooKey("request_throttle_drop_stale")
	boolVar(fs, &t.StaleAfterTimeout, "request-stale-latency-check", false,
		"close connections whose writes wait longer than the session timeout; if false, a write can wait forever").
		in(throttlingGroup).zooKey("request_stale_latency_check")
	millisVar(fs, &t.OpWait, "throttled-op-wait-time", 0, 0,
		"refuse writes with THROTTLEDOP that waited longer than this because of --request-throttle-max-requests; 0: "+
			"never").
		in(throttlingGroup).zooKey("throttled_op_wait_time").minUnitless(50)
	sizeVar(fs, &t.Large, "large-request-threshold", 0, 0,
		"requests with more bytes than this count as large (largeRequestThreshold); 0: none").
		in(throttlingGroup).zooKey("largeRequestThreshold")
	sizeVar(fs, &t.MaxLarge, "large-request-max-bytes", 100<<20, 1,
		"largest sum of large requests in progress, in bytes; a connection that would exceed it is closed").
		in(throttlingGroup).zooKey("largeRequestMaxBytes").minUnitless(10 << 10)
	intVar(fs, &t.Connections.Tokens, "connection-throttle-tokens", 0, 0,
		"size of the token bucket for new connections: each one takes a token, and is refused if there is none; 0: "+
			"no limit").
		in(throttlingGroup).zooKey("connection_throttle_tokens")
	intVar(fs, &t.Connections.FillCount, "connection-throttle-fill-count", 1, 1,
		"tokens added to the bucket every --connection-throttle-fill-time").
		in(throttlingGroup).zooKey("connection_throttle_fill_count")
	millisVar(fs, &t.Connections.FillTime, "connection-throttle-fill-time", time.Millisecond, time.Millisecond,
		"how often --connection-throttle-fill-count tokens are added").
		in(throttlingGroup).zooKey("connection_throttle_fill_time")
	millisVar(fs, &t.Connections.Freeze, "connection-throttle-freeze-time", 0, 0,
		"how often the probability of refusing a connection at random is adjusted; 0: none is refused at random").
		in(throttlingGroup).zooKey("connection_throttle_freeze_time")
	fractionVar(fs, &t.Connections.DropIncrease, "connection-throttle-drop-increase", 0.02,
		"how much the probability rises when the bucket is empty").
		in(throttlingGroup).zooKey("connection_throttle_drop_increase")
	fractionVar(fs, &t.Connections.DropDecrease, "connection-throttle-drop-decrease", 0.002,
		"how much the probability falls when the bucket is full").
		in(throttlingGroup).zooKey("connection_throttle_drop_decrease")
	fractionVar(fs, &t.Connections.DecreaseRatio, "connection-throttle-decrease-ratio", 0,
		"share of the tokens that may be missing from a bucket that counts as full: 0 to 1").
		in(throttlingGroup).zooKey("connection_throttle_decrease_ratio")
}

// CountersUsage is the help of --hbase-counters.
const CountersUsage = "read the region servers' /jmx, to find rejected writes, and failing reads sooner; each " +
	"reading resets HBase's latency histograms"

// Backend returns the options for backend.Open.
func (o *Options) Backend(log zerolog.Logger) backend.Options {
	external, member := o.External, o.Member
	external.MaxBuffer, external.Log = o.MaxBuffer, log
	member.Name = o.ownName(peers.ThisMachine())
	return backend.Options{External: external, Embedded: backend.EmbeddedConfig{
		Dir:         o.DataDir,
		Prefix:      external.Prefix,
		Journal:     o.Journal,
		MaxBuffer:   o.MaxBuffer,
		Quota:       o.EtcdQuota,
		RequireData: o.RequireData,
		Replace:     o.Restored,
		Log:         log,
		Member:      member,
	}}
}

// Location describes where the data is stored, for use in messages.
func (o *Options) Location() string {
	if o.Embedded() {
		return o.DataDir
	}
	return fmt.Sprintf("etcd at %s under %s", strings.Join(o.External.Endpoints, ","), o.External.Prefix)
}

// CheckDir returns an error if the data directory belongs to a ZooKeeper. Call it before anything else: that
// ZooKeeper may hold the ports, and an error about them would hide the real mistake.
func (o *Options) CheckDir() error {
	if !o.Embedded() {
		return nil
	}
	return backend.CheckDir(o.DataDir)
}
