package config

import (
	"testing"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/member/peers"
)

func TestRelays(t *testing.T) {
	for _, c := range []struct {
		name string
		o    Options
		want string
	}{
		{"alone", Options{RelayListen: RelayAuto, Listen: []string{":2181"}}, ""},
		{"members use their peer port",
			Options{RelayListen: RelayAuto, Listen: []string{":2181"}, Member: peers.Options{List: []string{"a"}}}, ""},
		{"the first address", Options{RelayListen: RelayAuto, Listen: []string{"10.0.0.1:2181", ":2182"}, External: backend.ExternalConfig{Endpoints: []string{"e:2379"}}}, "10.0.0.1:0"},
		{"an etcd", Options{RelayListen: RelayAuto, Listen: []string{":2181"}, External: backend.ExternalConfig{Endpoints: []string{"e:2379"}}}, ":0"},
		{"off", Options{RelayListen: RelayOff, Listen: []string{":2181"}, External: backend.ExternalConfig{Endpoints: []string{"e:2379"}}}, ""},
		{"said", Options{RelayListen: "10.0.0.2:7000", Listen: []string{":2181"}}, "10.0.0.2:7000"},
	} {
		if got := c.o.Relays(); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
	for _, bad := range []Options{{RelayListen: "7000"}, {RelayListen: RelayAuto, RelayAdvertise: ":7000"}, {RelayListen: RelayAuto, RelayAdvertise: "h:0"}} {
		if bad.checkRelay() == nil {
			t.Errorf("%+v is taken", bad)
		}
	}
}
