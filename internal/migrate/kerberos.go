package migrate

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/krb5"
	"github.com/hquorum/hquorum/kerberos"
	"github.com/hquorum/hquorum/sasl"
)

// This file finds out before a move whether each server will accept the Kerberos logins that ZooKeeper accepts. A
// server gets a ticket for itself from the KDC, as a client does, and tries it on its own keytab. The check changes
// nothing, and is safe for concurrent use.

// KerberosCheckTimeout limits how long CheckKerberos waits for the KDC.
const KerberosCheckTimeout = 8 * time.Second

// KerberosCheck is the result of CheckKerberos on one server.
type KerberosCheck struct {
	Member string
	// Principal is empty if the server does not use Kerberos.
	Principal string
	// Failure is empty if the login succeeded. Proven means that the failure would certainly affect clients, too.
	Failure string
	Proven  bool
	// Unmapped lists the realms in krb5.conf whose users no auth_to_local rule maps.
	Unmapped []string
}

// CheckKerberos tries to log in with a member's keytab. o.Principal must be complete.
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
	r.Unmapped = unmappedRealms(o)
	return r
}

// logIn has the server log in to itself. It omits the auth_to_local rules, which need not map the server's own name.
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

func unmappedRealms(o sasl.Options) (realms []string) {
	conf, err := krb5.ReadConfig("")
	if err != nil { // the login has reported that
		return nil
	}
	for _, r := range conf.Realms {
		// Open fails for a user whom the rules do not map to a name.
		_, err := sasl.Open(sasl.Options{Rules: o.Rules, Users: map[string]string{"user@" + r.Realm: ""}})
		if err != nil && !strings.HasSuffix(o.Principal, "@"+r.Realm) {
			realms = append(realms, r.Realm)
		}
	}
	return realms
}

// Logins asks all of hquorum's servers about logins.
type Logins interface {
	// Trials runs CheckKerberos on each server. It leaves out those that do not respond.
	Trials(ctx context.Context) []KerberosCheck
	// Clients returns all sessions with their connections, and the logins that were refused.
	Clients(ctx context.Context) ([]*hbasemodel.Session, []hbasemodel.RefusedLogin)
}

// checkLogins tries each member's keytab, and reports the logins that ZooKeeper accepts and hquorum will refuse.
func (m *cutover) checkLogins(ctx context.Context) (events []Event) {
	checks := m.Logins.Trials(ctx)
	if !slices.ContainsFunc(checks, func(r KerberosCheck) bool { return r.Principal != "" }) {
		return nil
	}
	var realms []string
	for _, member := range m.Members().Members {
		r := KerberosCheck{Member: member.Name, Failure: "it does not answer"}
		if i := slices.IndexFunc(checks, func(r KerberosCheck) bool { return r.Member == member.Name }); i >= 0 {
			r = checks[i]
		}
		events, realms = append(events, kerberosEvent(r)), append(realms, r.Unmapped...)
	}
	slices.Sort(realms)
	return append(events, otherRealmsEvent(slices.Compact(realms), m.Config.SASL.Rules),
		note("unlike ZooKeeper, hquorum refuses tickets with RC4, 3DES or DES; klist -e shows a client's",
			"allow AES in that client's krb5.conf (permitted_enctypes, default_tgs_enctypes)"),
		note("unlike ZooKeeper, hquorum refuses tickets that are bound to addresses; klist -a shows them",
			"set noaddresses = true in that client's krb5.conf"))
}

func kerberosEvent(r KerberosCheck) Event {
	switch {
	case r.Proven:
		return problem(r.Member+" would refuse the KDC's tickets: "+r.Failure,
			"give it the current keytab, with AES keys; kadmin -q 'ktadd -e aes256-cts:normal -k FILE "+
				r.Principal+"' makes new ones, which the ZooKeeper then needs too")
	case r.Failure != "":
		return warning("cannot try the keytab of "+r.Member+" with the KDC: "+r.Failure,
			"check it yourself with kinit, and then kvno -k KEYTAB PRINCIPAL: HBase does not survive a refused login")
	case r.Principal == "":
		return warning(r.Member+" has no keytab, although other members have one", "give it their --jaas-conf")
	}
	return passed("%s accepts the KDC's tickets for %s", r.Member, r.Principal)
}

// otherRealmsEvent returns advice on how to admit the users of other realms. It is a warning if krb5.conf names such
// realms.
func otherRealmsEvent(unmapped []string, rules string) Event {
	const text = "unlike ZooKeeper, hquorum refuses names that no rule of auth_to_local maps, such as those of "
	remedy := func(realm string) string {
		rule := `:$1@$0](.*@` + regexp.QuoteMeta(realm) + `)s/@.*//`
		return fmt.Sprintf("if clients come from %s, and you trust it with names such as hbase: "+
			"hquorum join --kerberos-auth-to-local 'RULE:[1%s RULE:[2%[2]s %s'", realm, rule, rules)
	}
	if len(unmapped) == 0 {
		return note(text+"other realms", remedy("OTHER.REALM"))
	}
	return warning(text+strings.Join(unmapped, ", "), remedy(unmapped[0]))
}
