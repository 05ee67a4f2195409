package config

import (
	"os"
	"path/filepath"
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
