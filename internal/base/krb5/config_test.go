package krb5

import (
	"slices"
	"testing"
	"time"
)

// TestUsualFiles reads files that describe the same realm with the settings of different systems.
func TestUsualFiles(t *testing.T) {
	for name, want := range map[string]struct {
		cache       string
		dns, unread bool
	}{
		"rhel8": {cache: "KCM:", dns: true}, "rhel9": {cache: "KCM:", dns: true}, "debian": {dns: true},
		"freeipa": {cache: "KEYRING:persistent:%{uid}", dns: true}, "ambari": {cache: "/tmp/krb5cc_%{uid}"},
		"bigtop": {}, "unusual": {unread: true}, "missing:testdata/bigtop": {unread: true},
	} {
		c, err := ReadConfig("testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		d := c.LibDefaults
		got := append([]string{d.DefaultRealm, c.ResolveRealm("zk1.corp.test")}, c.Realms[0].KDC...)
		if !slices.Equal(got, []string{"CORP.TEST", "CORP.TEST", "kdc.corp.test:88"}) {
			t.Errorf("%s: got %q; want CORP.TEST twice, and its KDC", name, got)
		}
		if c.Cache != want.cache || d.DNSLookupKDC != want.dns || (c.Unread != nil) != want.unread {
			t.Errorf("%s: got %q, %v and %v; want %+v", name, c.Cache, d.DNSLookupKDC, c.Unread, want)
		}
		if d.TicketLifetime != 24*time.Hour || d.Clockskew != 5*time.Minute {
			t.Errorf("%s: got %v and %v; want the default durations", name, d.TicketLifetime, d.Clockskew)
		}
	}
}
