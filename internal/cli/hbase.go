package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/base/krb5"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/probe"
	"github.com/hquorum/hquorum/internal/web"
	"github.com/hquorum/hquorum/kerberos"
)

// HBaseCredentials holds the settings for calls to HBase's servers, from flags and variables: simple or Kerberos
// authentication, with or without TLS. Call Load before Options.
type HBaseCredentials struct {
	flags   *pflag.FlagSet // all flags
	plain   *pflag.FlagSet // the flags of plainFlags
	servers string         // the principal of HBase's servers
	own     kerberos.Options
	// checks allows calls that check the health of HBase's servers, and counters allows reading their /jmx.
	checks, counters bool

	encrypted bool
	files     certs.Client
	tls       *tls.Config // nil: none
}

// Register adds the flags.
func (c *HBaseCredentials) Register(flags *pflag.FlagSet) {
	c.flags = pflag.NewFlagSet("", pflag.ContinueOnError)
	c.flags.StringVar(&c.servers, "hbase-principal", "", "principal of HBase's servers, such as "+hbaserpc.DefaultPrincipal+"@EXAMPLE.ORG; turns Kerberos on for them (environment: HQUORUM_HBASE_PRINCIPAL)")
	c.flags.StringVar(&c.own.Keytab, "keytab", "", "keytab for logging in to HBase; default: your kinit ticket (KRB5CCNAME) (environment: HQUORUM_KEYTAB)")
	c.flags.StringVar(&c.own.Principal, "principal", "", "the Kerberos principal to use at HBase, name@REALM; default: the first")
	c.flags.StringVar(&c.own.Config, "krb5-conf", "", "Kerberos configuration file (environment: KRB5_CONFIG; default /etc/krb5.conf)")
	c.flags.AddFlagSet(c.plainFlags())
	flags.AddFlagSet(c.flags)
}

// plainFlags returns the flags whose variables have the same names. It sets them to their defaults.
func (c *HBaseCredentials) plainFlags() *pflag.FlagSet {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.BoolVar(&c.checks, "hbase-checks", true, "call HBase's servers, to find what their znodes do not show")
	flags.BoolVar(&c.counters, "hbase-counters", false, config.CountersUsage)
	flags.BoolVar(&c.encrypted, "hbase-tls", false, "connect to HBase with TLS (environment: HQUORUM_HBASE_TLS)")
	flags.StringVar(&c.files.CA, "hbase-cacert", "", "PEM file with the CAs of HBase's certificates; default: the "+
		"system's (environment: HQUORUM_HBASE_CACERT)")
	flags.StringVar(&c.files.Cert, "hbase-cert", "", "PEM file with a client certificate for HBase "+
		"(environment: HQUORUM_HBASE_CERT)")
	flags.StringVar(&c.files.Key, "hbase-key", "", "PEM file with the key of --hbase-cert (environment: HQUORUM_HBASE_KEY)")
	c.plain = flags
	return flags
}

// loadTLS fills unset plain flags from the environment, and reads the files. Any of the files turns TLS on.
func (c *HBaseCredentials) loadTLS(lookup func(string) (string, bool)) (err error) {
	if c.plain == nil { // serve has no flags for these, only variables
		c.plainFlags()
	}
	if err := input.FillFlags(c.plain, lookup); err != nil || !c.encrypted && c.files == (certs.Client{}) {
		return err
	}
	if c.tls, err = c.files.Config(); err != nil {
		return fmt.Errorf("--hbase-cacert, --hbase-cert, --hbase-key: %w", err)
	}
	return nil
}

// Given returns the first flag that was set, or "" if there is none. Call Register first.
func (c *HBaseCredentials) Given() string { return input.Given(c.flags) }

// Load fills unset flags from the environment, and reads the keytab and the TLS files. Its errors say what to do.
func (c *HBaseCredentials) Load(lookup func(string) (string, bool)) error {
	if err := c.loadKerberos(lookup); err != nil {
		return err
	}
	if c.own.Keytab != "" {
		if _, err := kerberos.Open(c.own); err != nil {
			return fmt.Errorf("--keytab, --krb5-conf: %w", err)
		}
	}
	return c.loadTLS(lookup)
}

