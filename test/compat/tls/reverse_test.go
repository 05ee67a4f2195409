package tls

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// attacked is what the DNS calls every address, which is whatever those want who own
// the address.
const attacked = "trusted.example"

// reverseDNS answers every question for the name of an address, until the test ends,
// and counts all questions.
func reverseDNS(t *testing.T) (asked *atomic.Int64) {
	t.Helper()
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	asked = new(atomic.Int64)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for b := make([]byte, 512); ; {
			n, from, err := socket.ReadFrom(b)
			if err != nil {
				return
			}
			asked.Add(1)
			const header, kind, ptr = 12, 4, 12
			name := slices.Index(b[header:n], 0) // where the name of the question ends
			if name < 0 || header+name+1+kind > n {
				continue
			}
			question := b[header : header+name+1+kind]
			answer := append(slices.Clone(b[:2]), 0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0)
			if binary.BigEndian.Uint16(question[name+1:]) != ptr {
				answer[3], answer[7] = 0x83, 0 // there is no such name
				_, _ = socket.WriteTo(append(answer, question...), from)
				continue
			}
			answer = append(append(answer, question...), 0xc0, header, 0, ptr, 0, 1, 0, 0, 0, 60, 0, byte(len(attacked)+2))
			for label := range strings.SplitSeq(attacked, ".") {
				answer = append(append(answer, byte(len(label))), label...)
			}
			_, _ = socket.WriteTo(append(answer, 0), from)
		}
	}()
	before := net.DefaultResolver
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", socket.LocalAddr().String())
	}}
	t.Cleanup(func() {
		net.DefaultResolver = before
		socket.Close()
		<-done
	})
	return asked
}

// greet shows leaf to all who come to address while meet runs, and returns how many
// came and how many of them took it.
func greet(t *testing.T, address string, leaf *certstest.Leaf, meet func(address string)) (came, took int64) {
	t.Helper()
	listener, err := net.Listen("tcp", address+":0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	var coming, taken atomic.Int64
	all.Go(func() {
		for {
			nc, err := listener.Accept()
			if err != nil {
				return
			}
			coming.Add(1)
			all.Go(func() {
				defer nc.Close()
				if tls.Server(nc, &tls.Config{Certificates: []tls.Certificate{leaf.TLS()}, NextProtos: []string{"h2"}}).Handshake() == nil {
					taken.Add(1)
				}
			})
		}
	})
	meet(listener.Addr().String())
	listener.Close()
	all.Wait()
	return coming.Load(), taken.Load()
}

// TestReverseDNSIsNotAsked, CVE-2026-24281: a certificate that does not name the
// address is taken where the DNS calls the address by a name that it has. Here it is
// refused, towards etcd, towards other servers and of clients, and the DNS is not asked.
func TestReverseDNSIsNotAsked(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	const address = "127.0.0.77" // /etc/hosts has no name for it
	if l, err := net.Listen("tcp", address+":0"); err != nil {
		suite.Lacks(t, err)
	} else {
		l.Close()
	}
	asked := reverseDNS(t)
	if names, err := net.DefaultResolver.LookupAddr(t.Context(), address); err != nil || !slices.Contains(names, attacked+".") || asked.Swap(0) == 0 {
		t.Fatalf("the DNS of this test does not answer: %v, %v", names, err)
	}
	dir, ca := t.TempDir(), certstest.NewAuthority(t, "ca")
	forged := ca.Issue(t, certstest.Spec{Name: address, IPs: []net.IP{net.IPv4(10, 0, 0, 1)}, Hosts: []string{attacked}})
	honest := ca.Issue(t, certstest.Spec{Name: "honest", IPs: []net.IP{net.ParseIP(address)}, Hosts: []string{"other.example"}})
	caPEM := ca.Write(t, dir, "ca.pem")
	for name, dial := range map[string]func(address string) error{
		"a server": func(address string) error {
			config, err := certs.Client{CA: caPEM}.Config()
			if err != nil {
				return err
			}
			nc, err := tls.Dial("tcp", address, config)
			if err == nil {
				nc.Close()
			}
			return err
		},
		"etcd": func(address string) error {
			_, err := backend.External(t.Context(), backend.ExternalConfig{
				Endpoints: []string{"https://" + address}, TLS: backend.TLS{CA: caPEM}, DialTimeout: 300 * time.Millisecond, Log: zerolog.Nop(),
			})
			return err
		},
	} {
		var err error
		meet := func(address string) { err = dial(address) }
		if came, took := greet(t, address, honest, meet); took == 0 {
			t.Errorf("towards %s the honest certificate is refused, %d times: %v", name, came, err)
		}
		if came, took := greet(t, address, forged, meet); came == 0 || took > 0 || err == nil || !strings.Contains(err.Error(), "10.0.0.1") {
			t.Errorf("towards %s the forged certificate is taken %d times of %d: %v", name, took, came, err)
		}
	}

	server := ca.Issue(t, certstest.Spec{Name: "server"})
	files, err := certs.Open(certs.Options{
		Identity: certs.Store{Path: server.Write(t, dir, "server.pem")}, Trust: certs.Store{Path: caPEM}, ClientAddress: true, Log: zerolog.Nop(),
	})
	if err != nil {
		t.Fatal(err)
	}
	clients, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer clients.Close()
	for _, leaf := range []*certstest.Leaf{honest, forged} {
		own := leaf.TLS()
		nc, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}}).Dial("tcp", clients.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		go func() { // what it sees is the server's to say
			_ = tls.Client(nc, &tls.Config{RootCAs: ca.Pool(), ServerName: "127.0.0.1", Certificates: []tls.Certificate{own}}).Handshake()
		}()
		got, err := clients.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer got.Close()
		err = tls.Server(got, files.Config()).Handshake()
		var other x509.HostnameError
		if leaf == honest && err != nil || leaf == forged && !errors.As(err, &other) {
			t.Errorf("a client with the certificate of %s: %v", leaf.Cert.Subject, err)
		}
	}
	if n := asked.Load(); n != 0 {
		t.Errorf("the DNS was asked %d times", n)
	}
}
