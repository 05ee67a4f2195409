package hbaserpc

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/krb5"
	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
	"github.com/hquorum/hquorum/kerberos"
	"github.com/hquorum/hquorum/sasl"
)

const atHost = "127.0.0.1"

// known gives the options of a client that has a ticket for hbase/127.0.0.1.
func known(t testing.TB, as Authentication) (*kerberostest.Realm, Options) {
	t.Helper()
	r := kerberostest.New(t, "hbase/"+atHost, "ops")
	return r, Options{
		User: "me", Authentication: as,
		Credentials: func() (*kerberos.Client, error) {
			return kerberos.Open(kerberos.Options{Cache: r.Cache, Config: r.Config})
		},
	}
}

// secure is what a secure HBase does with a connection before the header comes; ok is
// false if it is over then.
type secure func(t *testing.T, n net.Conn) (ok bool)

// serveSecurely puts secure in front of an echo, and gives its address.
func serveSecurely(t *testing.T, before secure) string {
	t.Helper()
	behind := serve(t, echo(NewServer(ServerOptions{})))
	l, err := net.Listen("tcp", atHost+":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			n, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer n.Close()
				if !before(t, n) {
					return
				}
				to, err := net.Dial("tcp", behind)
				if err != nil {
					return
				}
				defer to.Close()
				if _, err := io.WriteString(to, preamble); err != nil {
					return
				}
				go func() {
					_, _ = io.Copy(to, n) // until either ends
					to.Close()
				}()
				_, _ = io.Copy(n, to)
			}()
		}
	}()
	return l.Addr().String()
}

// success is the last part of the exchange as HBase writes it.
func success(token []byte) []byte {
	return append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, saslSuccess), uint32(len(token))), token...)
}

func failure(class, message string) []byte {
	b := binary.BigEndian.AppendUint32(nil, saslError)
	for _, text := range []string{class, message} {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(text))), text...)
	}
	return b
}

// takes reads the preamble, and gives the way to authenticate.
func takes(n net.Conn) byte {
	var hello [len(preamble)]byte
	if _, err := io.ReadFull(n, hello[:]); err != nil {
		return 0
	}
	return hello[5]
}

// wants refuses simple authentication, and does the exchange with s.
func wants(s *sasl.Server) secure {
	return func(t *testing.T, n net.Conn) bool {
		switch takes(n) {
		case authSimple:
			e := &RemoteError{Class: AccessDenied, Trace: "Authentication is required", DoNotRetry: true}
			header := responseHeader{CallID: noCall, Exception: e.traced(), Block: -1}
			_, _ = n.Write(appendFrame(nil, &header, nil, nil)) // the client may be gone
			_, _ = io.Copy(io.Discard, n)
			return false
		case authKerberos:
		default:
			return false
		}
		for e := s.Begin(); ; {
			token, err := readFrame(n, mostToken)
			if err != nil {
				return false
			}
			p, err := e.Step(token)
			switch {
			case err != nil:
				_, _ = n.Write(failure("javax.security.sasl.SaslException", err.Error()))
				return false
			case p.Done:
				if p.ID != "ops@"+kerberostest.Name {
					t.Error(p.ID)
				}
				return true
			}
			if _, err := n.Write(success(p.Answer)); err != nil {
				return false
			}
		}
	}
}

