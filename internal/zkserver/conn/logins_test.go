package conn

import (
	"net/netip"
	"strings"
	"testing"
	"time"
)

func TestRefusedLoginsAreBounded(t *testing.T) {
	var seen traffic
	now, who := time.Now(), loginSource{host: netip.MustParseAddr("10.0.0.1")}
	for range 2 * maxTraffic {
		now, who.host = now.Add(time.Second), who.host.Next()
		seen.refuseLogin(who, "first", now)
	}
	seen.refuseLogin(who, "\x1b[2J\n"+strings.Repeat("é", 1000), now)
	all, want := seen.get(now).Logins, "?[2J?"+strings.Repeat("é", maxReasonRunes-5)
	if len(all) != maxTraffic || all[0].Count != 2 || all[0].Why != want {
		t.Errorf("got %d entries, first %+v; want %d, first two refusals for %q", len(all), all[0], maxTraffic, want)
	}
	seen.refuseLogin(who, "later", now.Add(time.Hour))
	if got := seen.get(now).Logins[0].Count; got != 1 {
		t.Errorf("an hour later, got the count %d; want 1", got)
	}
}
