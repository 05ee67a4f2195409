package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/probe"
	"github.com/hquorum/hquorum/internal/server/local"
	"github.com/hquorum/hquorum/shim/znode"
)

// options holds the flags that commands share: where the quorum is, and how to print. A command either uses the HTTP
// API (connect), or opens a session with the quorum (openSession).
type options struct {
	zk             Servers
	credentials    Credentials
	hbase          *HBaseCredentials // nil unless the command calls HBase's servers
	probeTargets   probe.Wanted      // which of them it calls first; nil if none
	readings       int               // see probe.Options
	needsQueues    bool              // the command needs the replication queues
	admin          string
	socket         *local.Server // the local socket behind admin, for a server on this machine
	waitingServer  *localServer  // the server on this machine, if it waits for the port of zk
	parent         string        // the path of a cluster key in --zk
	nonDefaultZK   bool          // zk was found on this machine, but not at the default address
	flags          *pflag.FlagSet
	files          Files
	etcd           backend.ExternalConfig
	etcdFlags      *pflag.FlagSet // the flags for etcd; nil for a command that uses the API
	cluster        string
	clusterFromEnv bool
	output         Format
	timeout        time.Duration
	sessionTimeout time.Duration // the session timeout to ask for
	since          string        // the start of the time span, for commands that have one
	silence        []string

	// Each command sets these fields before it registers the flags.
	atFlag       string   // the name of the flag that selects a past moment; "at" if empty
	sinceDefault string   // the default of --since, in words; empty if there is no such flag
	formats      []string // additional values of --output
	anyCluster   bool     // --cluster may name a parent that HBase has never used
	needsHistory bool     // the command needs the history, even without --at
	givesVerdict bool     // the command gives a verdict, so it has --silence
	aboutMembers bool     // the command is about hquorum's own servers
	longRunning  bool     // the session lasts until the user stops the command
}

// registerAPI adds the flags of a command that uses the HTTP API.
func (o *options) registerAPI(flags *pflag.FlagSet) {
	o.sessionTimeout = shortSessionTimeout
	flags.SortFlags = false
	o.registerZK(flags)
	o.credentials.Register(flags)
	if o.hbase != nil {
		o.hbase.Register(flags)
	}
	flags.StringVar(&o.admin, "admin", "", "URL of an hquorum server's --admin-listen, which gives fuller answers than"+
		" --zk; of several, separated by commas, the first that serves (environment: HQUORUM_ADMIN)")
	if o.hbase == nil || o.probeTargets != nil {
		o.files.Register(flags, cmp.Or(o.atFlag, "at"))
	}
	if o.sinceDefault != "" {
		flags.StringVar(&o.since, "since", "",
			"start of the time span, such as 03:00 or \"2h ago\" (default: "+o.sinceDefault+")")
	}
	if o.sinceDefault != "" && o.atFlag == "" {
		flags.StringVar(&o.files.at, "until", "", "end of the time span: the same as --at")
	}
	flags.StringVar(&o.cluster, "cluster", "",
		"parent znode of one cluster, such as /hbase; default: all (environment: "+clusterVariable+")")
	if o.givesVerdict {
		flags.StringSliceVar(&o.silence, "silence", nil, "with --zk or --zk-data: "+doctor.SilenceUsage)
	}
	o.output.register(flags, o.formats...)
	flags.DurationVar(&o.timeout, "timeout", 10*time.Second, "how long to wait for an answer")
}

// clusterVariable is the default of --cluster.
const clusterVariable = "HQUORUM_CLUSTER"

// shortSessionTimeout is the session timeout of a command that finishes at once.
const shortSessionTimeout = 10 * time.Second

// registerSession adds the flags of a command that opens a session with the quorum.
func (o *options) registerSession(flags *pflag.FlagSet) {
	o.sessionTimeout = shortSessionTimeout
	flags.SortFlags = false
	if o.longRunning {
		flags.DurationVar(&o.sessionTimeout, "session-timeout", 30*time.Second,
			"session timeout: how long others wait after a crash")
	}
	o.registerZK(flags)
	o.credentials.Register(flags)
	o.etcdFlags = pflag.NewFlagSet("", pflag.ContinueOnError)
	config.RegisterEtcd(o.etcdFlags, &o.etcd)
	o.etcdFlags.Lookup("etcd-endpoints").Usage = "instead of --zk: the etcd or PD that holds the quorum's data, host:port,…"
	o.etcdFlags.Lookup("prefix").Usage = "with --etcd-endpoints: prefix of the quorum's keys"
	flags.AddFlagSet(o.etcdFlags)
	flags.StringVar(&o.cluster, "cluster", "/hbase", "parent znode of the cluster (environment: "+clusterVariable+")")
	o.output.register(flags)
	flags.DurationVar(&o.timeout, "timeout", 10*time.Second, "how long to wait for the quorum's first answer")
}

