package config

import (
	"crypto/tls"
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/spf13/pflag"
)

// TLS holds the options for clients that connect with TLS.
type TLS struct {
	certs.Options          // the versions, and passwords from files, are not set here
	Listen        []string // addresses for TLS only
	Both          bool     // Options.Listen accepts TLS, too

	CertPasswordFile, CAPasswordFile string
	// The TLS versions, as the operator wrote them.
	MinVersion, MaxVersion string
}

// Wanted reports whether clients may connect with TLS.
func (t *TLS) Wanted() bool { return len(t.Listen) > 0 || t.Both }

func (o *Options) registerTLS(fs *pflag.FlagSet) {
	t := &o.TLS
	listVar(fs, &t.Listen, "listen-tls", nil,
		"addresses that ZooKeeper clients connect to with TLS (secureClientPort), such as :2281; needs --listen, "+
			"which may be empty").
		in(tlsGroup)
	boolVar(fs, &t.Both, "port-unification", false,
		"accept clients with and without TLS at --listen (client.portUnification)").
		in(tlsGroup).zooKey("client.portUnification")
	pathVar(fs, &t.Identity.Path, "tls-cert-file", "",
		"file with the server certificate and its chain: PEM, PKCS12 or JKS").
		in(tlsGroup).zooKey("ssl.keyStore.location")
	pathVar(fs, &t.Key, "tls-key-file", "",
		"file with the key of --tls-cert-file in PEM; empty: the key is in the same file").
		in(tlsGroup)
	textVar(fs, &t.Identity.Type, "tls-cert-type", "",
		"format of --tls-cert-file: PEM, PKCS12 or JKS; empty: PEM, unless the name ends in .p12, .pfx or .jks").
		in(tlsGroup).zooKey("ssl.keyStore.type")
	secretVar(fs, &t.Identity.Password, "tls-cert-password",
		"password of --tls-cert-file in PKCS12 or JKS (better: --tls-cert-password-file)").
		in(tlsGroup).zooKey("ssl.keyStore.password")
	pathVar(fs, &t.CertPasswordFile, "tls-cert-password-file", "",
		"file whose first line is the password of --tls-cert-file").
		in(tlsGroup).zooKey("ssl.keyStore.passwordPath")
	pathVar(fs, &t.Trust.Path, "tls-client-ca-file", "",
		"file with the CA certificates for clients: PEM, PKCS12 or JKS").
		in(tlsGroup).zooKey("ssl.trustStore.location")
	textVar(fs, &t.Trust.Type, "tls-client-ca-type", "",
		"format of --tls-client-ca-file, with the same values as --tls-cert-type").
		in(tlsGroup).zooKey("ssl.trustStore.type")
	secretVar(fs, &t.Trust.Password, "tls-client-ca-password",
		"password of --tls-client-ca-file in PKCS12 or JKS").
		in(tlsGroup).zooKey("ssl.trustStore.password")
	pathVar(fs, &t.CAPasswordFile, "tls-client-ca-password-file", "",
		"file whose first line is the password of --tls-client-ca-file").
		in(tlsGroup).zooKey("ssl.trustStore.passwordPath")
	wordVar(fs, (*string)(&t.ClientAuth), "tls-client-auth", "need",
		"whether clients must have a certificate (need), can have one (want) or are not asked (none) "+
			"(ssl.clientAuth)", "need", "want", "none").
		in(tlsGroup).zooKey("ssl.clientAuth")
	textVar(fs, &t.MinVersion, "tls-min-version", "TLS1.2", "lowest TLS version: TLS1.2 or TLS1.3").in(tlsGroup)
	textVar(fs, &t.MaxVersion, "tls-max-version", "", "highest TLS version; empty: the newest").in(tlsGroup)
	listVar(fs, &t.CipherSuites, "tls-cipher-suites", nil,
		"cipher suites of TLS 1.2 by their IANA names; empty: Go's choice").
		in(tlsGroup).zooKey("ssl.ciphersuites")
	boolVar(fs, &t.ClientAddress, "tls-client-address-verification", false,
		"a client's certificate must name its IP address (ssl.clientHostnameVerification)").
		in(tlsGroup)
	intVar(fs, &o.MaxHandshakes, "tls-max-handshakes", 1000, 1, "maximum number of concurrent TLS handshakes").
		in(tlsGroup).zooKey("netty.server.outstandingHandshake.limit")
	millisVar(fs, &o.DetectTLS, "tls-detection-timeout", 5*time.Second, time.Millisecond,
		"with --port-unification: how long to wait for a client's first bytes").
		in(tlsGroup).zooKey("ssl.handshakeDetectionTimeoutMillis").minUnitless(200)
	textVar(fs, &o.X509Super, "x509-super-user", "",
		"subject of the certificate that makes a client the super user (X509AuthenticationProvider.superUser)").
		in(tlsGroup).zooKey("X509AuthenticationProvider.superUser")
}

