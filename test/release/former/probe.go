package former

import (
	"errors"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// Probe is a client that measures how long a quorum accepts no writes. It reconnects at once when
// it loses its connection.
type Probe struct {
	*Client
	servers []string
	zxid    int64
	next    int // the server to try next
}

const probeTimeout = 10 * time.Minute

// NewProbe connects to the first of servers. The probe never uses a server that is not in the list.
func NewProbe(servers ...string) (*Probe, error) {
	c, err := Connect(servers[0], Session{Timeout: 40_000}, 0)
	if err != nil {
		return nil, err
	}
	open := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}
	if _, err := c.Do(wire.Op{Code: wire.GetData, Path: "/probe"}); err != nil {
		if _, createErr := c.Do(wire.Op{Code: wire.Create, Path: "/probe", ACL: open}); createErr != nil {
			c.Close()
			return nil, errors.Join(err, createErr)
		}
	}
	return &Probe{Client: c, servers: servers}, nil
}

// Gap calls do, and returns the longest time between two writes while do ran.
func (p *Probe) Gap(do func() error) (longest time.Duration, err error) {
	done := make(chan error, 1)
	go func() { done <- do() }()
	last := time.Now()
	for over := false; ; {
		if err := p.write(); err != nil {
			return 0, err
		}
		now := time.Now()
		longest, last = max(longest, now.Sub(last)), now
		if over {
			return longest, err
		}
		select {
		case err = <-done:
			over = true
		default:
		}
	}
}

// write makes one write, on any server that answers.
func (p *Probe) write() error {
	for end := time.Now().Add(probeTimeout); ; {
		if p.Client != nil {
			reply, err := p.Do(wire.Op{Code: wire.SetData, Path: "/probe", Version: -1})
			if err == nil {
				p.zxid = reply.Stat.Mzxid
				return nil
			}
			p.Close()
		}
		s := p.Session
		c, err := Connect(p.servers[p.next%len(p.servers)], s, p.zxid)
		if p.next++; err == nil {
			p.Client = c
			continue
		}
		if time.Now().After(end) || strings.Contains(err.Error(), "expired") {
			return err
		}
		time.Sleep(time.Millisecond)
	}
}
