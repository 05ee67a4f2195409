package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// TestMain makes advice name flags, as Command does, also in tests that start a monitor before they run a command.
func TestMain(m *testing.M) {
	textfmt.AdviseFlags()
	m.Run()
}

func TestTZMustNameATimeZone(t *testing.T) {
	july := time.Date(2026, 7, 1, 12, 0, 0, 0, time.UTC)
	for tz, want := range map[string]string{
		"EST5EDT": "08:00 EDT", ":Asia/Tokyo": "21:00 JST", `"Asia/Tokyo"`: "21:00 JST",
	} {
		zone, err := parseTZ(tz)
		if err != nil {
			t.Errorf("TZ=%s: %v", tz, err)
		} else if got := july.In(zone).Format("15:04 MST"); got != want {
			t.Errorf("TZ=%s: got %s, want %s", tz, got, want)
		}
	}
	for _, tz := range []string{"Tokyo", "JST-9", "CET-1CEST,M3.5.0,M10.5.0/3", "+09:00"} {
		if _, err := parseTZ(tz); err == nil || !strings.Contains(err.Error(), "TZ="+tz) {
			t.Errorf("TZ=%s: got %v, want an error that names it", tz, err)
		}
	}
}
