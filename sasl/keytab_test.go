package sasl

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
)

// TestKeyVersions shows a ticket of version 2 to a server whose keytab was replaced a moment ago.
func TestKeyVersions(t *testing.T) {
	type keys = []kerberostest.Key
	right := passwordOf(2)
	for name, c := range map[string]struct {
		keys keys
		want string
	}{
		"numbered 0":        {keys{{Password: right}}, ""},
		"a higher number":   {keys{{Password: right, Version: 9}}, ""},
		"the older of two":  {keys{{Password: right}, {Password: "next"}}, ""},
		"its number reused": {keys{{Password: "old", Version: 2}, {Password: right, Version: 1}}, ""},
		"a wrong key":       {keys{{Password: "wrong"}}, "no other key fits"},
	} {
		path := filepath.Join(t.TempDir(), "keytab")
		kerberostest.WriteKeytab(t, path, testService+"@R", kerberostest.Key{Password: "first"})
		s, err := Open(Options{Keytab: path, Principal: testService})
		if err != nil {
			t.Fatal(err)
		}
		kerberostest.WriteKeytab(t, path, testService+"@R", c.keys...)
		_, err = s.Begin().Step(newVisit().token(t))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v; want %q", name, err, c.want)
		}
	}
}
