package server

import (
	"crypto/tls"
	"io"
	"net"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
)

// A starting server answers words with TLS and without it, as its ports will once it serves.
func TestDoormanKeepsToThePortsTransport(t *testing.T) {
	const away = "This ZooKeeper instance is not currently serving requests\n"
	authority := certstest.NewAuthority(t, "ca")
	own := authority.Issue(t, certstest.Spec{Name: "server", Hosts: []string{"server"}}).TLS()
	for _, c := range []struct {
		name                 string
		plainPort, both, tls bool
		want                 string
	}{
		{"plain port", true, false, false, away},
		{"TLS at the plain port", true, false, true, ""},
		{"TLS port", false, false, true, away},
		{"plaintext at the TLS port", false, false, false, ""},
		{"plaintext at a port for both", true, true, false, away},
		{"TLS at a port for both", true, true, true, away},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		d := doorman{tls: &tls.Config{Certificates: []tls.Certificate{own}}}
		d.words, _ = admin.Waiting("test", nil)
		if d.o.TLS.Both = c.both; c.plainPort {
			d.o.Listen = []string{l.Addr().String()}
		}
		stop := d.attend([]net.Listener{l})
		client, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if c.tls {
			client = tls.Client(client, &tls.Config{RootCAs: authority.Pool(), ServerName: "server"})
		}
		_, _ = io.WriteString(client, "srvr\n") // the read fails, too
		if got, err := io.ReadAll(client); string(got) != c.want || c.want != "" && err != nil {
			t.Errorf("%s: srvr = %q, %v; want %q", c.name, got, err, c.want)
		}
		client.Close()
		stop()
		l.Close()
	}
}
