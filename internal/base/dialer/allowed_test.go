package dialer

import (
	"fmt"
	"net/netip"
	"testing"
)

func TestOnlyTheClientAndListedNetworksAreAllowed(t *testing.T) {
	networks := []netip.Prefix{netip.MustParsePrefix("198.51.100.0/24")}
	for _, c := range []struct{ name, client, want string }{
		{"192.0.2.1", "192.0.2.1", "invalid IP [192.0.2.1]"},
		{"::ffff:192.0.2.1", "192.0.2.1", "invalid IP [192.0.2.1]"},
		{"127.0.0.2", "127.0.0.1", "invalid IP [127.0.0.2]"},
		{"192.0.2.9", "192.0.2.1", "192.0.2.1 []"},
		{"127.0.0.1", "192.0.2.1", "192.0.2.1 []"},
		{"198.51.100.7", "192.0.2.1", "192.0.2.1 [198.51.100.7]"},
		{"192.0.2.9", "127.0.0.1", "invalid IP []"},
		{"127.0.0.1", "", "invalid IP []"},
		{"198.51.100.7", "", "invalid IP [198.51.100.7]"},
	} {
		client, _ := netip.ParseAddr(c.client)
		guess, named := AllowedAddresses([]netip.Addr{netip.MustParseAddr(c.name)}, client, networks)
		if got := fmt.Sprint(guess, named); got != c.want {
			t.Errorf("%s from %q: got %s, want %s", c.name, c.client, got, c.want)
		}
	}
}
