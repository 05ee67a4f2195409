package robust

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/link"
)

// names is the DNS by which the servers find etcd and each other. It needs Linux and root.
type names struct {
	server *lab.NameServer
	enter  []string // makes a command use the server
	err    error    // why the servers use addresses instead
}

func startNames(dir string) names {
	loopback := lab.Machine{IP: fmt.Sprintf("127.53.%d.%d", rand.N(256), rand.N(256))} // other rounds may be running
	server, err := loopback.ServeNames()
	if err != nil {
		return names{err: err}
	}
	enter, err := lab.Resolver(filepath.Join(dir, "resolv.conf"), server)
	if err != nil {
		return names{err: errors.Join(err, server.Close())}
	}
	return names{server: server, enter: enter}
}

// of returns the host:port by which a server knows a link.
func (n names) of(l *link.Link) string {
	if n.err != nil {
		return l.Addr()
	}
	ip, port, _ := strings.Cut(l.Addr(), ":")
	return lab.Name(ip) + ":" + port
}

// delayNames delays the answers of DNS, and resets the servers' connections, so that they have to dial again.
func (s *strike) delayNames(ctx context.Context, delay time.Duration) error {
	if s.names.err != nil {
		return fmt.Errorf("a name server: %w: %w", errors.ErrUnsupported, s.names.err)
	}
	dns := s.names.server
	before := dns.Queries()
	dns.Delay(delay)
	defer dns.Delay(0)
	for _, x := range s.servers {
		for _, l := range append(x.back[:], x.side) {
			l.Set(link.Rule{Reset: true})
			l.Heal()
		}
	}
	_ = pause.For(ctx, s.hold+longest)
	s.bit += dns.Queries() - before
	return nil
}
