package dialer

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

const (
	// turn is how long a name server may be silent before the next one is asked.
	turn = 2 * time.Second
	// shortTurn is the turn of a name server that was silent before. A search list needs several answers in a row.
	shortTurn = 50 * time.Millisecond
	// maxServers is how many name servers the system's resolver uses.
	maxServers = 3
	// maxPacketBytes exceeds the size that Go's resolver asks for.
	maxPacketBytes = 4 << 10
)

// servers asks the name servers.
type servers struct {
	list func() []string // their addresses, in order
	dial func(ctx context.Context, network, address string) (net.Conn, error)

	silent sync.Map // the addresses of those that have missed a turn, and not answered since
}

// configured returns the system's name servers.
func configured() (all []string) {
	text, _ := os.ReadFile("/etc/resolv.conf") // without it, only the resolver's own choice is asked
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == "nameserver" && len(all) < maxServers {
			if _, err := netip.ParseAddr(f[1]); err == nil {
				all = append(all, net.JoinHostPort(f[1], "53"))
			}
		}
	}
	return all
}

// ask sends query to first, and then to the other servers in turn, until one gives a conclusive answer. An answer
// still counts after its turn. ask returns nil if there is none.
func (s *servers) ask(first string, query *message) (answer *message) {
	order := append([]string{first}, slices.DeleteFunc(s.list(), func(name string) bool { return name == first })...)
	answers, late := make(chan *message, len(order)), 0
	for _, server := range order {
		limit := turn
		if _, silent := s.silent.Load(server); silent {
			limit = shortTurn
		}
		go func() { answers <- s.exchange(server, query) }()
		select {
		case got := <-answers:
			if answer = cmp.Or(got, answer); answer.conclusive() {
				return answer
			}
		case <-time.After(limit):
			s.silent.Store(server, true)
			late++
		}
	}
	for ; late > 0 && !answer.conclusive(); late-- {
		answer = cmp.Or(<-answers, answer)
	}
	return answer
}

// exchange returns one server's answer, or nil. It outlives the look-up, because a late answer shows that the server
// is back.
func (s *servers) exchange(server string, query *message) *message {
	ctx, cancel := context.WithTimeout(context.Background(), timeouts.Silence)
	defer cancel()
	c, err := s.dial(ctx, "udp", server)
	if err != nil {
		return nil
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	if _, err := c.Write(query.packet); err != nil {
		return nil
	}
	for packet := make([]byte, maxPacketBytes); ; {
		n, err := c.Read(packet)
		if err != nil {
			return nil
		}
		// Anybody can send a packet, so one that does not match the query is ignored.
		if m := parse(packet[:n]); m != nil && m.Response && m.ID == query.ID && m.question == query.question {
			s.silent.Delete(server)
			return m
		}
	}
}
