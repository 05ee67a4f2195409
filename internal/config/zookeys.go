package config

import (
	"slices"
	"strings"
)

// zooCombinedKeys lists the keys that do not map to a single option. readZooCfg combines several of them into an
// option's value.
var zooCombinedKeys = []string{
	"clientPort", "clientPortAddress", "secureClientPort", "secureClientPortAddress", "dynamicConfigFile",
	"audit.enable",
	"admin.enableServer", "admin.serverAddress", "admin.serverPort", "admin.forceHttps",
	"ssl.protocol", "ssl.enabledProtocols", "ssl.hostnameVerification", "ssl.clientHostnameVerification",
	"enforce.auth.enabled", "enforce.auth.schemes", "sessionRequireClientSASLAuth",
}

// zooNoOpKeys lists the keys that have no effect here: hquorum always behaves that way, or they concern the JVM, or
// they have no effect in ZooKeeper either.
var zooNoOpKeys = []string{
	"client.certReload", "authProvider.x509", "serverCnxnFactory", "ssl.sslProvider", "fips-mode",
	"jaasLoginRenew", "requireClientAuthScheme", "kerberos.minReLoginTimeMs", "kerberos.canonicalizeHostNames",
}

// difference describes how hquorum deviates from a key of zoo.cfg.
type difference struct {
	harmlessValues string // space-separated values that make no difference; "" if every value does
	message        string
}

func (d difference) matters(value string) bool {
	return !slices.ContainsFunc(strings.Fields(d.harmlessValues),
		func(same string) bool { return strings.EqualFold(value, same) })
}

// zooUnsupportedKeys lists the unsupported keys whose effect an operator would miss. Each gets its own warning. Keys
// about the internals of an ensemble or the JVM are only listed as ignored.
var zooUnsupportedKeys = map[string]difference{
	"skipACL": {"no", "ACLs are always checked: open the znodes (hquorum zk " +
		"setAcl -R / world:anyone:cdrwa), or give clients the identities"},
	"reconfigEnabled": {"false",
		"members are added and removed by hquorum member, not by reconfig"},
	"sslQuorum": {"false",
		"members speak TLS with each other if they have --members and --secret-file"},
	"quorum.auth.enableSasl": {"false",
		"members authenticate each other with --secret-file, not with SASL"},
	"connection_throttle_weight_enabled":     {"false", "every new session takes one token"},
	"znode.container.maxNeverUsedIntervalMs": {"0", "containers that never had a child are not deleted"},
	"IPAuthenticationProvider.usexforwardedfor": {"false",
		"the address of a client is that of its connection, whatever it says"},
	"audit.impl.class": {"org.apache.zookeeper.audit.Slf4jAuditLogger",
		"Java classes cannot be loaded here; --audit-log writes what ZooKeeper's own class does"},
	"admin.commandURL": {"/commands", "the commands are at /commands of --admin-listen"},
	"admin.needClientAuth": {"false",
		"the admin address has no TLS and no login: leave it on loopback"},
	"admin.snapshot.enabled":    {"false", "hquorum snapshot save makes snapshots; HTTP has none"},
	"admin.restore.enabled":     {"false", "hquorum snapshot restore reads snapshots; HTTP does not"},
	"metricsProvider.className": {"", "the metrics are at /metrics of --admin-listen (admin.serverPort)"},
	"ssl.allowReverseDnsLookup": {"false",
		"hquorum does no reverse DNS lookups; a client's certificate must name its address"},
}

const (
	noRevocation = "certificates are not checked for revocation here: " +
		"remove the authority from ssl.trustStore.location, which is reloaded when it changes, and remove this key"
	noClasses = "Java classes cannot be loaded here; the scheme of client certificates is x509"
)

// zooRefusedKeys lists the unsupported keys that prevent a start. Ignoring them would admit the wrong clients, or none
// at all.
var zooRefusedKeys = map[string]difference{
	"DigestAuthenticationProvider.digestAlg": {"SHA1 SHA-1 SHA", "hquorum hashes digest passwords with SHA1, so " +
		"the ACLs of this ZooKeeper would let nobody in; change them to x509, sasl or SHA1 hashes, and remove " +
		"this key"},
	"ssl.crl":                    {"false", noRevocation},
	"ssl.ocsp":                   {"false", noRevocation},
	"ssl.authProvider":           {"x509", noClasses},
	"ssl.context.supplier.class": {"x509", noClasses},
	"letAnySaslUserDoX": {"",
		"a single name for all SASL clients is not supported; give the ACLs the scheme auth, or names"},
}
