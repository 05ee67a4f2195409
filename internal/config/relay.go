package config

import (
	"fmt"
	"net"
)

// The values of RelayListen that are no addresses.
const (
	RelayAuto = "auto"
	RelayOff  = "off"
)

// Relays returns where to listen for the writes of other servers, empty for
// nowhere. With auto that is any port at the host that clients connect to. An
// embedded etcd needs none: it is alone, or has its peer port.
func (o *Options) Relays() string {
	switch o.RelayListen {
	case RelayOff:
		return ""
	case RelayAuto:
		all := append(o.Listen[:len(o.Listen):len(o.Listen)], o.TLS.Listen...)
		if o.Embedded() || len(all) == 0 {
			return ""
		}
		host, _, _ := net.SplitHostPort(all[0]) // Check has seen it
		return net.JoinHostPort(host, "0")
	}
	return o.RelayListen
}

func (o *Options) checkRelay() error {
	if o.RelayListen != RelayAuto && o.RelayListen != RelayOff {
		if err := checkAddress("--relay-listen", o.RelayListen); err != nil {
			return fmt.Errorf("%w, nor auto, nor off", err)
		}
	}
	if o.RelayAdvertise == "" {
		return nil
	}
	if host, port, err := net.SplitHostPort(o.RelayAdvertise); err != nil || host == "" || port == "" || port == "0" {
		return fmt.Errorf("--relay-advertise %q is not a host:port that the other servers can reach, "+
			"such as 10.0.0.1:2182", o.RelayAdvertise)
	}
	return nil
}
