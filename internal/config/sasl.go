package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/sasl"
	"github.com/spf13/pflag"
)

// SASL holds the options for clients that authenticate with SASL.
type SASL struct {
	sasl.Options           // Users is not set here
	JAAS, Section string   // a file with users or a keytab, and the section in it
	UserList      []string // name=password
}

// Wanted reports whether clients may use SASL.
func (s *SASL) Wanted() bool { return s.JAAS != "" || len(s.UserList) > 0 || s.Keytab != "" }

func (o *Options) registerSASL(fs *pflag.FlagSet) {
	s := &o.SASL
	pathVar(fs, &s.JAAS, "jaas-conf", "",
		"JAAS file of a ZooKeeper (java.security.auth.login.config), with DIGEST-MD5 users or a keytab").
		in(authGroup).zooKey("java.security.auth.login.config")
	textVar(fs, &s.Section, "jaas-section", "Server", "section of --jaas-conf (zookeeper.sasl.serverconfig)").
		in(authGroup).zooKey("sasl.serverconfig")
	listVar(fs, &s.UserList, "sasl-users", nil,
		"DIGEST-MD5 users, name=password,…, instead of --jaas-conf (better in the --config file)").
		in(authGroup).secret()
	pathVar(fs, &s.Keytab, "kerberos-keytab", "", "keytab of --kerberos-principal, instead of --jaas-conf").
		in(authGroup)
	textVar(fs, &s.Principal, "kerberos-principal", "",
		"this server's principal, such as zookeeper/_HOST@EXAMPLE.ORG; _HOST is this machine's name").
		in(authGroup)
	boolVar(fs, &s.RemoveHost, "kerberos-remove-host", false,
		"remove the host from clients' principals (kerberos.removeHostFromPrincipal)").
		in(authGroup).zooKey("kerberos.removeHostFromPrincipal").shared()
	boolVar(fs, &s.RemoveRealm, "kerberos-remove-realm", false,
		"remove the realm from clients' principals (kerberos.removeRealmFromPrincipal)").
		in(authGroup).zooKey("kerberos.removeRealmFromPrincipal").shared()
	textVar(fs, &s.Rules, "kerberos-auth-to-local", "DEFAULT",
		"rules that turn principals into short names (security.auth_to_local)").
		in(authGroup).zooKey("security.auth_to_local").shared()
	listVar(fs, &o.SASLSupers, "sasl-super-users", nil,
		"SASL names that make a client the super user (superUser, superUser.N)").
		in(authGroup)
	secretVar(fs, &s.SuperPassword, "sasl-super-password",
		"password of the DIGEST-MD5 user super (SASLAuthenticationProvider.superPassword)").
		in(authGroup).zooKey("SASLAuthenticationProvider.superPassword")
	boolVar(fs, &o.AllowFailedSASL, "sasl-allow-failed", false,
		"keep clients whose SASL login failed, as unauthenticated ones (allowSaslFailedClients)").
		in(authGroup).zooKey("allowSaslFailedClients").shared()
	listVar(fs, &o.RequireAuth, "require-auth", nil,
		"refuse clients until they have logged in with one of these schemes, such as sasl,x509 (enforce.auth.schemes)").
		in(authGroup).shared()
}

func (o *Options) checkSASL() error {
	s := &o.SASL
	ways := 0
	for _, is := range []bool{s.JAAS != "", len(s.UserList) > 0, s.Keytab != ""} {
		if is {
			ways++
		}
	}
	for _, user := range s.UserList {
		if name, password, ok := strings.Cut(user, "="); !ok || name == "" || password == "" ||
			strings.HasSuffix(name, " ") {
			return fmt.Errorf("--sasl-users: an entry is not name=password, without a space before the =; " +
				"a password with a comma needs quotes around the whole entry, or a JAAS file")
		}
	}
	for _, scheme := range o.RequireAuth {
		switch {
		case !slices.Contains([]string{"ip", "digest", "x509", "sasl"}, scheme):
			return fmt.Errorf("--require-auth %q: use ip, digest, x509 or sasl", scheme)
		case scheme == "sasl" && ways == 0:
			return fmt.Errorf("--require-auth sasl needs --jaas-conf, --sasl-users or --kerberos-keytab")
		case scheme == "x509" && !o.TLS.Wanted():
			return fmt.Errorf("--require-auth x509 needs --listen-tls or --port-unification")
		}
	}
	switch {
	case ways > 1:
		return fmt.Errorf("--jaas-conf, --sasl-users and --kerberos-keytab: give one of them")
	case (s.Keytab == "") != (s.Principal == ""):
		return fmt.Errorf("--kerberos-keytab and --kerberos-principal go together: give both or neither")
	case ways == 0 && (len(o.SASLSupers) > 0 || s.SuperPassword != "" || o.AllowFailedSASL):
		return fmt.Errorf("--sasl-super-users, --sasl-super-password and --sasl-allow-failed need --jaas-conf, " +
			"--sasl-users or --kerberos-keytab")
	}
	return nil
}
