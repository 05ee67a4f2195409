package transport

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"testing"
)

func TestPortRoutesConnectionsByTheirFirstBytes(t *testing.T) {
	p, err := listen("127.0.0.1:0", "relay/")
	if err != nil {
		t.Fatal(err)
	}
	hello := func(protocol string) func(net.Conn) {
		return func(c net.Conn) {
			config := &tls.Config{ServerName: "relay", NextProtos: []string{protocol}}
			_ = tls.Client(c, config).HandshakeContext(t.Context())
		}
	}
	for name, c := range map[string]struct {
		send func(net.Conn)
		to   *Listener
		want string
	}{
		"HTTP":             {func(c net.Conn) { _, _ = io.WriteString(c, "GET / HTTP/1.1\r\n") }, p.Plain, "GET"},
		"TLS":              {hello("h2"), p.TLS, "\x16\x03\x01"},
		"forwarded writes": {hello("relay/7"), p.Relay, "\x16\x03\x01"},
	} {
		client, err := net.Dial("tcp", p.Plain.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		go c.send(client)
		server, err := c.to.Accept()
		if err != nil {
			t.Fatal(err)
		}
		got := make([]byte, len(c.want))
		if _, err := io.ReadFull(server, got); err != nil || string(got) != c.want {
			t.Errorf("%s begins with %q, %v; want %q", name, got, err, c.want)
		}
		_, _ = client.Close(), server.Close()
	}
	silent, err := net.Dial("tcp", p.Plain.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	if err := p.Close(); err != nil {
		t.Error(err)
	}
	if _, err := silent.Read(make([]byte, 1)); err == nil {
		t.Error("a silent connection is open after Close, want it closed")
	}
	if _, err := p.Relay.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept after Close = %v, want net.ErrClosed", err)
	}
}
