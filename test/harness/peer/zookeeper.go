package peer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ZooKeeperVersion is the Apache ZooKeeper that hquorum is compared with.
const ZooKeeperVersion = "3.9.6"

// OldZooKeeper is the oldest ZooKeeper that HBase 2 runs on.
const OldZooKeeper = "3.4.14"

// ZooKeeperOptions configure StartZooKeeper. The zero value is a server with ZooKeeper's defaults in a temporary
// directory, with extended types (container and TTL znodes) on, every four-letter word allowed and fsync off.
type ZooKeeperOptions struct {
	Version                string            // "" is ZooKeeperVersion, and the folder maven has the others
	Dir                    string            // kept by Stop; "" is a temporary directory that Stop removes
	TickTime               time.Duration     // 0 is 2 s; session expiry is rounded up to it
	MinSessionTimeout      time.Duration     // 0 is 2 ticks
	MaxSessionTimeout      time.Duration     // 0 is 20 ticks
	SuperDigest            string            // user:base64(sha1(user:password)) of the super user; "" is none
	ContainerCheckInterval time.Duration     // how often container and TTL znodes are reaped; 0 is ZooKeeper's 60 s
	Fsync                  bool              // true makes the server force its log to disk before it answers
	HeapMB                 int               // 0 is 256
	Properties             map[string]string // further Java system properties, for example jute.maxbuffer
	Config                 map[string]string // further lines of zoo.cfg
	Admin                  bool              // also serve AdminServer on a free port
	Exporter               bool              // also serve Prometheus metrics on a free port
	Audit                  bool              // also write an audit log, with the layout of ZooKeeper's own logback.xml; not with Admin or Exporter
	ID                     int               // which of Config's server.N lines is this server; 0 is standalone
	Enter                  []string          // a prefix of the command, such as that of a lab.Machine
	Places                 []Place           // of an ensemble's servers; nil is loopback
	Progress               Progress
}

// ZooKeeper is a running Apache ZooKeeper, standalone or a server of an ensemble.
type ZooKeeper struct {
	*Process
	Dir     string // zoo.cfg, data and log
	addr    string
	admin   string
	metrics string
	keep    bool
	audit   bool
	command []string
}

var _ Quorum = (*ZooKeeper)(nil)

// StartZooKeeper fetches ZooKeeper where needed, starts it on a free port of 127.0.0.1 and waits until it serves.
// ctx bounds the start only.
func StartZooKeeper(ctx context.Context, options ZooKeeperOptions) (*ZooKeeper, error) {
	jars := "zookeeper"
	if options.Version != "" {
		jars += "-" + options.Version
	}
	if options.Admin || options.Exporter {
		jars = "zookeeper-admin"
	}
	if options.Audit {
		jars = "zookeeper-audit"
	}
	classpath, err := Classpath(ctx, jars, options.Progress)
	if err != nil {
		return nil, err
	}
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	z := &ZooKeeper{Dir: options.Dir, keep: options.Dir != "", audit: options.Audit}
	z.addr = cmp.Or(options.Config["clientPortAddress"], "127.0.0.1") + ":" + strconv.Itoa(port)
	if z.Dir == "" {
		if z.Dir, err = os.MkdirTemp("", "hquorum-zookeeper-"); err != nil {
			return nil, err
		}
	}
	lines := options.zooCfg(z.Dir, port)
	if options.Admin {
		if z.admin, err = z.add(&lines, "admin.enableServer=true\nadmin.serverAddress=127.0.0.1\nadmin.serverPort="); err != nil {
			return nil, err
		}
	}
	if options.Exporter {
		if z.metrics, err = z.add(&lines, "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n"+
			"metricsProvider.httpHost=127.0.0.1\nmetricsProvider.httpPort="); err != nil {
			return nil, err
		}
	}
	config := filepath.Join(z.Dir, "zoo.cfg")
	if err = os.MkdirAll(filepath.Join(z.Dir, "data"), 0o755); err == nil {
		err = os.WriteFile(config, lines, 0o644)
	}
	if err == nil && options.ID > 0 {
		err = os.WriteFile(filepath.Join(z.Dir, "data", "myid"), []byte(strconv.Itoa(options.ID)), 0o644)
	}
	if err == nil && options.Audit {
		err = os.WriteFile(filepath.Join(z.Dir, "logback.xml"), []byte(logback), 0o644)
	}
	if err != nil {
		return nil, err
	}
	z.command = slices.Concat(options.Enter, []string{"java"}, javaFlags(cmp.Or(options.HeapMB, 256)))
	z.command = append(z.command, options.properties()...)
	if options.Audit {
		z.command = append(z.command, "-Dlogback.configurationFile="+filepath.Join(z.Dir, "logback.xml"), "-Dzookeeper.audit.enable=true")
	}
	z.command = append(z.command, "-cp", classpath, "org.apache.zookeeper.server.quorum.QuorumPeerMain", config)
	if err := z.start(ctx); err != nil {
		return nil, err
	}
	return z, nil
}

