package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/magiconair/properties"

	"github.com/hquorum/hquorum/internal/base/input"
)

// This file reads a ZooKeeper's zoo.cfg, and translates its keys into hquorum's options. Most keys map to one option,
// and the derive methods combine the others. zookeys.go lists the keys that are not supported.

// zooCfg is a parsed zoo.cfg.
type zooCfg struct {
	Found
	path     string
	values   map[string]string // the values by key, without the key's prefix
	servers  zooServers
	settings []setting
	ignored  []string // the keys that set no option
	supers   []string // the SASL names that make a client the super user
	sasl     string   // the key that enables SASL, or empty

	siteNames map[string]string // the property of an hbase-site.xml that each key comes from
}

// serverLines stands for all the keys that list a server.
const serverLines = "server.N"

// spelling returns a key as the file spells it.
func (z *zooCfg) spelling(key string) string { return cmp.Or(z.siteNames[key], key) }

// origin returns the file and the key, for messages.
func (z *zooCfg) origin(key string) string { return z.path + ": " + z.spelling(key) }

// readZooCfg reads a ZooKeeper configuration file (Java properties; see "Configuration Parameters" in the ZooKeeper
// Administrator's Guide). A key may also be written as a system property, with the prefix "zookeeper." or
// "-Dzookeeper.".
func readZooCfg(path string) (*zooCfg, error) {
	path, err := Path(path)
	if err != nil {
		return nil, fmt.Errorf("--zoo-cfg: %w", err)
	}
	z := &zooCfg{path: path, values: map[string]string{}, servers: zooServers{}}
	props, err := z.read()
	if err != nil {
		return nil, err
	}
	if props.Len() == 0 {
		z.Warnings = append(z.Warnings, path+emptyFileWarning)
	}
	var ignored []string
	for _, key := range props.Keys() {
		value, _ := props.Get(key)
		name := strings.TrimPrefix(strings.TrimPrefix(key, "-D"), "zookeeper.")
		z.values[name] = strings.TrimSpace(value)
		known, err := z.addKey(key, name, z.values[name])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", z.origin(key), err)
		}
		if !known {
			ignored = append(ignored, z.spelling(key))
		}
	}
	if len(ignored) > 0 && len(ignored) == props.Len() && !slices.ContainsFunc(ignored, isZooKeeperKey) {
		return nil, fmt.Errorf("%s is not a zoo.cfg: %s is not a ZooKeeper setting (for a YAML file, use --config)",
			path, ignored[0])
	}
	for _, combine := range []func() error{
		z.deriveListen, z.deriveAdmin, z.deriveTLS, z.deriveTLSVersions, z.deriveAuth,
	} {
		if err := combine(); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	z.maxSession = z.longestSession()
	z.ignored = slices.Sorted(slices.Values(ignored))
	z.Servers, z.ServersKey = len(z.servers), z.spelling(serverLines)
	z.Ensemble = z.servers.clientAddresses(cmp.Or(unquote(z.values["clientPort"]),
		unquote(z.values["secureClientPort"]), "2181"))
	return z, nil
}

// ensembleKey matches common keys of a zoo.cfg that mean nothing to hquorum.
var ensembleKey = regexp.MustCompile(`^(-D)?zookeeper\.|Limit$|^(server|group|weight|autopurge|ssl|admin)\.|` +
	`^(quorum|snap|election|standalone|peerType|preAlloc|forceSync|leaderServes|localSessions|metricsProvider)`)

func isZooKeeperKey(key string) bool {
	return zooUnsupportedKeys[key].message != "" || ensembleKey.MatchString(key)
}

// read returns the settings in a zoo.cfg or in an hbase-site.xml.
func (z *zooCfg) read() (*properties.Properties, error) {
	text, err := readText("--zoo-cfg", z.path)
	if err != nil {
		return nil, err
	}
	if !isXML(text) {
		return parseProperties(z.path, text)
	}
	props, err := z.fromHBaseSite(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", z.path, err)
	}
	return props, nil
}

