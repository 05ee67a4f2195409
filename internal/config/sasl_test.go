package config

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/sasl"
)

func TestZooCfgSASL(t *testing.T) {
	o, warnings, err := fill(t, nil, nil, "", `
clientPort=2181
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
jaasLoginRenew=3600000
requireClientAuthScheme=sasl
java.security.auth.login.config=/etc/zookeeper/jaas.conf
zookeeper.sasl.serverconfig=ZK
kerberos.removeHostFromPrincipal=true
kerberos.removeRealmFromPrincipal=true
security.auth_to_local=RULE:[1:$1] DEFAULT
superUser=hbase
superUser.2=root@EXAMPLE.ORG
zookeeper.SASLAuthenticationProvider.superPassword=hunter2
allowSaslFailedClients=false
enforce.auth.enabled=true
enforce.auth.schemes=sasl, digest
`)
	if err != nil {
		t.Fatal(err)
	}
	want := SASL{
		JAAS: "/etc/zookeeper/jaas.conf", Section: "ZK",
		Options: sasl.Options{RemoveHost: true, RemoveRealm: true, Rules: "RULE:[1:$1] DEFAULT", SuperPassword: "hunter2"},
	}
	o.SASL.UserList = nil
	if !reflect.DeepEqual(o.SASL, want) || !slices.Equal(o.SASLSupers, []string{"hbase", "root@EXAMPLE.ORG"}) || !slices.Equal(o.RequireAuth, []string{"sasl", "digest"}) || len(warnings) > 0 || o.Check() != nil {
		t.Errorf("%+v, %q, %v", o.SASL, warnings, o.Check())
	}
	for text, want := range map[string]string{
		"letAnySaslUserDoX=x":                                            "not supported",
		"authProvider.1=org.example.Mine":                                "org.example.Mine cannot be loaded",
		"enforce.auth.enabled=true":                                      "enforce.auth.schemes is not",
		"sessionRequireClientSASLAuth=true":                              "--require-auth sasl needs",
		"enforce.auth.enabled=true\nenforce.auth.schemes=x509":           "--require-auth x509 needs",
		"enforce.auth.enabled=true\nenforce.auth.schemes=world":          `--require-auth "world"`,
		"superUser=hbase":                                                "need --jaas-conf",
		"allowSaslFailedClients=true":                                    "need --jaas-conf",
		"enforce.auth.schemes=sasl":                                      "",
		"enforce.auth.enabled=false\nsessionRequireClientSASLAuth=false": "",
	} {
		o, _, err := fill(t, nil, nil, "", text)
		if err == nil {
			err = o.Check()
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestSASLOptions(t *testing.T) {
	for text, want := range map[string]string{
		"--sasl-users ann=secret,bob=x=y":                                     "",
		"--sasl-users ann":                                                    "is not name=password",
		"--sasl-users =secret":                                                "is not name=password",
		"--sasl-users ann=":                                                   "is not name=password",
		"--sasl-users ann=secret --jaas-conf f":                               "give one of them",
		"--kerberos-keytab k":                                                 "go together",
		"--kerberos-keytab k --kerberos-principal zookeeper/h@R":              "",
		"--kerberos-keytab k --kerberos-principal z/h@R --sasl-users a=b":     "give one of them",
		"--sasl-users ann=secret --require-auth sasl,ip --sasl-super-users a": "",
		"--require-auth digest":                                               "",
	} {
		o, _, err := fill(t, strings.Fields(text), nil, "", "")
		if err == nil {
			err = o.Check()
		}
		if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret")) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// TestZooCfgWithoutJAAS: the file with the users or the keytab is not named in a zoo.cfg,
// and without it a hardened quorum would let everybody in as nobody.
func TestZooCfgWithoutJAAS(t *testing.T) {
	const zoo = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
	for args, want := range map[string]int{"": 1, "--jaas-conf=jaas.conf": 0, "--sasl-users=ann=secret": 0} {
		var all []string
		if args != "" {
			all = []string{args}
		}
		_, warnings, err := fill(t, all, nil, "", zoo)
		if err != nil || len(warnings) != want {
			t.Errorf("%q: %q, %v", args, warnings, err)
		}
	}
	_, warnings, err := fill(t, nil, nil, "", zoo+"java.security.auth.login.config=jaas.conf\n")
	if err != nil || len(warnings) != 0 {
		t.Errorf("with its property: %q, %v", warnings, err)
	}
}
