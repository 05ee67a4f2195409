package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestLongerSessionsAreNamed(t *testing.T) {
	var o Options
	o.MaxSessionTimeout = 3 * time.Minute
	for text, want := range map[string]string{
		"tickTime=2000": "40000", "maxSessionTimeout=-1": "60000", "tickTime=9000": "", "maxSessionTimeout=180000": "",
	} {
		name := filepath.Join(t.TempDir(), "zoo.cfg")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		z, err := readZooCfg(name)
		if err != nil {
			t.Fatal(err)
		}
		warning := strings.Join(z.CompareSessions(o), "")
		if _, got, _ := strings.Cut(warning, "--max-session-timeout "); got != want {
			t.Errorf("%s: got the warning %q; want the advice %q", text, warning, want)
		}
	}
}

func TestServersThatBecomeMembersAreNotCalledIgnored(t *testing.T) {
	const zoo = "clientPort=2181\ninitLimit=5\nserver.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n"
	_, warnings, err := fill(t, []string{"--secret-file", "secret"}, nil, "", zoo)
	const want = "ignored: initLimit"
	if err != nil || !slices.ContainsFunc(warnings, func(w string) bool { return strings.HasSuffix(w, want) }) {
		t.Errorf("Fill warns %q, %v; want a warning that ends with %q", warnings, err, want)
	}
}
