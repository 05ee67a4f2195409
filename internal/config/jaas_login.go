package config

import (
	"fmt"

	"github.com/hquorum/hquorum/sasl"
)

// Login holds the credentials in a client's JAAS section: a user and password, or a keytab and principal.
type Login struct {
	sasl.Password
	Keytab, Principal string
}

// ReadLogin reads the JAAS section of a client, or of a server that logs in to other servers. ZooKeeper calls these
// sections Client and QuorumLearner. Errors never quote an option's value.
func ReadLogin(path, section string) (Login, error) {
	var l Login
	err := readSection(path, section, func(m jaasModule) error {
		if m.class == digestModule || m.class != krb5Module && m.options["username"] != "" {
			l.Password = sasl.Password{User: m.options["username"], Password: m.options["password"]}
			return nil
		}
		var j JAAS
		err := j.take(m)
		l.Keytab, l.Principal = j.Keytab, j.Principal
		return err
	})
	if err == nil && l.Keytab == "" && (l.User == "" || l.Password.Password == "") {
		err = fmt.Errorf("%s: the section %s has neither username and password nor a keytab", path, section)
	}
	return l, err
}
