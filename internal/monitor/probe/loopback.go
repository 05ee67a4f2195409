package probe

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"
)

// ownAddresses returns the addresses at which other machines can reach this one.
func ownAddresses() (all []netip.Addr) {
	own, _ := net.InterfaceAddrs() // without them, there is nothing to try
	for _, a := range own {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().IsGlobalUnicast() {
			all = append(all, p.Addr())
		}
	}
	return all
}

// refusesAt returns hbasemodel.MasterProbe.RefusesAt. A master listens at the address of its name, which many
// installations put on the line for 127.0.1.1 in /etc/hosts.
func (i *interview) refusesAt(ctx context.Context) (all []string) {
	reached, _ := netip.ParseAddrPort(i.routeTo(i.name.Address()).address)
	if !reached.Addr().IsLoopback() || i.name.Host == "localhost" || i.name.Host == reached.Addr().String() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, i.deadline/10)
	defer cancel()
	for _, ip := range i.own() {
		c, err := i.o.RPC.Dial(ctx, "tcp", netip.AddrPortFrom(ip, i.name.Port).String())
		if err == nil {
			_ = c.Close() // nothing was sent
		}
		if !errors.Is(err, syscall.ECONNREFUSED) {
			return nil
		}
		all = append(all, ip.String())
	}
	return all
}
