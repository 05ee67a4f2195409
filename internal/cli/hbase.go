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

// This file has the settings with which commands and servers log in to HBase, and the calls to HBase's servers that a
// command makes before it prints its result.

// HBaseCredentials holds the settings for calls to HBase's servers, from flags and variables: simple or Kerberos
// authentication, with or without TLS. Call Load before Options.
type HBaseCredentials struct {
	flags           *pflag.FlagSet // all flags
	plain           *pflag.FlagSet // the flags of plainFlags
	serverPrincipal string         // the principal of HBase's servers
	login           kerberos.Options
	// checks allows calls that check the health of HBase's servers, and counters allows reading their /jmx.
	checks, counters bool

	useTLS bool
	files  certs.Client
	tls    *tls.Config // nil: none
}

// Register adds the flags.
func (c *HBaseCredentials) Register(flags *pflag.FlagSet) {
	c.flags = pflag.NewFlagSet("", pflag.ContinueOnError)
	c.flags.StringVar(&c.serverPrincipal, "hbase-principal", "",
		"principal of HBase's servers, such as "+hbaserpc.DefaultPrincipal+"@EXAMPLE.ORG; turns Kerberos on for them "+
			"(environment: HQUORUM_HBASE_PRINCIPAL)")
	c.flags.StringVar(&c.login.Keytab, "keytab", "",
		"keytab for logging in to HBase; default: your kinit ticket (KRB5CCNAME) (environment: HQUORUM_KEYTAB)")
	c.flags.StringVar(&c.login.Principal, "principal", "",
		"the Kerberos principal to use at HBase, name@REALM; default: the first")
	c.flags.StringVar(&c.login.Config, "krb5-conf", "",
		"Kerberos configuration file (environment: KRB5_CONFIG; default /etc/krb5.conf)")
	c.flags.AddFlagSet(c.plainFlags())
	flags.AddFlagSet(c.flags)
}

// plainFlags returns the flags whose environment variables have the standard names, such as HQUORUM_HBASE_TLS for
// --hbase-tls. It resets the flags to their defaults.
func (c *HBaseCredentials) plainFlags() *pflag.FlagSet {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.BoolVar(&c.checks, "hbase-checks", true, "call HBase's servers, to find what their znodes do not show")
	flags.BoolVar(&c.counters, "hbase-counters", false, config.CountersUsage)
	flags.BoolVar(&c.useTLS, "hbase-tls", false, "connect to HBase with TLS (environment: HQUORUM_HBASE_TLS)")
	flags.StringVar(&c.files.CA, "hbase-cacert", "", "PEM file with the CAs of HBase's certificates; default: the "+
		"system's (environment: HQUORUM_HBASE_CACERT)")
	flags.StringVar(&c.files.Cert, "hbase-cert", "", "PEM file with a client certificate for HBase "+
		"(environment: HQUORUM_HBASE_CERT)")
	flags.StringVar(&c.files.Key, "hbase-key", "",
		"PEM file with the key of --hbase-cert (environment: HQUORUM_HBASE_KEY)")
	c.plain = flags
	return flags
}

