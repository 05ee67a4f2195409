package cli

import (
	"os"
	"testing"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
)

// TestServerWithBadCredentials checks that a missing file is reported, and weakens no call to HBase.
func TestServerWithBadCredentials(t *testing.T) {
	r := kerberostest.New(t, "ops", "nobody")
	env := map[string]string{"KRB5_CONFIG": r.Config, "HQUORUM_KEYTAB": r.Keytab + ".late"}
	lookup := func(name string) (string, bool) { return env[name], env[name] != "" }
	o, problem := serverHBaseOptions(lookup, zerolog.Nop())
	if problem() == nil || o.Authentication != hbaserpc.Kerberos {
		t.Errorf("without the keytab, got %v and %+v; want a problem, and Kerberos", problem(), o)
	}
	if err := os.Rename(r.Keytab, env["HQUORUM_KEYTAB"]); err != nil {
		t.Fatal(err)
	}
	if _, err := o.Credentials(); err != nil || problem() != nil {
		t.Errorf("with the keytab, got %v and %v; want no errors", err, problem())
	}
	env["HQUORUM_HBASE_CACERT"] = r.Config + ".missing"
	o, problem = serverHBaseOptions(lookup, zerolog.Nop())
	if problem() == nil || o.TLS == nil || o.TLS.RootCAs == nil {
		t.Errorf("without the CA, got %v and %+v; want a problem, and TLS without the system's CAs", problem(), o)
	}
}
