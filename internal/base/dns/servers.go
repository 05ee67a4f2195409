package dns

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

	"github.com/hquorum/hquorum/internal/base/patience"
)

const (
	// headStart is how long a name server may be silent before the next one is asked, too.
	headStart = 500 * time.Millisecond
	// maxServers is how many name servers the system's resolver uses.
	maxServers = 3
	// maxPacketBytes exceeds the size that Go's resolver asks for.
	maxPacketBytes = 4 << 10
)

// servers asks the name servers.
type servers struct {
	list func() []string // their addresses, in order
	dial func(ctx context.Context, network, address string) (net.Conn, error)

	silent sync.Map // has the servers that have not answered since they used up a head start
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

// ask sends query to first, and then to each other server for as long as none has given a conclusive answer. It keeps
// listening to all that it has asked. A denial waits for the earlier servers, which may know names that a fallback
// does not. ask returns nil if there is no answer when ctx ends.
func (s *servers) ask(ctx context.Context, first string, query *message) (answer *message) {
	order := append([]string{first}, slices.DeleteFunc(s.list(), func(name string) bool { return name == first })...)
	answers, ended := make([]*message, len(order)), make([]bool, len(order))
	arrivals := make(chan int, len(order))
	for asked, heard := 0, 0; heard < len(order) && !answer.conclusive(); {
		var late <-chan time.Time
		if i := asked; i < len(order) {
			asked++
			go func() {
				answers[i] = s.exchange(order[i], query)
				arrivals <- i
			}()
			late = time.After(s.headStart(order[i]))
		}
		select {
		case i := <-arrivals:
			if answers[i].positive() {
				return answers[i]
			}
			for ended[i] = true; heard < len(order) && ended[heard] && !answer.conclusive(); heard++ {
				answer = cmp.Or(answers[heard], answer)
			}
		case <-late:
			s.silent.Store(order[asked-1], nil)
		case <-ctx.Done():
			return answer
		}
	}
	return answer
}

// headStart returns how long to wait for a server alone. One that was silent gets just enough to show that it is back.
func (s *servers) headStart(server string) time.Duration {
	if _, silent := s.silent.Load(server); silent {
		return headStart / 10
	}
	return headStart
}

// exchange returns one server's answer, or nil. It outlives the look-up, because a late answer shows that the server
// is back.
func (s *servers) exchange(server string, query *message) *message {
	ctx, cancel := context.WithTimeout(context.Background(), patience.Silence)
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