// checkPlainPort returns an error if there is a TLS port and --listen is not set. Neither default would be safe: an
// open plain port lets clients bypass TLS, and a closed one locks out those that do not use TLS yet. A zoo.cfg always
// decides this itself.
func checkPlainPort(set *pflag.FlagSet, origins map[string]string) error {
	if set.Changed("listen") || text(set.Lookup("listen-tls").Value) == "" {
		return nil
	}
	origin, form := origins["listen-tls"], `listen: "%s"`
	switch origin {
	case "--listen-tls":
		form = `--listen "%s"`
	case input.EnvName("listen-tls"):
		form = input.EnvName("listen") + `='"%s"'` // an empty variable counts as unset
	}
	return fmt.Errorf("%s needs a decision about the plain port: add `%s` to keep it open, or `%s` to close it, "+
		"once HBase and all other clients use TLS", origin, fmt.Sprintf(form, ":2181"), fmt.Sprintf(form, ""))
}

func (o *Options) checkTLS() error {
	t := &o.TLS
	for flag, version := range map[string]string{"--tls-min-version": t.MinVersion, "--tls-max-version": t.MaxVersion} {
		if _, err := Version(version); err != nil {
			return fmt.Errorf("%s %q: use TLS1.2 or TLS1.3", flag, version)
		}
	}
	least, _ := Version(t.MinVersion)
	greatest, _ := Version(t.MaxVersion)
	switch {
	case greatest != 0 && greatest < least:
		return fmt.Errorf("--tls-max-version %s is below --tls-min-version %s", t.MaxVersion, t.MinVersion)
	case t.Wanted() && t.Identity.Path == "":
		return fmt.Errorf("--listen-tls and --port-unification need --tls-cert-file (ssl.keyStore.location)")
	case !t.Wanted() && (t.Identity.Path != "" || t.Trust.Path != ""):
		return fmt.Errorf("--tls-cert-file and --tls-client-ca-file are for --listen-tls or --port-unification: " +
			"give one of these")
	case t.Wanted() && t.ClientAuth != certs.None && t.Trust.Path == "":
		return fmt.Errorf("--tls-client-auth %s needs --tls-client-ca-file (ssl.trustStore.location); or use "+
			"--tls-client-auth none", t.ClientAuth)
	}
	return nil
}

// Version parses a TLS version in etcd's form (TLS1.2) or Java's (TLSv1.2). It returns 0 for an empty name.
func Version(name string) (uint16, error) {
	switch strings.ToLower(strings.TrimPrefix(strings.TrimPrefix(strings.ToUpper(name), "TLS"), "V")) {
	case "":
		return 0, nil
	case "1.2":
		return tls.VersionTLS12, nil
	case "1.3":
		return tls.VersionTLS13, nil
	}
	return 0, fmt.Errorf("%q is not a supported TLS version", name)
}