// logback has an appender for the audit log, whose lines look as ZooKeeper's logback.xml has them.
const logback = `<configuration>
  <appender name="AUDIT" class="ch.qos.logback.core.FileAppender">
    <file>zookeeper_audit.log</file>
    <encoder><pattern>%d{ISO8601} %p %c{2}: %m%n</pattern></encoder>
  </appender>
  <appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %p %c{2}: %m%n</pattern></encoder>
  </appender>
  <logger name="org.apache.zookeeper.audit.Slf4jAuditLogger" additivity="false" level="INFO"><appender-ref ref="AUDIT"/></logger>
  <root level="WARN"><appender-ref ref="CONSOLE"/></root>
</configuration>
`

// AuditLog is the file that Audit asked for.
func (z *ZooKeeper) AuditLog() string { return filepath.Join(z.Dir, "zookeeper_audit.log") }

// tells reports whether the audit log has begun, which may be after the first client.
func (z *ZooKeeper) tells() bool {
	text, err := os.ReadFile(z.AuditLog())
	return err == nil && bytes.Contains(text, []byte("operation=serverStart"))
}

// Addr implements Quorum.
func (z *ZooKeeper) Addr() string { return z.addr }

// AdminAddr is host:port of AdminServer, "" where it was not asked for.
func (z *ZooKeeper) AdminAddr() string { return z.admin }

// MetricsAddr is host:port of the Prometheus exporter, "" where it was not asked for.
func (z *ZooKeeper) MetricsAddr() string { return z.metrics }

// add appends lines that end with a free port to a zoo.cfg and returns the address.
func (z *ZooKeeper) add(config *[]byte, lines string) (string, error) {
	port, err := FreePort()
	if err != nil {
		return "", err
	}
	*config = fmt.Appendf(*config, "%s%d\n", lines, port)
	return loopback(port), nil
}

// Restart implements Quorum.
func (z *ZooKeeper) Restart() error {
	if err := z.Kill(); err != nil {
		return err
	}
	return z.start(context.Background())
}

// Stop implements Quorum. ZooKeeper has no other orderly way than SIGTERM.
func (z *ZooKeeper) Stop() error {
	if z.Alive() {
		var exit *exec.ExitError // 143 is how a JVM answers SIGTERM
		if err := z.Terminate(10 * time.Second); err != nil && !errors.As(err, &exit) {
			return err
		}
	}
	if z.keep {
		return nil
	}
	return os.RemoveAll(z.Dir)
}

func (z *ZooKeeper) start(ctx context.Context) error {
	process, err := startProcess("ZooKeeper "+ZooKeeperVersion+" on "+z.addr, filepath.Join(z.Dir, "zookeeper.log"), z.Dir, nil, z.command...)
	if err != nil {
		return err
	}
	if err := process.awaitReady(ctx, time.Minute, func() bool { return serves(z.addr) && (!z.audit || z.tells()) }); err != nil {
		return errors.Join(err, process.Kill())
	}
	z.Process = process
	return nil
}

func (o ZooKeeperOptions) zooCfg(dir string, port int) []byte {
	lines := map[string]string{
		"dataDir":                filepath.Join(dir, "data"),
		"clientPort":             strconv.Itoa(port),
		"clientPortAddress":      "127.0.0.1",
		"tickTime":               milliseconds(cmp.Or(o.TickTime, 2*time.Second)),
		"maxClientCnxns":         "0",
		"extendedTypesEnabled":   "true",
		"4lw.commands.whitelist": "*",
	}
	if o.MinSessionTimeout > 0 {
		lines["minSessionTimeout"] = milliseconds(o.MinSessionTimeout)
	}
	if o.MaxSessionTimeout > 0 {
		lines["maxSessionTimeout"] = milliseconds(o.MaxSessionTimeout)
	}
	if !o.Admin {
		lines["admin.enableServer"] = "false"
	}
	maps.Copy(lines, o.Config)
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(lines)) {
		fmt.Fprintf(&text, "%s=%s\n", key, lines[key])
	}
	return []byte(text.String())
}

func (o ZooKeeperOptions) properties() []string {
	properties := map[string]string{
		"zookeeper.extendedTypesEnabled":         "true",
		"zookeeper.forceSync":                    "no",
		"zookeeper.jmx.log4j.disable":            "true", // an old one does not find log4j's here
		"org.slf4j.simpleLogger.showDateTime":    "true",
		"org.slf4j.simpleLogger.dateTimeFormat":  "HH:mm:ss.SSS",
		"org.slf4j.simpleLogger.defaultLogLevel": "warn", // info has a line for each four-letter word
	}
	if o.Fsync {
		properties["zookeeper.forceSync"] = "yes"
	}
	if o.SuperDigest != "" {
		properties["zookeeper.DigestAuthenticationProvider.superDigest"] = o.SuperDigest
	}
	if o.ContainerCheckInterval > 0 {
		properties["znode.container.checkIntervalMs"] = milliseconds(o.ContainerCheckInterval)
	}
	if o.Properties["java.security.auth.login.config"] != "" {
		properties["zookeeper.fips-mode"] = "false" // else it refuses DIGEST-MD5
	}
	maps.Copy(properties, o.Properties)
	var flags []string
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		flags = append(flags, "-D"+key+"="+properties[key])
	}
	return flags
}

func milliseconds(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }
