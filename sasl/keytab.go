package sasl

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/types"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/base/krb5"
)

// glance is how often at most the file is looked at while its keys will do.
const glance = time.Second

// keytabFile is a keytab that is read again when the file has changed. What cannot
// be used is logged once, and the last good keys stay.
type keytabFile struct {
	path, service, realm string
	log                  zerolog.Logger

	mu      sync.Mutex
	keys    *keytab.Keytab
	looked  time.Time
	text    []byte // what keys was parsed from
	problem error  // why the file could not be used at the last look
}

// openKeytab reads the keys of a service; realm may be empty if there is only one
// that has it.
func openKeytab(path, service, realm string, log zerolog.Logger) (*keytabFile, error) {
	f := &keytabFile{path: path, service: service, realm: realm, log: log}
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("sasl: the keytab: %w", err)
	}
	if info.Mode().Perm()&0o007 != 0 {
		log.Warn().Str("keytab", path).Msg("every user on this machine may read the keytab: chmod 600 it")
	}
	f.text, f.keys, err = f.read()
	f.looked = time.Now()
	return f, err
}

// read reads the file. The library's errors have keys in them, so they are not
// told.
func (f *keytabFile) read() ([]byte, *keytab.Keytab, error) {
	text, err := input.ReadBytes(f.path)
	if err != nil {
		return nil, nil, fmt.Errorf("sasl: the keytab: %w", err)
	}
	keys := keytab.New()
	if keys.Unmarshal(text) != nil {
		return nil, nil, fmt.Errorf("sasl: %s is not a keytab", f.path)
	}
	return text, keys, f.findService(keys)
}

// findService returns an error unless there is a usable key for the service. It completes the service's name and realm.
func (f *keytabFile) findService(keys *keytab.Keytab) error {
	host, _ := os.Hostname() // without one, no key matches
	f.service, _, _ = strings.Cut(krb5.ExpandHost(f.service, host, krb5.Principals(keys)), "@")
	realms, others, weak := map[string]bool{}, map[string]bool{}, false
	for _, e := range keys.Entries {
		name := strings.Join(e.Principal.Components, "/")
		if name != f.service || f.realm != "" && e.Principal.Realm != f.realm {
			others[name+"@"+e.Principal.Realm] = true
			continue
		}
		if _, err := krb5.NewKey(e.Key, "the key"); err == nil {
			realms[e.Principal.Realm] = true
		} else {
			weak = true
		}
	}
	wanted := f.service
	if f.realm != "" {
		wanted += "@" + f.realm
	}
	switch {
	case len(realms) == 1:
		for realm := range realms {
			f.realm = realm
		}
		return nil
	case len(realms) > 1:
		return fmt.Errorf("sasl: %s has %s in several realms: name one, %s@REALM", f.path, f.service, f.service)
	case weak:
		return fmt.Errorf("sasl: %s has no AES key for %s: RC4, 3DES and DES are not supported; "+
			"create new keys", f.path, wanted)
	}
	return fmt.Errorf("sasl: %s has no key for %s; it has %s",
		f.path, wanted, strings.Join(slices.Sorted(maps.Keys(others)), ", "))
}

// open decrypts a ticket for principal.
func (f *keytabFile) open(principal string, ticket types.EncryptedData) ([]byte, error) {
	var keys *keytab.Keytab
	var problem error
	for _, age := range []time.Duration{glance, 0} { // a new key may be there since the last glance
		keys, problem = f.current(age)
		if text, ok := krb5.KeysOf(keys, principal, ticket.EType).Open(ticket, keyusage.KDC_REP_TICKET); ok {
			return text, nil
		}
	}
	if problem != nil {
		return nil, refuse("the ticket fits none of the last good keys, and the file cannot be used: %w", problem)
	}
	for _, e := range keys.Entries {
		if int(e.KVNO) == ticket.KVNO && e.Key.KeyType == ticket.EType && e.Principal.String() == principal {
			return nil, refuse("the ticket for %q was not made with the key of version %d in the keytab",
				principal, ticket.KVNO)
		}
	}
	return nil, refuse("the keytab has no key of version %d and encryption type %d for %s, and no other key fits: "+
		"the key has changed, and either the keytab or the client's ticket is older",
		ticket.KVNO, ticket.EType, principal)
}

// current returns the last good keys, and why the file cannot be used now. It reads the file unless it did so within
// age. Times and sizes would not show that its permissions were repaired.
func (f *keytabFile) current(age time.Duration) (*keytab.Keytab, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.looked) < age {
		return f.keys, f.problem
	}
	text, keys, err := f.read()
	switch {
	case err != nil && (f.problem == nil || f.problem.Error() != err.Error()):
		f.log.Error().Err(err).Msg("the new keytab cannot be used; the last good keys stay in use")
	case err == nil && !bytes.Equal(text, f.text):
		f.log.Info().Str("keytab", f.path).Msg("the keytab has changed")
		f.text, f.keys = text, keys
	}
	f.looked, f.problem = time.Now(), err
	return f.keys, err
}
