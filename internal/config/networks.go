package config

import (
	"fmt"
	"net/netip"
)

// Networks parses --crash-detection-networks.
func (o *Options) Networks() (networks []netip.Prefix, err error) {
	for _, text := range o.CrashNetworks {
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return nil, fmt.Errorf("--crash-detection-networks %q is not a network, such as 10.2.0.0/16", text)
		}
		networks = append(networks, network)
	}
	return networks, nil
}
