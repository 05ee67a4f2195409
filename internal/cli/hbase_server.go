package cli

import (
	"crypto/tls"
	"crypto/x509"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/krb5"
	"github.com/hquorum/hquorum/kerberos"
)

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
