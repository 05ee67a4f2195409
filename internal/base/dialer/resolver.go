package dialer

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// This file sits between Go's resolver and the name servers. It asks the next name server when one is silent, and keeps
// the last good answers for the hosts of the quorum, so that they stay reachable while DNS is down.

// processCache is the cache of net.DefaultResolver.
var processCache = newAnswerCache(&nameServers{list: systemNameServers, dial: new(net.Dialer).DialContext})

// InstallResolver makes net.DefaultResolver ask the next name server if one is silent, and remember the answers for the
// hosts in KeepResolved. If a look-up of the machine's own name fails, it calls warn, once. Only a main function may
// call InstallResolver, before any look-up.
func InstallResolver(warn func(string)) {
	hostname, _ := os.Hostname() // no question has an empty name
	processCache.unresolved = watchOwnName(hostname, net.InterfaceAddrs, warn)
	net.DefaultResolver.Dial = processCache.dial
}

// KeepResolved makes this process keep the last good addresses of a host, or host:port, and use them while DNS is down
// or slow. It has no effect without InstallResolver.
func KeepResolved(address string) { processCache.remember(address) }

// dial is a net.Resolver's Dial. The resolver takes the connection for a stream, so it puts a length before each
// message.
func (m *answerCache) dial(ctx context.Context, network, server string) (net.Conn, error) {
	if network != "udp" { // an answer was truncated, or the system is set up for TCP
		return m.servers.dial(ctx, network, server)
	}
	theirs, ours := net.Pipe()
	go m.serve(ctx, ours, server)
	return theirs, nil
}

// serve answers the one question that the resolver sends on c.
func (m *answerCache) serve(ctx context.Context, c net.Conn, server string) {
	defer c.Close()
	var length uint16
	if err := binary.Read(c, binary.BigEndian, &length); err != nil {
		return
	}
	packet := make([]byte, length)
	if _, err := io.ReadFull(c, packet); err != nil {
		return
	}
	query := parse(packet)
	if query == nil {
		return
	}
	answer := m.answer(ctx, server, query)
	if m.unresolved != nil && !answer.found() && query.question.kind == dnsmessage.TypeA {
		m.unresolved(query.question.name)
	}
	if answer != nil {
		frame := binary.BigEndian.AppendUint16(nil, uint16(len(answer.packet)))
		frame = binary.BigEndian.AppendUint16(frame, query.ID) // a remembered answer has another ID
		_, _ = c.Write(append(frame, answer.packet[2:]...))    // the resolver may have given up
	}
}

// message is a query or an answer.
type message struct {
	dnsmessage.Header
	question question
	packet   []byte
}

type question struct {
	name string // in lower case, with a final dot
	kind dnsmessage.Type
}

// parse returns nil for a malformed packet.
func parse(packet []byte) *message {
	var p dnsmessage.Parser
	header, err := p.Start(packet)
	if err != nil {
		return nil
	}
	q, err := p.Question()
	if err != nil {
		return nil
	}
	return &message{header, question{strings.ToLower(q.Name.String()), q.Type}, packet}
}

// found reports whether m confirms that the name exists.
func (m *message) found() bool { return m != nil && m.RCode == dnsmessage.RCodeSuccess }

// conclusive reports whether m is about the name, rather than about a failure of the name server.
func (m *message) conclusive() bool {
	return m.found() || m != nil && m.RCode == dnsmessage.RCodeNameError
}

const (
	// refreshWait is how long a look-up waits for a refresh, from the start of that refresh, before it uses the cached
	// answer.
	refreshWait = 20 * time.Millisecond
	// refreshInterval is the least time between two refreshes of an answer.
	refreshInterval = 500 * time.Millisecond
	// maxRemembered limits the hosts and the answers. A quorum needs a few dozen.
	maxRemembered = 1024
)

// answerCache holds the last good answers about some hosts. Look-ups refresh them.
type answerCache struct {
	servers *nameServers
	// unresolved, if set, is called with each name for which no IPv4 address was found.
	unresolved func(name string)

	mu      sync.Mutex
	hosts   map[string]bool // in lower case, with a final dot
	entries map[question]*entry
}

type entry struct {
	answer           *message      // nil before the first one
	refreshStartedAt time.Time     // when the last refresh began
	refreshed        chan struct{} // closed when that refresh has ended
}

func newAnswerCache(s *nameServers) *answerCache {
	return &answerCache{servers: s, hosts: map[string]bool{}, entries: map[question]*entry{}}
}