func hbaseAt(t *testing.T, r *kerberostest.Realm, principal string) *sasl.Server {
	t.Helper()
	s, err := sasl.Open(sasl.Options{Keytab: r.Keytab, Principal: principal, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestKerberos(t *testing.T) {
	for _, as := range []Authentication{Kerberos, IfAsked} {
		r, o := known(t, as)
		addr := serveSecurely(t, wants(hbaseAt(t, r, "hbase/"+atHost)))
		c := client(t, o)
		for range 3 {
			cells, err := ask(c, addr, "a")
			if err != nil || string(cells[0].Qualifier) != "ops@"+kerberostest.Name {
				t.Fatalf("%d: %v %v", as, cells, err)
			}
		}
		c.Forget(addr) // IfAsked must be asked again
		if _, err := ask(c, addr, "a"); err != nil && !errors.Is(err, ErrLost) {
			t.Error(err)
		}
	}
	r, o := known(t, Simple)
	addr := serveSecurely(t, wants(hbaseAt(t, r, "hbase/"+atHost)))
	if _, err := ask(client(t, o), addr, "a"); !HasClass(err, AccessDenied) || Passing(err) {
		t.Errorf("simple: %v", err)
	}
	o.Authentication, o.Principal = Kerberos, "hbase/_HOST@"+kerberostest.Name
	if _, err := ask(client(t, o), addr, "a"); err != nil {
		t.Error(err)
	}
}

// TestCredentialsThatComeLater: who did kinit meanwhile is known at once.
func TestCredentialsThatComeLater(t *testing.T) {
	r, o := known(t, IfAsked)
	addr := serveSecurely(t, wants(hbaseAt(t, r, "hbase/"+atHost)))
	open, missing := o.Credentials, errors.New("no ticket")
	o.Credentials = func() (*kerberos.Client, error) { return nil, missing }
	c := client(t, o)
	if _, err := ask(c, addr, "a"); !HasClass(err, AccessDenied) || !errors.Is(err, missing) || !errors.Is(err, ErrAuthentication) || !errors.Is(err, ErrUnreachable) {
		t.Error(err)
	}
	c.o.Credentials = open
	c.lines[target{addr, ClientService}].until = time.Time{} // two seconds later
	if _, err := ask(c, addr, "a"); err != nil {
		t.Error(err)
	}
}

// TestNotKnown: why there is no connection is said, and by whom.
func TestNotKnown(t *testing.T) {
	r, o := known(t, Kerberos)
	good := wants(hbaseAt(t, r, "hbase/"+atHost))
	says := func(b []byte) secure {
		return func(_ *testing.T, n net.Conn) bool {
			takes(n)
			_, _ = n.Write(b)
			_, _ = io.Copy(io.Discard, n)
			return false
		}
	}
	// layered is a server that wants more than authentication.
	layered := func(t *testing.T, n net.Conn) bool {
		takes(n)
		e := hbaseAt(t, r, "hbase/"+atHost).Begin()
		token, err := readFrame(n, mostToken)
		if err != nil {
			return false
		}
		p, err := e.Step(token)
		if err != nil {
			t.Error(err)
			return false
		}
		_, _ = n.Write(success(p.Answer))
		if _, err := readFrame(n, mostToken); err != nil {
			return false
		}
		_, _ = n.Write(success([]byte("an offer that nobody made")))
		_, _ = io.Copy(io.Discard, n)
		return false
	}
	for name, test := range map[string]struct {
		before secure
		change func(*Options)
		want   string
		class  Class
	}{
		"no such service":   {good, func(o *Options) { o.Principal = "hbass/_HOST" }, "kerberos", ""},
		"no service":        {good, func(o *Options) { o.Principal = "hbase" }, "not of the form hbase/_HOST@REALM", ""},
		"no credentials":    {good, func(o *Options) { o.Credentials = nil }, "no credentials of Kerberos", ""},
		"the server's own":  {says(failure("javax.security.sasl.SaslException", "GSS initiate failed")), nil, "SaslException: GSS initiate failed", "javax.security.sasl.SaslException"},
		"an exception":      {says(appendFrame(nil, &responseHeader{CallID: noCall, Exception: (&RemoteError{Class: FatalConnection, Trace: "no"}).traced(), Block: -1}, nil, nil)), nil, "FatalConnectionException: no", FatalConnection},
		"simple":            {says(append(success(nil)[:4], 0xff, 0xff, 0xff, 0xa8)), nil, "the server wants no Kerberos", ""},
		"nonsense":          {says([]byte("HTTP/1.1 400 Bad Request\r\n\r\n")), nil, "malformed", ""},
		"an ocean":          {says([]byte{0, 0, 0, 0, 0x7f, 0, 0, 0}), nil, "malformed", ""},
		"no proof":          {says(success([]byte("trust me"))), nil, "does not prove that it is hbase/127.0.0.1@TEST.REALM", ""},
		"no offer":          {layered, nil, "wrap token", ""},
		"an impatient user": {says(nil), func(o *Options) { o.ConnectTimeout = 50 * time.Millisecond }, "i/o timeout", ""},
	} {
		with := o
		if test.change != nil {
			test.change(&with)
		}
		_, err := ask(client(t, with), serveSecurely(t, test.before), "a")
		if !errors.Is(err, ErrUnreachable) || !strings.Contains(err.Error(), test.want) || test.class != "" && !HasClass(err, test.class) || Passing(err) {
			t.Errorf("%s: %v", name, err)
		}
		if slow := name == "impatient" || test.want == "malformed" || test.want == "i/o timeout"; errors.Is(err, ErrAuthentication) == slow {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestFallingBack: a server that wants no Kerberos is talked to where that is allowed.
func TestFallingBack(t *testing.T) {
	_, o := known(t, Kerberos)
	o.AllowSimple = true
	addr := serveSecurely(t, func(_ *testing.T, n net.Conn) bool {
		takes(n)
		if _, err := readFrame(n, mostToken); err != nil { // which it does not read
			return false
		}
		_, err := n.Write(append(success(nil)[:4], 0xff, 0xff, 0xff, 0xa8))
		return err == nil
	})
	cells, err := ask(client(t, o), addr, "a")
	if err != nil || string(cells[0].Qualifier) != "me" {
		t.Errorf("%v %v", cells, err)
	}
}

// TestLastToken: a server that does not take the last token says so where an answer is
// awaited.
func TestLastToken(t *testing.T) {
	r, o := known(t, Kerberos)
	good := wants(hbaseAt(t, r, "hbase/"+atHost))
	addr := serveSecurely(t, func(t *testing.T, n net.Conn) bool {
		if good(t, n) {
			_, _ = n.Write(failure(string(AccessDenied), "not you"))
			_, _ = io.Copy(io.Discard, n)
		}
		return false
	})
	if _, err := ask(client(t, o), addr, "a"); !HasClass(err, AccessDenied) || !strings.Contains(err.Error(), "not you") {
		t.Error(err)
	}
}

func FuzzToken(f *testing.F) {
	f.Add(success([]byte("token")))
	f.Add(failure("class", "message"))
	f.Add(success(krb5.Frame(krb5.Reply, nil)))
	f.Fuzz(func(t *testing.T, b []byte) {
		if token, err := readToken(strings.NewReader(string(b))); err == nil && len(token) > len(b) {
			t.Error(token)
		}
	})
}

// TestAbandoned: who gives up does not wait for a server's proof.
func TestAbandoned(t *testing.T) {
	_, o := known(t, Kerberos)
	met := make(chan struct{})
	addr := serveSecurely(t, func(_ *testing.T, n net.Conn) bool {
		takes(n)
		close(met)
		_, _ = io.Copy(io.Discard, n)
		return false
	})
	o.ConnectTimeout = time.Hour
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-met
		cancel()
	}()
	err := client(t, o).get(ctx, addr)
	if !errors.Is(err, ErrUnreachable) {
		t.Error(err)
	}
}

func (c *Client) get(ctx context.Context, addr string) error {
	_, err := c.Call(ctx, addr, ClientService, "Get", &GetRequest{Region: MetaRegion, Get: Get{Row: []byte("a")}}, nil, &GetResponse{})
	return err
}

// A machine that its name does not vouch for does not get a login that it could pass on.
func TestIndirect(t *testing.T) {
	r, o := known(t, Kerberos)
	o.Indirect = func(string) bool { return true }
	accept, accepted := wants(hbaseAt(t, r, "hbase/"+atHost)), make(chan bool, 1)
	addr := serveSecurely(t, func(t *testing.T, n net.Conn) bool {
		accepted <- accept(t, n)
		return false
	})
	if err := client(t, o).get(t.Context(), addr); !errors.Is(err, errIndirect) || <-accepted {
		t.Errorf("got %v, want %v and no login", err, errIndirect)
	}
}
