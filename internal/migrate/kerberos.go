// Package trial finds out before a move whether a server will accept the Kerberos logins that ZooKeeper accepts. It
// gets a ticket for the server from the KDC, as a client does, and tries it on the server's keytab. It changes
// nothing, and is safe for concurrent use.
package migrate

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/hquorum/hquorum/internal/base/krb5"
	"github.com/hquorum/hquorum/kerberos"
	"github.com/hquorum/hquorum/sasl"
)

// KerberosCheckTimeout limits how long CheckKerberos waits for the KDC.
const KerberosCheckTimeout = 8 * time.Second

// KerberosCheck is the outcome of a trial on one server.
type KerberosCheck struct {
	Member string
	// Principal is empty if the server does not use Kerberos.
	Principal string
	// Failure is empty if the login has worked. Proven means that the logins of clients would fail, too.
	Failure string
	Proven  bool
	// Unmapped are the realms in krb5.conf whose users no rule admits.
	Unmapped []string
}

// CheckKerberos tries the keytab of the member with these options. Their Principal must be complete.
func CheckKerberos(ctx context.Context, member string, o sasl.Options) KerberosCheck {
	r := KerberosCheck{Member: member, Principal: o.Principal}
	if o.Keytab == "" {
		return r
	}
	ctx, cancel := context.WithTimeout(ctx, KerberosCheckTimeout)
	defer cancel()
	if err := logIn(ctx, o); err != nil {
		r.Failure = err.Error()
		confirmed := errors.Is(err, krb5.ErrWrongKey) && !errors.Is(err, kerberos.ErrKDC)
		r.Proven = errors.Is(err, sasl.ErrRefused) || confirmed && !hasOtherKeys(o)
	}
	r.Unmapped = unmapped(o)
	return r
}

// logIn has the server log in to itself. It leaves out the rules, which need not admit the server's own name.
func logIn(ctx context.Context, o sasl.Options) error {
	server, err := sasl.Open(sasl.Options{Keytab: o.Keytab, Principal: o.Principal})
	if err != nil {
		return err
	}
	client, err := kerberos.Open(kerberos.Options{Keytab: o.Keytab, Principal: o.Principal})
	if err != nil {
		return err
	}
	service, host, _ := strings.Cut(o.Principal, "/")
	exchange, err := client.Begin(ctx, service, host)
	if err != nil {
		return err
	}
	token, _, _ := exchange.Step(nil) // the first step cannot fail
	_, err = server.Begin().Step(token)
	return err
}

// hasOtherKeys reports whether the keytab may have a key that the login has not tried.
func hasOtherKeys(o sasl.Options) bool {
	file, err := keytab.Load(o.Keytab)
	return err != nil || slices.ContainsFunc(krb5.PreferredEncTypes(), func(kind int32) bool {
		return len(krb5.KeysOf(file, o.Principal, kind)) > 1
	})
}

func unmapped(o sasl.Options) (realms []string) {
	conf, err := krb5.ReadConfig("")
	if err != nil { // the login has reported that
		return nil
	}
	for _, r := range conf.Realms {
		// Open refuses a user whom the rules give no name.
		_, err := sasl.Open(sasl.Options{Rules: o.Rules, Users: map[string]string{"user@" + r.Realm: ""}})
		if err != nil && !strings.HasSuffix(o.Principal, "@"+r.Realm) {
			realms = append(realms, r.Realm)
		}
	}
	return realms
}