func (m *answerCache) remember(address string) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.hosts) < maxRemembered {
		m.hosts[strings.ToLower(strings.TrimSuffix(host, "."))+"."] = true
	}
}

// shouldCache reports whether the answer to q is worth remembering: if it is about one of the hosts, with any suffix of
// the search list, or a reverse look-up, which etcd makes to check a member's own certificate. m.mu is held.
func (m *answerCache) shouldCache(q question) bool {
	for host := range m.hosts {
		if strings.HasPrefix(q.name, host) || q.kind == dnsmessage.TypePTR {
			return len(m.entries) < maxRemembered
		}
	}
	return false
}

// answer returns the answer to query, or nil.
func (m *answerCache) answer(ctx context.Context, server string, query *message) *message {
	e, remembered := m.refresh(server, query)
	if !remembered {
		return m.servers.ask(server, query)
	}
	var late <-chan time.Time
	if e.answer.conclusive() {
		late = time.After(refreshWait - time.Since(e.refreshStartedAt))
	}
	select {
	case <-e.refreshed:
	case <-late:
	case <-ctx.Done():
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.entries[query.question].answer
}

// refresh asks the name servers in the background if the answer is one to remember, and returns its entry. A refresh
// outlives its look-up, so that a late answer serves the next one.
func (m *answerCache) refresh(server string, query *message) (_ entry, remembered bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.entries[query.question]
	switch {
	case e == nil && !m.shouldCache(query.question):
		return entry{}, false
	case e == nil:
		e = &entry{}
		m.entries[query.question] = e
	case time.Since(e.refreshStartedAt) < refreshInterval:
		return *e, true
	}
	refreshed := make(chan struct{})
	e.refreshStartedAt, e.refreshed = time.Now(), refreshed
	go func() {
		defer close(refreshed)
		answer := m.servers.ask(server, query)
		m.mu.Lock()
		defer m.mu.Unlock()
		// A name server that has lost its zone denies that the name exists.
		if answer.found() || !e.answer.conclusive() {
			e.answer = answer
		}
	}()
	return *e, true
}

const (
	// serverTimeout is how long a name server may be silent before the next one is asked.
	serverTimeout = 2 * time.Second
	// silentServerTimeout replaces serverTimeout for a name server that was silent before. A search list needs several
	// answers in a row.
	silentServerTimeout = 50 * time.Millisecond
	// maxServers is how many name servers the system's resolver uses.
	maxServers = 3
	// maxPacketBytes exceeds the size that Go's resolver asks for.
	maxPacketBytes = 4 << 10
)

// nameServers queries the name servers.
type nameServers struct {
	list func() []string // their addresses, in order
	dial func(ctx context.Context, network, address string) (net.Conn, error)

	silent sync.Map // the addresses of those that have timed out, and not answered since
}

// systemNameServers returns the system's name servers.
func systemNameServers() (all []string) {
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

// ask sends query to first, and then to the other servers in turn, until one gives a conclusive answer. An answer still
// counts after its server has timed out. ask returns nil if there is none.
func (s *nameServers) ask(first string, query *message) (answer *message) {
	order := append([]string{first}, slices.DeleteFunc(s.list(), func(name string) bool { return name == first })...)
	answers, late := make(chan *message, len(order)), 0
	for _, server := range order {
		limit := serverTimeout
		if _, silent := s.silent.Load(server); silent {
			limit = silentServerTimeout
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
func (s *nameServers) exchange(server string, query *message) *message {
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

// watchOwnName returns a function that takes the names that do not resolve, and warns once if one is the machine's.
// Other programs may know that name from the C library's module myhostname, which a static binary lacks.
func watchOwnName(hostname string, addresses func() ([]net.Addr, error), warn func(string)) func(name string) {
	advise := sync.OnceFunc(func() {
		ip := net.IPv4(127, 0, 0, 1)
		all, _ := addresses() // an error is like having none
		for _, a := range all {
			if own, ok := a.(*net.IPNet); ok && own.IP.IsGlobalUnicast() && own.IP.To4() != nil {
				ip = own.IP
				break
			}
		}
		warn(fmt.Sprintf("this machine's own name does not resolve: add a line such as `%s %s` to /etc/hosts",
			ip, hostname))
	})
	return func(name string) {
		if strings.EqualFold(name, hostname+".") {
			advise()
		}
	}
}
