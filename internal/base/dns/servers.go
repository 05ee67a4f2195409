package dns

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/patience"
)

const (
	// headStart is how long a name server may be silent before the next one is asked, too.
	headStart = 500 * time.Millisecond
	// denialWait is how long a name server may be silent before a later one's denial counts.
	denialWait = 2 * time.Second
	// maxServers is how many name servers the system's resolver uses.
	maxServers = 3
	// maxPacketBytes exceeds the size that Go's resolver asks for.
	maxPacketBytes = 4 << 10
)

// servers asks the name servers.
type servers struct {
	list func() []string // their addresses, in order
	dial func(ctx context.Context, network, address string) (net.Conn, error)

	silences silences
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
// does not, unless they have been silent for denialWait. ask returns nil if there is no answer when ctx ends.
func (s *servers) ask(ctx context.Context, first string, query *message) (answer *message) {
	order := append([]string{first}, slices.DeleteFunc(s.list(), func(name string) bool { return name == first })...)
	answers, ended := make([]*message, len(order)), make([]bool, len(order))
	type arrival struct {
		from   int
		answer *message
	}
	arrivals := make(chan arrival, len(order))
	for asked, heard := 0, 0; heard < len(order) && !answer.conclusive(); {
		var late, overdue <-chan time.Time
		if i := asked; i < len(order) {
			asked++
			late = time.After(s.headStart(order[i]))
			s.silences.asked(order[i])
			go func() { arrivals <- arrival{i, s.exchange(order[i], query)} }()
		}
		if slices.ContainsFunc(answers, (*message).conclusive) {
			overdue = time.After(denialWait - s.silences.length(order[heard]))
		}
		select {
		case a := <-arrivals:
			if a.answer.positive() {
				return a.answer
			}
			answers[a.from], ended[a.from] = a.answer, true
		case <-overdue:
			ended[heard] = s.silences.length(order[heard]) >= denialWait // it may have answered another question
		case <-late:
		case <-ctx.Done():
			return answer
		}
		for ; heard < len(order) && ended[heard] && !answer.conclusive(); heard++ {
			answer = cmp.Or(answers[heard], answer)
		}
	}
	return answer
}

// headStart returns how long to wait for a server alone. One that was silent gets just enough to show that it is back.
func (s *servers) headStart(server string) time.Duration {
	if s.silences.length(server) >= headStart {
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
			s.silences.answered(server)
			return m
		}
	}
}