// resolve checks the flags and selects the quorum: from a flag, from a variable, or else the one on this machine. It
// fills the other unset flags from the environment.
func (o *options) resolve(e environment) error {
	lookup := e.lookup
	for flag, d := range map[string]time.Duration{"timeout": o.timeout, "session-timeout": o.sessionTimeout} {
		if d <= 0 {
			return fmt.Errorf("--%s %v: must be greater than 0", flag, d)
		}
	}
	if named, _ := lookup(clusterVariable); named != "" && !o.flags.Changed("cluster") && o.parent == "" &&
		!o.flags.Lookup("cluster").Hidden {
		o.cluster, o.clusterFromEnv = named, true
	}
	if err := o.resolveCluster(); err != nil {
		return err
	}
	other, is := "admin", o.admin != ""
	if o.etcdFlags != nil {
		other, is = "etcd-endpoints", len(o.etcd.Endpoints) > 0
	}
	if err := o.files.Check(len(o.zk) > 0 || is); err != nil {
		return err
	}
	switch {
	case o.files.Given():
		return o.credentials.loadIdentities(lookup)
	case len(o.zk) > 0 && is:
		return fmt.Errorf("--zk and --%s both name the quorum: give one of them", other)
	case len(o.zk) == 0 && !is:
		zk, _ := lookup(zkVariable)
		value, _ := lookup(input.EnvName(other))
		if is = value != ""; is && zk != "" {
			return fmt.Errorf("%s and %s are both set: unset one, or give --zk or --%s", zkVariable, input.EnvName(other), other)
		}
		if is && o.etcdFlags == nil {
			o.admin = value
		}
	}
	if !is {
		if err := o.resolveZK(e); err != nil {
			return err
		}
	}
	if o.files.at != "" && o.admin == "" {
		text := "--zk cannot show the past: use --zk-data DIR, the files of a ZooKeeper or the history of an hquorum server"
		if o.etcdFlags == nil {
			text += ", or --admin URL"
		}
		return errors.New(text)
	}
	if !is {
		return nil
	}
	if flag := o.credentials.Given(); flag != "" {
		return fmt.Errorf("--%s is for --zk, not for --%s", flag, other)
	}
	if o.hbase != nil && o.hbase.Given() != "" {
		return fmt.Errorf("--%s is for --zk: with --admin, the hquorum server there asks HBase", o.hbase.Given())
	}
	if o.etcdFlags == nil {
		return nil
	}
	if err := input.FillFlags(o.etcdFlags, lookup); err != nil {
		return err
	}
	if err := config.CheckPrefix(o.etcd.Prefix); err != nil {
		return err
	}
	return o.credentials.loadIdentities(lookup)
}

// registerZK adds --zk, which also takes the cluster key of HBase.
func (o *options) registerZK(flags *pflag.FlagSet) {
	o.flags = flags
	clusterKey{&o.zk, &o.parent}.Register(flags)
}

// resolveCluster checks --cluster, or takes it from a cluster key.
func (o *options) resolveCluster() error {
	clean := func(path string) string { return "/" + strings.Trim(path, "/") }
	switch {
	case o.parent == "":
	case o.flags.Lookup("cluster").Hidden: // the command takes paths
		return fmt.Errorf("--zk: give %s alone, and full paths, such as %s", &o.zk, o.parent)
	case o.flags.Changed("cluster") && clean(o.cluster) != clean(o.parent):
		return fmt.Errorf("--zk names the cluster %s, but --cluster names %s", o.parent, o.cluster)
	case o.clusterFromEnv && clean(o.cluster) != clean(o.parent):
		return fmt.Errorf("%s names the cluster %s, but %s names %s", zkVariable, o.parent, clusterVariable, o.cluster)
	default:
		o.cluster = o.parent
	}
	if o.cluster == "" {
		return nil
	}
	o.cluster = clean(o.cluster)
	if err := znode.Path(o.cluster).Validate(); err != nil {
		return fmt.Errorf("--cluster %s: %w", o.cluster, err)
	}
	return nil
}

// resolveZK completes --zk from the environment or with the server on this machine. A command then uses the API of
// that server, unless it needs a session of its own.
func (o *options) resolveZK(e environment) (err error) {
	var local *localServer
	named := len(o.zk) > 0
	if fromEnv, _ := e.lookup(zkVariable); named || fromEnv != "" {
		if err := (clusterKey{&o.zk, &o.parent}).Or(e.lookup); err != nil {
			return err
		}
		named = true
	} else {
		o.zk = make(Servers, 1)
		if local, o.zk[0], err = e.find(); err != nil {
			return err
		}
		o.nonDefaultZK = o.zk[0] != e.defaultAddress
		if local == nil {
			o.waitingServer = e.waitingServer()
		}
		if o.waitingServer != nil && (o.waitingServer.Displaced || o.aboutMembers) {
			local = o.waitingServer
		}
	}
	if err := o.resolveCluster(); err != nil {
		return err
	}
	if err := o.credentials.Load(e.lookup); err != nil {
		return err
	}
	switch past := o.needsHistory || o.files.at != ""; {
	case o.hbase != nil && (o.probeTargets == nil || o.hbase.Given() != ""): // it logs in to HBase as this user
	case o.etcdFlags != nil:
	case past && named:
		o.useLocalAPI(e.serverAt(o.zk...))
	case past, !named && o.credentials.anonymous() && o.parents() == nil:
		o.useLocalAPI(local)
	}
	if o.hbase != nil && o.admin == "" {
		return o.hbase.Load(e.lookup)
	}
	return nil
}

// printWarnings prints what the user may not expect: insecure TLS, or a server at an address other than the default.
func (o *options) printWarnings(w io.Writer) {
	o.credentials.Warn(w)
	if o.waitingServer != nil && o.waitingServer.Displaced && o.admin == "" {
		_, _ = fmt.Fprintln(w, "hquorum: warning: another program has hquorum's port, so this may be old data")
	}
	if o.nonDefaultZK {
		_, _ = fmt.Fprintln(w, "hquorum: using the server at", o.zk[0])
	}
}

// parents returns the parent znode of --cluster if hquorum may not find that cluster by itself.
func (o *options) parents() []string {
	if strings.Count(o.cluster, "/") > 1 || o.anyCluster && o.cluster != "" {
		return []string{o.cluster}
	}
	return nil
}