// addKey handles one key, and reports whether it is known. Some keys set an option directly, and others are combined
// later.
func (z *zooCfg) addKey(key, name, value string) (known bool, err error) {
	option := optionOf(name)
	differs, refused := zooUnsupportedKeys[name], zooRefusedKeys[name]
	switch {
	case refused.message != "" && refused.matters(value):
		return true, errors.New(refused.message)
	case refused.message != "", slices.Contains(zooCombinedKeys, name), slices.Contains(zooNoOpKeys, name),
		z.servers.addLine(name, value):
		return true, nil
	case differs.message != "" && differs.matters(value):
		z.Warnings = append(z.Warnings, z.origin(key)+": "+differs.message)
		return true, nil
	case name == "superUser" || strings.HasPrefix(name, "superUser."):
		z.supers = append(z.supers, value)
		return true, nil
	case strings.HasPrefix(name, "authProvider."):
		return true, z.checkProvider(key, value)
	case strings.Contains(name, "clientCertId") && !strings.EqualFold(value, "SDN"):
		return true, errors.New("clients are known by the subject of their certificate, as in ZooKeeper 3.9, not by " +
			"other names in it")
	case option == "":
		return false, nil
	}
	if value, ok := translateNegative(name, value); ok {
		z.set(option, value, key)
	}
	return true, nil
}

// set records that key gives an option this value.
func (z *zooCfg) set(option, value, key string) {
	z.settings = append(z.settings, setting{option, value, z.origin(key)})
}

// isTrue reports whether a key is true by Java's rules.
func (z *zooCfg) isTrue(name string) bool { return strings.EqualFold(z.values[name], "true") }

// translateNegative translates the negative values of some keys. In ZooKeeper they mean either no limit, which is 0
// here, or the default. For the default, ok is false, and the option stays unset.
func translateNegative(key, value string) (_ string, ok bool) {
	if n, err := strconv.Atoi(value); err != nil || n >= 0 {
		return value, true
	}
	switch key {
	case "maxClientCnxns", "maxCnxns", "request_throttle_max_requests", "throttled_op_wait_time",
		"largeRequestThreshold", "connection_throttle_freeze_time":
		return "0", true
	case "minSessionTimeout", "maxSessionTimeout", "netty.server.outstandingHandshake.limit":
		return "", false
	}
	return value, true
}

// checkProvider handles an authProvider key. It accepts only ZooKeeper's built-in classes.
func (z *zooCfg) checkProvider(key, class string) error {
	switch strings.TrimPrefix(class, "org.apache.zookeeper.server.auth.") {
	case "SASLAuthenticationProvider":
		z.sasl = z.spelling(key)
	case "X509AuthenticationProvider", "DigestAuthenticationProvider", "IPAuthenticationProvider":
	default:
		return fmt.Errorf("the Java class %s cannot be loaded here; the supported schemes are world, digest, ip, "+
			"x509 and sasl", class)
	}
	return nil
}

// deriveListen derives --listen.
func (z *zooCfg) deriveListen() error {
	if file := z.values["dynamicConfigFile"]; file != "" {
		if err := z.servers.read(file); err != nil {
			return err
		}
	}
	host, port := z.values["clientPortAddress"], z.values["clientPort"]
	address, err := z.servers.address(z.values["dataDir"])
	switch {
	case port != "":
		z.set("listen", zooAddress(host, port), "clientPort")
	case err != nil:
		return err
	case address != "":
		z.set("listen", address, serverLines)
	case host != "":
		z.set("listen", zooAddress(host, "2181"), "clientPortAddress")
	case z.values["secureClientPort"] != "":
		z.set("listen", "", "no clientPort") // ZooKeeper opens no plaintext port either
	}
	return nil
}

// deriveAdmin derives --admin-listen. ZooKeeper's AdminServer is on by default, but hquorum's is on only if the file
// names its port. It listens on loopback unless the file names an address.
func (z *zooCfg) deriveAdmin() error {
	port := z.values["admin.serverPort"]
	if port == "" || strings.EqualFold(z.values["admin.enableServer"], "false") {
		return nil
	}
	if z.isTrue("admin.forceHttps") {
		return errors.New("admin.forceHttps: the admin address has no TLS: remove this key, and keep the address on " +
			"loopback or behind a TLS proxy")
	}
	z.set("admin-listen", zooAddress(z.values["admin.serverAddress"], port), "admin.serverPort")
	return nil
}

// deriveTLS derives --listen-tls and --tls-client-address-verification.
func (z *zooCfg) deriveTLS() error {
	host, port := z.values["secureClientPortAddress"], z.values["secureClientPort"]
	if port != "" {
		z.set("listen-tls", zooAddress(host, port), "secureClientPort")
	} else if host != "" {
		return errors.New("secureClientPortAddress is set but secureClientPort is not")
	}
	if z.isTrue("ssl.clientHostnameVerification") && !strings.EqualFold(z.values["ssl.hostnameVerification"], "false") {
		z.set("tls-client-address-verification", "true", "ssl.clientHostnameVerification")
	}
	return nil
}