// loadTLS fills unset plain flags from the environment, and reads the files. Any of the files turns TLS on.
func (c *HBaseCredentials) loadTLS(lookup func(string) (string, bool)) (err error) {
	if c.plain == nil { // serve has no flags for these, only variables
		c.plainFlags()
	}
	if err := input.FillFlags(c.plain, lookup); err != nil || !c.useTLS && c.files == (certs.Client{}) {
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
	if c.login.Keytab != "" {
		if _, err := kerberos.Open(c.login); err != nil {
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
	c.serverPrincipal = cmp.Or(c.serverPrincipal, variable("HQUORUM_HBASE_PRINCIPAL"))
	c.login.Keytab = cmp.Or(c.login.Keytab, variable("HQUORUM_KEYTAB"))
	c.login.Config = cmp.Or(c.login.Config, variable("KRB5_CONFIG"))
	c.login.Cache = variable("KRB5CCNAME")
	if service, host, ok := strings.Cut(c.serverPrincipal, "/"); c.serverPrincipal != "" &&
		(!ok || service == "" || host == "") {
		return fmt.Errorf("--hbase-principal %s: write it as hbase/_HOST@REALM", c.serverPrincipal)
	}
	return nil
}

// Options returns the options for calls to HBase's servers. Without Kerberos settings, the client tries simple
// authentication first, and uses the ticket from kinit if the server refuses that.
func (c *HBaseCredentials) Options(log zerolog.Logger) hbaserpc.Options {
	o := hbaserpc.Options{
		Authentication: hbaserpc.IfAsked, Principal: c.serverPrincipal, TLS: c.tls, Log: log,
		Credentials: func() (*kerberos.Client, error) { return kerberos.Open(c.login) },
	}
	if c.serverPrincipal != "" || c.login.Keytab != "" || c.login.Principal != "" {
		o.Authentication = hbaserpc.Kerberos
	}
	return o
}

// serverHBaseOptions returns the options with which a server logs in to HBase, and a function that returns what is
// currently wrong with its credentials. The settings come only from environment variables. Bad settings never keep the
// server from starting.
func serverHBaseOptions(lookup func(string) (string, bool), log zerolog.Logger) (hbaserpc.Options, func() error) {
	var c HBaseCredentials
	loadErr := c.loadKerberos(lookup)
	if err := c.loadTLS(lookup); err != nil { // trust nobody, rather than fall back to plain text
		loadErr, c.tls = err, &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool()}
	}
	problem := func() error {
		if loadErr != nil || c.login.Keytab == "" {
			return loadErr
		}
		own, err := kerberos.Open(c.login)
		if err != nil {
			return err
		}
		return krb5.AccountOf(own.Principal(), c.login.Keytab).Refusal(time.Now())
	}
	if err := problem(); err != nil {
		log.Warn().Err(err).Msg("cannot log in to HBase")
	}
	return c.Options(log), problem
}

// serversToProbe returns which of HBase's servers a command calls before it prints its result, or nil if it calls none.
// This applies only to --zk, because an hquorum server has already called them.
func serversToProbe(command string) probe.Wanted {
	switch command {
	case "doctor", "status":
		return func(payload.ServerName, bool) bool { return true }
	case "masters", "tables", "namespaces", "switches", "replication", "procedures", "rs":
		return func(_ payload.ServerName, active bool) bool { return active }
	}
	return nil
}

// reportReadings has the commands that show the region servers' reports, each with its probe.Options.Readings. The
// checks of doctor and status read the reports anyway.
var reportReadings = map[string]int{"replication": 1, "tables": 2}

// probeHBase calls the wanted HBase servers once, and passes the results to the monitor.
func (o *options) probeHBase(ctx context.Context, l *monitor.Monitor, wanted probe.Wanted) {
	if wanted == nil || o.hbase == nil || !o.hbase.checks {
		return
	}
	probe.New(probe.Options{
		Model: l.Model(), Parent: o.cluster, Named: o.namedParents(), RPC: o.hbase.Options(zerolog.Nop()),
		Counters: o.hbase.counters, Readings: o.readings, Changed: l.Reevaluate,
	}).Once(ctx, o.timeout, wanted)
}

// namedParents returns the parent of the cluster that the user has named, if any.
func (o *options) namedParents() []string {
	if o.cluster == "" {
		return nil
	}
	return []string{o.cluster}
}

// probeFunc returns a function for regions.Options.Call.
func (o *options) probeFunc(l *monitor.Monitor) func(context.Context, []payload.ServerName) {
	return func(ctx context.Context, servers []payload.ServerName) {
		o.probeHBase(ctx, l, func(s payload.ServerName, _ bool) bool { return slices.Contains(servers, s) })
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
