package migrate

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Logins asks all of hquorum's servers about logins.
type Logins interface {
	// Trials has each server try its keytab. It leaves out those that do not answer.
	Trials(ctx context.Context) []KerberosCheck
	// Clients returns all sessions with their connections, and the logins that were refused.
	Clients(ctx context.Context) ([]*hbasemodel.Session, []hbasemodel.RefusedLogin)
}

// checkLogins tries each member's keytab, and names the logins that ZooKeeper accepts and hquorum will refuse.
func (m *cutover) checkLogins(ctx context.Context) (events []Event) {
	trials := m.Logins.Trials(ctx)
	if !slices.ContainsFunc(trials, func(r KerberosCheck) bool { return r.Principal != "" }) {
		return nil
	}
	var realms []string
	for _, member := range m.Members().Members {
		r := KerberosCheck{Member: member.Name, Failure: "it does not answer"}
		if i := slices.IndexFunc(trials, func(r KerberosCheck) bool { return r.Member == member.Name }); i >= 0 {
			r = trials[i]
		}
		events, realms = append(events, judgeTrial(r)), append(realms, r.Unmapped...)
	}
	slices.Sort(realms)
	return append(events, otherRealms(slices.Compact(realms), m.Config.SASL.Rules),
		note("unlike ZooKeeper, hquorum refuses tickets with RC4, 3DES or DES; klist -e shows a client's",
			"allow AES in that client's krb5.conf (permitted_enctypes, default_tgs_enctypes)"),
		note("unlike ZooKeeper, hquorum refuses tickets that are bound to addresses; klist -a shows them",
			"set noaddresses = true in that client's krb5.conf"))
}

func judgeTrial(r KerberosCheck) Event {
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
	return fine("%s accepts the KDC's tickets for %s", r.Member, r.Principal)
}

// otherRealms says how to admit the users of other realms. It warns if krb5.conf names some.
func otherRealms(unmapped []string, rules string) Event {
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
