package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestMisspelt(t *testing.T) {
	for variable, want := range map[string]string{
		"HQUORUM_DATA_DRI=/var/lib/hquorum": "HQUORUM_DATA_DRI is not an hquorum variable and is ignored; did you mean HQUORUM_DATA_DIR?",
		"HQUORUM_ZK_KYE=me.key":             "; did you mean HQUORUM_ZK_KEY?",
		"HQUORUM_CLIENT_ADDRSS=:2181":       "HQUORUM_CLIENT_ADDRSS is not an hquorum variable and is ignored",
		"HQUORUM_PORT=2182":                 "HQUORUM_PORT is not an hquorum variable",
		"HQUORUM_DATA_DRI=":                 "",
		"HQUORUM_DATA_DIR=/x":               "",
		"PATH=/bin":                         "",
		"\ufeffHQUORUM_DATA_DIR=/x":         "HQUORUM_DATA_DIR has a byte order mark before its name",
		// A service called hquorum, and one called hquorum-peers.
		"HQUORUM_PORT=tcp://10.0.0.1:2181":      "",
		"HQUORUM_PORT_2181_TCP_ADDR=10.0.0.1":   "",
		"HQUORUM_SERVICE_HOST=10.0.0.1":         "",
		"HQUORUM_PEERS_SERVICE_PORT_RELAY=2182": "",
	} {
		if got := strings.Join(misspelt([]string{variable}), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", variable, got, want)
		}
	}
}

// TestVariablesAreKnown: all that the commands read, set and speak of.
func TestVariablesAreKnown(t *testing.T) {
	names := regexp.MustCompile(`HQUORUM_[A-Z0-9_]*[A-Z0-9]`)
	patterns := []string{
		"*.go", "../server/*.go", "../web/*.go", "../migrate/*.go", "../../docs/cli.md", "../../docs/settings.md",
	}
	for _, pattern := range patterns {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: %v", pattern, err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range names.FindAllString(string(text), -1) {
				if said := misspelt([]string{name + "=x"}); said != nil && !strings.HasSuffix(file, "_test.go") {
					t.Errorf("%s: %s", file, said)
				}
			}
		}
	}
}

func TestServeIgnoresTheVariablesThatItCallsIgnored(t *testing.T) {
	t.Setenv("HQUORUM_CONFIG", installedService.File) // would pass for the service, without its settings
	t.Setenv("HQUORUM_CHECK", "true")
	t.Setenv("HQUORUM_TICK_TIME", "3s")
	cmd := serveCommand()
	var output strings.Builder
	cmd.SetOut(&output)
	cmd.SetErr(&output)
	cmd.SetArgs([]string{"--print-config"})
	if err := cmd.Execute(); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"config": false, "check": false, "tick-time": true} {
		if got := cmd.Flags().Changed(name); got != want {
			t.Errorf("the environment has set --%s: %v, want %v", name, got, want)
		}
	}
	if want := "HQUORUM_CONFIG is not an hquorum variable"; !strings.Contains(output.String(), want) {
		t.Errorf("the output lacks %q:\n%s", want, &output)
	}
}
