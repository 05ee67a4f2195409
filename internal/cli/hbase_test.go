package cli

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
)

// TestHBaseCredentials: Kerberos is spoken where it was said, else where HBase asks for it.
func TestHBaseCredentials(t *testing.T) {
	r := kerberostest.New(t, "ops", "nobody")
	for name, test := range map[string]struct {
		credentials HBaseCredentials
		env         map[string]string
		as          hbaserpc.Authentication
		who         string // empty: nobody
	}{
		"nothing": {as: hbaserpc.IfAsked, env: map[string]string{"KRB5CCNAME": r.Cache + "x"}},
		"a ticket": {as: hbaserpc.IfAsked, env: map[string]string{"KRB5CCNAME": "FILE:" + r.Cache},
			who: "nobody@TEST.REALM"},
		"the servers": {credentials: HBaseCredentials{serverPrincipal: "hbase/_HOST@R"},
			env: map[string]string{"KRB5CCNAME": r.Cache}, as: hbaserpc.Kerberos, who: "nobody@TEST.REALM"},
		"the servers, by env": {env: map[string]string{"HQUORUM_HBASE_PRINCIPAL": "hbase/_HOST", "KRB5CCNAME": r.Cache}, as: hbaserpc.Kerberos, who: "nobody@TEST.REALM"},
		"a keytab, by env":    {env: map[string]string{"HQUORUM_KEYTAB": r.Keytab}, as: hbaserpc.Kerberos, who: "ops@TEST.REALM"},
	} {
		p := test.credentials
		if p.login.Config == "" {
			p.login.Config = r.Config
		}
		if err := p.Load(func(name string) (string, bool) { return test.env[name], test.env[name] != "" }); err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		o := p.Options(zerolog.Nop())
		own, err := o.Credentials()
		if (err == nil) != (test.who != "") || err == nil && own.Principal() != test.who ||
			o.Authentication != test.as || o.Principal != p.serverPrincipal {
			t.Errorf("%s: %+v %v", name, o, err)
		}
	}
}

func TestHBaseCredentialsThatCannotBe(t *testing.T) {
	r := kerberostest.New(t, "ops", "nobody")
	for args, want := range map[string]string{
		"locate t a --keytab nowhere --krb5-conf " + r.Config:                          "--keytab, --krb5-conf: kerberos: no credentials: the keytab: open nowhere",
		"locate t a --krb5-conf nowhere --keytab " + r.Keytab:                          "krb5.conf: open nowhere",
		"locate t a --principal eve --keytab " + r.Keytab + " --krb5-conf " + r.Config: "no AES key for eve@TEST.REALM",
		"schema t --hbase-principal hbase":                                             "write it as hbase/_HOST@REALM",
		"schema t --admin http://127.0.0.1:1 --keytab k":                               "--keytab is for --zk: with --admin, the hquorum server there asks HBase",
		"meta --keytab k": "unknown flag: --keytab",
	} {
		if _, _, err := run(t, nil, strings.Fields(args)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", args, err)
		}
	}
}
