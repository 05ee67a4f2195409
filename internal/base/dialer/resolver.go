package dialer

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"os"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// process is the memory of net.DefaultResolver.
var process = newMemory(&servers{list: configured, dial: new(net.Dialer).DialContext})

// InstallResolver makes net.DefaultResolver ask the next name server if one is silent, and remember the answers for the hosts
// in KeepResolved. If a look-up of the machine's own name fails, it calls warn, once. Only a main function may call
// Install, before any look-up.
func InstallResolver(warn func(string)) {
	hostname, _ := os.Hostname() // no question has an empty name
	process.unresolved = watchOwnName(hostname, net.InterfaceAddrs, warn)
	net.DefaultResolver.Dial = process.dial
}

// KeepResolved makes this process keep the last good addresses of a host, or host:port, and use them while DNS is down or
// slow. It has no effect without InstallResolver.
func KeepResolved(address string) { process.remember(address) }

// dial is a net.Resolver's Dial. The resolver takes the connection for a stream, so it puts a length before each
// message.
func (m *memory) dial(ctx context.Context, network, server string) (net.Conn, error) {
	if network != "udp" { // an answer was truncated, or the system is set up for TCP
		return m.servers.dial(ctx, network, server)
	}
	theirs, ours := net.Pipe()
	go m.serve(ctx, ours, server)
	return theirs, nil
}

// serve answers the one question that the resolver sends on c.
func (m *memory) serve(ctx context.Context, c net.Conn, server string) {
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

// found reports whether m says that the name exists.
func (m *message) found() bool { return m != nil && m.RCode == dnsmessage.RCodeSuccess }

// conclusive reports whether m is about the name, rather than about the name server's own trouble.
func (m *message) conclusive() bool {
	return m.found() || m != nil && m.RCode == dnsmessage.RCodeNameError
}
