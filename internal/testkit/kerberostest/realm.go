// Package kerberostest makes what Kerberos needs without a KDC: a keytab for a service,
// and a credentials cache that holds a ticket for it. It is for tests.
package kerberostest

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// Name is the realm's.
const Name = "TEST.REALM"

const (
	password = "password of the service"
	aes256   = 18
)

// Realm is files in a directory of the test.
type Realm struct {
	Config string // krb5.conf; its KDC is an address where nothing listens
	Keytab string // of the service
	Cache  string // of the client

	t       testing.TB
	client  string
	service string
}

// New makes a realm with a service and a client, both without @REALM, whose ticket is
// good for an hour.
func New(t testing.TB, service, client string) *Realm {
	t.Helper()
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	r := &Realm{Config: at("krb5.conf"), Keytab: at("keytab"), Cache: at("cache"), t: t, client: client, service: service}
	r.write(r.Config, []byte("[libdefaults]\n default_realm = "+Name+"\n dns_lookup_kdc = false\n"+
		"[realms]\n "+Name+" = {\n  kdc = 127.0.0.1:1\n }\n"))
	b, err := r.keys().Marshal()
	if err != nil {
		t.Fatal(err)
	}
	r.write(r.Keytab, b)
	r.Give(time.Hour)
	return r
}

// Give writes the cache anew, with a ticket that ends after so long.
func (r *Realm) Give(lasts time.Duration) {
	r.t.Helper()
	now := time.Now()
	client, service := types.NewPrincipalName(1, r.client), types.NewPrincipalName(3, r.service)
	begun := now.Add(-time.Hour)
	ticket, key, err := messages.NewTicket(client, Name, service, Name, types.NewKrbFlags(), r.keys(), aes256, 1, begun, begun, now.Add(lasts), now.Add(lasts))
	if err != nil {
		r.t.Fatal(err)
	}
	text, err := ticket.Marshal()
	if err != nil {
		r.t.Fatal(err)
	}
	b := []byte{5, 4, 0, 12, 0, 1, 0, 8, 0, 0, 0, 0, 0, 0, 0, 0}
	b = appendPrincipal(b, client)
	b = appendPrincipal(appendPrincipal(b, client), service)
	b = binary.BigEndian.AppendUint16(b, uint16(key.KeyType))
	b = appendData(b, key.KeyValue)
	for _, at := range []time.Time{begun, begun, now.Add(lasts), now.Add(lasts)} {
		b = binary.BigEndian.AppendUint32(b, uint32(at.Unix()))
	}
	b = append(b, 0, 0, 0, 0, 0)             // not from user to user, no flags
	b = append(b, 0, 0, 0, 0, 0, 0, 0, 0)    // no addresses, no authorization data
	b = appendData(appendData(b, text), nil) // the ticket, and no second one
	r.write(r.Cache, b)
}

func (r *Realm) keys() *keytab.Keytab {
	keys := keytab.New()
	if err := keys.AddEntry(r.service, Name, password, time.Unix(1, 0), 1, aes256); err != nil {
		r.t.Fatal(err)
	}
	return keys
}

func (r *Realm) write(path string, b []byte) {
	r.t.Helper()
	if err := os.WriteFile(path, b, 0o600); err != nil {
		r.t.Fatal(err)
	}
}

func appendData(b, data []byte) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(data))), data...)
}

func appendPrincipal(b []byte, name types.PrincipalName) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(name.NameType))
	b = binary.BigEndian.AppendUint32(b, uint32(len(name.NameString)))
	b = appendData(b, []byte(Name))
	for _, part := range name.NameString {
		b = appendData(b, []byte(part))
	}
	return b
}