// deriveTLSVersions derives the minimum and maximum TLS version from ssl.enabledProtocols, or else from ssl.protocol.
func (z *zooCfg) deriveTLSVersions() error {
	key := "ssl.enabledProtocols"
	if z.values[key] == "" {
		key = "ssl.protocol"
	}
	list := z.values[key]
	if list == "" {
		return nil
	}
	var good, bad []string
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		if v, err := Version(name); err == nil && v != 0 {
			good = append(good, name)
		} else {
			bad = append(bad, name)
		}
	}
	if len(good) == 0 {
		return fmt.Errorf("%s: %s: hquorum supports only TLSv1.2 and TLSv1.3", key, list)
	}
	if len(bad) > 0 {
		z.Warnings = append(z.Warnings, z.origin(key)+": not supported, left out: "+strings.Join(bad, ", "))
	}
	slices.Sort(good)
	z.set("tls-min-version", good[0], key)
	z.set("tls-max-version", good[len(good)-1], key)
	return nil
}

// deriveAuth derives --sasl-super-users, --audit-log and --require-auth.
func (z *zooCfg) deriveAuth() error {
	if len(z.supers) > 0 {
		z.set("sasl-super-users", strings.Join(z.supers, ","), "superUser")
	}
	if z.isTrue("audit.enable") {
		z.set("audit-log", "-", "audit.enable") // the file name is in logback.xml, which only Java reads
	}
	schemes := z.values["enforce.auth.schemes"]
	switch {
	case z.isTrue("sessionRequireClientSASLAuth"):
		z.set("require-auth", "sasl", "sessionRequireClientSASLAuth")
	case !z.isTrue("enforce.auth.enabled"):
	case schemes == "":
		return errors.New("enforce.auth.enabled is set but enforce.auth.schemes is not")
	default:
		z.set("require-auth", schemes, "enforce.auth.schemes")
	}
	return nil
}

// readProperties reads a Java properties file. origin names its source in errors.
func readProperties(origin, path string) (*properties.Properties, error) {
	text, err := readText(origin, path)
	if err != nil {
		return nil, err
	}
	return parseProperties(path, text)
}

func parseProperties(path, text string) (*properties.Properties, error) {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if utf8.ValidString(line) {
			continue
		}
		if comment := strings.TrimSpace(line); comment[0] != '#' && comment[0] != '!' {
			key, _, _ := strings.Cut(line, "=")
			return nil, fmt.Errorf("%s:%d: %s: %w", path, i+1, strings.ToValidUTF8(strings.TrimSpace(key), "?"),
				input.ErrEncoding)
		}
		lines[i] = ""
	}
	loader := properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}
	props, err := loader.LoadBytes([]byte(strings.Join(lines, "\n")))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return props, nil
}

// zooAddress returns host:port. Like ZooKeeper, it accepts an IPv6 address with or without brackets.
func zooAddress(host, port string) string {
	return net.JoinHostPort(strings.Trim(unquote(host), "[]"), unquote(port))
}

// LongerSessions describes the consequence if hquorum grants longer sessions than the ZooKeeper that it replaces.
const LongerSessions = "programs that ask for long sessions, such as Hive, will stay registered longer after a crash"

// longestSession returns ZooKeeper's maxSessionTimeout, whose default is 20 ticks. HBase has a default of its own.
func (z *zooCfg) longestSession() time.Duration {
	const defaultTick, hbaseDefault = "3000", 90 * time.Second
	given, _ := strconv.Atoi(z.values["maxSessionTimeout"]) // the options report a bad number
	tick, _ := strconv.Atoi(cmp.Or(z.values["tickTime"], defaultTick))
	switch {
	case given > 0:
		return time.Duration(given) * time.Millisecond
	case z.siteNames != nil:
		return hbaseDefault
	}
	return 20 * time.Duration(tick) * time.Millisecond
}

// CompareSessions returns a warning if o grants longer sessions than the ZooKeeper of the zoo.cfg.
func (f Found) CompareSessions(o Options) []string {
	if f.maxSession <= 0 || o.MaxSessionTimeout <= f.maxSession {
		return nil
	}
	return []string{fmt.Sprintf("maxSessionTimeout is %d in ZooKeeper and %d in hquorum; %s; to keep ZooKeeper's "+
		"value, add --max-session-timeout %[1]d",
		f.maxSession.Milliseconds(), o.MaxSessionTimeout.Milliseconds(), LongerSessions)}
}
