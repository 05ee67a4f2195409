package probe

import (
	"context"
	"errors"
	"io"
	"math"
	"net/netip"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

var errElsewhere = errors.New("the master does not connect from the address of its name")

func hasWebUI(m *hbasemodel.Master) bool {
	return m != nil && !m.Go && m.Server.Host != "" && m.InfoPort > 0 && m.InfoPort <= math.MaxUint16
}

// fetch asks a master that has a web UI for the reports of the wanted servers.
func (o *AbortOptions) fetch(
	ctx context.Context, web *hbaseclient.WebClient, m *hbasemodel.Master, wanted map[string]bool,
) (found reports, err error) {
	ctx, cancel := context.WithTimeout(ctx, hbaseclient.WebTimeout)
	defer cancel()
	resolved, err := o.Resolve(ctx, "ip", m.Server.Host)
	if err != nil {
		return found, err
	}
	guess, allowed := dialer.AllowedAddresses(resolved, o.Origins(ctx)[m.Session], o.Networks)
	if guess.IsValid() {
		allowed = slices.Insert(allowed, 0, guess)
	}
	err = errElsewhere
	for _, ip := range allowed {
		at := hbaseclient.WebPort{Host: m.Server.Host, Address: netip.AddrPortFrom(ip, uint16(m.InfoPort)), Guessed: ip == guess}
		// tailkb=0 leaves out the master's log.
		err = web.Get(ctx, at, "/dump?tailkb=0", maxDumpBytes, func(page io.Reader) (err error) {
			found, err = readDump(page, wanted)
			return err
		})
		if !errors.Is(err, hbaseclient.ErrWebPort) {
			break
		}
	}
	return found, err
}