// loadKerberos fills unset flags for Kerberos from the environment.
func (c *HBaseCredentials) loadKerberos(lookup func(string) (string, bool)) error {
	variable := func(name string) string {
		text, _ := lookup(name)
		return text
	}
	c.servers = cmp.Or(c.servers, variable("HQUORUM_HBASE_PRINCIPAL"))
	c.own.Keytab = cmp.Or(c.own.Keytab, variable("HQUORUM_KEYTAB"))
	c.own.Config = cmp.Or(c.own.Config, variable("KRB5_CONFIG"))
	c.own.Cache = variable("KRB5CCNAME")
	if service, host, ok := strings.Cut(c.servers, "/"); c.servers != "" && (!ok || service == "" || host == "") {
		return fmt.Errorf("--hbase-principal %s: write it as hbase/_HOST@REALM", c.servers)
	}
	return nil
}

// Options returns the options for calls to HBase's servers. Without Kerberos settings, the client tries simple
// authentication first, and uses the ticket from kinit if the server refuses that.
func (c *HBaseCredentials) Options(log zerolog.Logger) hbaserpc.Options {
	o := hbaserpc.Options{
		Authentication: hbaserpc.IfAsked, Principal: c.servers, TLS: c.tls, Log: log,
		Credentials: func() (*kerberos.Client, error) { return kerberos.Open(c.own) },
	}
	if c.servers != "" || c.own.Keytab != "" || c.own.Principal != "" {
		o.Authentication = hbaserpc.Kerberos
	}
	return o
}

// serverHBaseOptions returns how a server logs in to HBase, and a function that says what is wrong with its credentials
// now. The settings come only from variables. Trouble with them never keeps the server from starting.
func serverHBaseOptions(lookup func(string) (string, bool), log zerolog.Logger) (hbaserpc.Options, func() error) {
	var c HBaseCredentials
	broken := c.loadKerberos(lookup)
	if err := c.loadTLS(lookup); err != nil { // trust nobody, rather than fall back to plain text
		broken, c.tls = err, &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool()}
	}
	problem := func() error {
		if broken != nil || c.own.Keytab == "" {
			return broken
		}
		own, err := kerberos.Open(c.own)
		if err != nil {
			return err
		}
		return krb5.AccountOf(own.Principal(), c.own.Keytab).Refusal(time.Now())
	}
	if err := problem(); err != nil {
		log.Warn().Err(err).Msg("cannot log in to HBase")
	}
	return c.Options(log), problem
}

// calledBy returns which of HBase's servers a command calls before it answers, or nil if it calls none. This applies
// only to --zk, because an hquorum server has already called them.
func calledBy(command string) probe.Wanted {
	switch command {
	case "doctor", "status":
		return func(payload.ServerName, bool) bool { return true }
	case "masters", "tables", "namespaces", "switches", "replication":
		return func(_ payload.ServerName, active bool) bool { return active }
	}
	return nil
}

// call calls the wanted HBase servers once, and passes their answers to the lookout.
func (o *options) call(ctx context.Context, l *monitor.Monitor, wanted probe.Wanted) {
	if wanted == nil || o.hbase == nil || !o.hbase.checks {
		return
	}
	probe.New(probe.Options{
		Model: l.Model(), Parent: o.cluster, Named: o.named(), RPC: o.hbase.Options(zerolog.Nop()),
		Counters: o.hbase.counters, Changed: l.Reevaluate,
	}).Once(ctx, o.timeout, wanted)
}

// named returns the parent of the cluster that the user has named, if any.
func (o *options) named() []string {
	if o.cluster == "" {
		return nil
	}
	return []string{o.cluster}
}

// caller returns a function for regions.Options.Call.
func (o *options) caller(l *monitor.Monitor) func(context.Context, []payload.ServerName) {
	return func(ctx context.Context, servers []payload.ServerName) {
		o.call(ctx, l, func(s payload.ServerName, _ bool) bool { return slices.Contains(servers, s) })
	}
}

// dashboardChecks returns the settings with which hquorum dashboard calls HBase's servers.
func dashboardChecks(c *HBaseCredentials, networks []string) (web.Checks, error) {
	checks := web.Checks{On: c.checks, Counters: c.counters}
	for _, text := range networks {
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return checks, fmt.Errorf("--hbase-networks %q is not a network, such as 10.2.0.0/16", text)
		}
		checks.Networks = append(checks.Networks, network)
	}
	return checks, nil
}
