package config

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
	"github.com/hquorum/hquorum/sasl"
)

const plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"

func jaasFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestReadJAAS(t *testing.T) {
	for name, test := range map[string]struct {
		text string
		want JAAS
	}{
		"users": {
			"// a comment\nClient { x.Y required; };\nServer {\n  " + digestModule + " Required\n  " +
				"user_super=\"adminsecret\" /* two\nlines */\n  user_bob=bobs3cret user_ann=\"a " +
				"\\\"b\\\\c\\t;}\";\n};\n",
			JAAS{Users: map[string]string{"super": "adminsecret", "bob": "bobs3cret", "ann": "a \"b\\c\t;}"}},
		},
		"a keytab": {
			"Server{" + krb5Module + " required useKeyTab=true keyTab=\"FILE:/etc/k.keytab\" storeKey=true " +
				"useTicketCache=false principal=\"zookeeper/h@R\";};",
			JAAS{Users: map[string]string{}, Keytab: "/etc/k.keytab", Principal: "zookeeper/h@R"},
		},
		"a byte order mark, and a comment in Latin-1": {
			"\ufeffServer {\r\n// f\xfcr alle\r\n" + digestModule + " required\r\nuser_ann=\"ä\";\r\n};\r\n",
			JAAS{Users: map[string]string{"ann": "ä"}},
		},
		"what has no meaning": {
			"Server { " + digestModule + " required user_a=b debug=true; };",
			JAAS{Users: map[string]string{"a": "b"}, Ignored: []string{"debug"}},
		},
		"Kafka's module": {
			"Server { " + plainModule + " required username=a user_a=b; };",
			JAAS{Users: map[string]string{"a": "b"}, Ignored: []string{"username"}},
		},
		"a user given twice": {
			"Server { " + digestModule + " required user_a=b user_a=c; };",
			JAAS{Users: map[string]string{"a": "c"}, Ignored: []string{"an earlier user_a"}},
		},
		"what only Java can read, in another section": {
			`Client { x.Y required keyTab="${user.home}/k" a="\052"; };` +
				"Server { " + digestModule + " required user_a=b; };",
			JAAS{Users: map[string]string{"a": "b"}},
		},
		"quoted names, no end of line": {
			"\"Server\" { \"" + digestModule + "\" optional \"user_a b\"=\"c\"; } ;// end",
			JAAS{Users: map[string]string{"a b": "c"}},
		},
	} {
		got, err := ReadJAAS(jaasFile(t, test.text), "Server")
		if err != nil || !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, test.want)
		}
	}
}

func TestReadLoginOfKafkasModule(t *testing.T) {
	got, err := ReadLogin(jaasFile(t, "Client { "+plainModule+" required username=a password=b; };"), "Client")
	if want := (Login{Password: sasl.Password{User: "a", Password: "b"}}); err != nil || got != want {
		t.Errorf("ReadLogin() = %+v, %v; want %+v", got, err, want)
	}
}

func TestBadJAASReportsTheLineButNoPassword(t *testing.T) {
	const d = digestModule
	for text, want := range map[string]string{
		"":         "there is no section Server",
		"Server":   "1: the { after",
		"Server {": "1: the class of a login module",
		"Server { " + d + " required\nuser_a=\"hush\"\n}":      "3: the ; after the last option",
		"Server { " + d + " required\nuser_a=\"hush\";\n}":     "3: the ; after the }",
		"Server { " + d + " required\nuser_a=\"hush\n;};":      "2: a string that does not end on its line",
		"Server { " + d + " required user_a=\"hush":            "1: a string that does not end",
		"Server { " + d + " required user_a \"hush\"; };":      "1: the = of an option",
		"Server { " + d + " required user_a=; };":              "1: the value of an option",
		"Server { " + d + " \nuser_a=\"hush\"; };":             "2: required, requisite",
		"Server { " + d + " required\nuser_a=\"h\xfcsh\"; };":  "2: not in UTF-8",
		"Server { " + d + " required\nuser_\xfc=\"hush\"; };":  "2: not in UTF-8",
		"Server { " + d + " required user_=\"hush\"; };":       "1: user_ without a name",
		"Server { " + d + " required user_a=hush!; };":         `1: an unexpected "!"`,
		"# hush\nServer { };":                                  `1: an unexpected "#"`,
		"/* hush":                                              "1: a comment that does not end",
		"Server { " + d + " required user_a=\"${hush}\"; };":   "1: ${…} is not expanded",
		"Server { " + d + " required user_a=\"hush\\052\"; };": `1: a \ before a digit`,
		"Server { };":                              "neither user_NAME",
		"Server { };\nServer { };":                 "2: there are two sections",
		"Server { org.hush.Module required; };":    "1: the Java class org.hush.Module cannot be loaded",
		"Server { " + krb5Module + " required; };": "without useKeyTab=true",
		"Server { " + krb5Module + " required useKeyTab=true keyTab=\"k\"; };": "needs keyTab and principal",
	} {
		_, err := ReadJAAS(jaasFile(t, text), "Server")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		} else if strings.Contains(strings.ReplaceAll(err.Error(), "org.hush", ""), "hush") {
			t.Errorf("%s: tells the password: %v", text, err)
		}
	}
}

func FuzzJAAS(f *testing.F) {
	f.Add("Server { a.B required user_a=\"b\\\"\"; };")
	f.Add("/* */ // \n\"")
	f.Fuzz(func(_ *testing.T, text string) { _, _ = parseJAAS(text) })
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
		kerberostest.WriteKeytab(t, filepath.Join(dir, "zk.keytab"), name+"@R", kerberostest.Key{Password: "secret"})
		j, err := ReadJAAS(filepath.Join(dir, "jaas"), "Server")
		if err != nil {
			t.Fatal(err)
		}
		s, err := sasl.Open(sasl.Options{Keytab: j.Keytab, Principal: j.Principal})
		if (err == nil) != want || want && s.Principal() != name+"@R" {
			t.Errorf("with a key of %s: got %v; want it to be used: %v", name, err, want)
		}
	}
}
