package kerberostest

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/keytab"
)

// Key is an entry of a keytab.
type Key struct {
	Password string
	Version  uint8
}

// WriteKeytab replaces a keytab with AES keys for principal, the oldest first. Like the tools for Active Directory, it
// derives them from passwords, and does not ask the KDC for their versions.
func WriteKeytab(t testing.TB, path, principal string, keys ...Key) {
	t.Helper()
	name, realm, _ := strings.Cut(principal, "@")
	file := keytab.New()
	for _, key := range keys {
		if err := file.AddEntry(name, realm, key.Password, time.Unix(1, 0), key.Version, aes256); err != nil {
			t.Fatal(err)
		}
	}
	text, err := file.Marshal()
	err = errors.Join(err, os.WriteFile(path+".new", text, 0o600), os.Rename(path+".new", path))
	if err != nil {
		t.Fatal(err)
	}
}
