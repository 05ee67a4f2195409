package external

import (
	"testing"

	"github.com/coreos/go-semver/semver"
)

func TestProgressTrusted(t *testing.T) {
	for version, want := range map[string]bool{
		"3.4.3": false, "3.4.23": false, "3.4.24": false, "3.4.25": true, "3.4.34": true,
		"3.5.0": false, "3.5.7": false, "3.5.8": true, "3.5.15": true, "3.6.0": true, "3.6.16": true, "3.7.3": true,
		"4.0.0": true,
	} {
		if got := progressTrusted(*semver.New(version)); got != want {
			t.Errorf("progressTrusted(%s) = %v; want %v", version, got, want)
		}
	}
}
