package krb5

import (
	"cmp"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/types"
)

// Keys are the keys of one principal and encryption type, the newest first.
type Keys []Key

// KeysOf returns a keytab's usable keys for principal, which includes the realm.
func KeysOf(file *keytab.Keytab, principal string, kind int32) Keys {
	var keys Keys
	var found []int
	for i, e := range file.Entries {
		if e.Key.KeyType == kind && e.Principal.String() == principal {
			found = append(found, i)
		}
	}
	slices.SortFunc(found, func(i, j int) int {
		a, b := file.Entries[i], file.Entries[j]
		return cmp.Or(b.Timestamp.Compare(a.Timestamp), cmp.Compare(b.KVNO, a.KVNO), j-i)
	})
	for _, i := range found {
		if key, err := NewKey(file.Entries[i].Key, "the key"); err == nil {
			keys = append(keys, key)
		}
	}
	return keys
}

// Open decrypts data with the key that fits. Version numbers do not matter: a keytab that was derived from a password
// has arbitrary ones, and only the right key passes the integrity check.
func (keys Keys) Open(data types.EncryptedData, usage uint32) ([]byte, bool) {
	for _, key := range keys {
		if text, ok := key.Open(data, usage); ok {
			return text, true
		}
	}
	return nil, false
}

// Principals returns the names in a keytab, with their realms.
func Principals(file *keytab.Keytab) (all []string) {
	for _, e := range file.Entries {
		all = append(all, e.Principal.String())
	}
	return all
}

// ExpandHost replaces _HOST in service/_HOST[@REALM] with a machine's name. If one of the known principals has that
// name followed by a domain, it uses the longer form, so that no DNS is needed.
func ExpandHost(principal, host string, known []string) string {
	name, _, _ := strings.Cut(principal, "@")
	service, found := strings.CutSuffix(name, "/_HOST")
	if !found {
		return principal
	}
	own, realm := service+"/"+strings.ToLower(host), principal[len(name):]
	for _, other := range known {
		if strings.HasPrefix(other, own+".") && strings.HasSuffix(other, realm) {
			return other
		}
	}
	return own + realm
}
