package sasl

import (
	"os"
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

// TestOneJAASFileForAll uses _HOST, and a keytab next to the JAAS file.
func TestOneJAASFileForAll(t *testing.T) {
	host, _ := os.Hostname()
	own, dir := "zookeeper/"+strings.ToLower(host), t.TempDir()
	text := "Server { " + krb5Module + ` required useKeyTab=true keyTab="zk.keytab" principal="zookeeper/_HOST@R"; };`
	if err := os.WriteFile(filepath.Join(dir, "jaas"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{own: true, own + ".example.org": true, own + "0.example.org": false} {
		writeKeytab(t, filepath.Join(dir, "zk.keytab"), name, 0, 18)
		j, err := ReadJAAS(filepath.Join(dir, "jaas"), "Server")
		if err != nil {
			t.Fatal(err)
		}
		s, err := Open(Options{Keytab: j.Keytab, Principal: j.Principal})
		if (err == nil) != want || want && s.Principal() != name+"@R" {
			t.Errorf("with a key of %s: got %v; want it to be used: %v", name, err, want)
		}
	}
}
