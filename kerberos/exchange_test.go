package kerberos

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/messages"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/krb5"
	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
	"github.com/hquorum/hquorum/sasl"
)

const atService = "zookeeper/h.example"

func ops(t testing.TB) (*kerberostest.Realm, *Client) {
	t.Helper()
	r := kerberostest.New(t, atService, "ops")
	c, err := Open(Options{Cache: "FILE:" + r.Cache, Config: r.Config})
	if err != nil {
		t.Fatal(err)
	}
	return r, c
}

func acceptor(t testing.TB, r *kerberostest.Realm) *sasl.Server {
	t.Helper()
	s, err := sasl.Open(sasl.Options{Keytab: r.Keytab, Principal: atService + "@" + kerberostest.Name, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func begun(t testing.TB, c *Client) *Exchange {
	t.Helper()
	e, err := c.Begin(context.Background(), "zookeeper", "h.example")
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// proved takes an exchange to where the server offers its layers.
func proved(t testing.TB, c *Client, s *sasl.Server) *Exchange {
	t.Helper()
	e := begun(t, c)
	token, _, err := e.Step(nil)
	if err != nil {
		t.Fatal(err)
	}
	p, err := s.Begin().Step(token)
	if err != nil {
		t.Fatal(err)
	}
	if token, done, err := e.Step(p.Answer); err != nil || done || token == nil || len(token) > 0 {
		t.Fatalf("%q %v %v", token, done, err)
	}
	return e
}

func TestExchange(t *testing.T) {
	r, c := ops(t)
	e, s := begun(t, c), acceptor(t, r).Begin()
	if e.Client() != "ops@TEST.REALM" || e.Service() != atService+"@TEST.REALM" || c.Principal() != e.Client() {
		t.Error(e.Client(), e.Service(), c.Principal())
	}
	var told []byte
	for step := range 3 {
		token, done, err := e.Step(told)
		if err != nil || done != (step == 2) || token == nil {
			t.Fatalf("step %d: %q %v %v", step, token, done, err)
		}
		p, err := s.Step(token)
		if err != nil {
			t.Fatal(step, err)
		}
		if p.Done != done || done && p.ID != "ops@TEST.REALM" {
			t.Errorf("%+v", p)
		}
		told = p.Answer
	}
	if _, _, err := e.Step(nil); !errors.Is(err, ErrServer) {
		t.Error("again:", err)
	}
}

// TestImpostors: whoever cannot read the ticket is found out.
func TestImpostors(t *testing.T) {
	r, c := ops(t)
	s := acceptor(t, r)
	other := begun(t, c)
	token, _, _ := other.Step(nil)
	replay, err := s.Begin().Step(token)
	if err != nil {
		t.Fatal(err)
	}
	failure := messages.NewKRBError(other.who.CName, "R", 41, "modified")
	said, err := failure.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	for name, c2 := range map[string]struct {
		told []byte
		want string
	}{
		"nothing":                  {nil, "not an AP-REP"},
		"nonsense":                 {[]byte("nonsense"), "not an AP-REP"},
		"an empty frame":           {krb5.Frame(krb5.Reply, nil), "not an AP-REP"},
		"the ticket itself":        {token, "not an AP-REP"},
		"another exchange's proof": {replay.Answer, "does not prove that it is " + atService},
		"an error":                 {krb5.Frame(krb5.Failure, said), "does not accept the ticket"},
	} {
		e := begun(t, c)
		if _, _, err := e.Step(nil); err != nil {
			t.Fatal(err)
		}
		if token, done, err := e.Step(c2.told); !errors.Is(err, ErrServer) || !strings.Contains(err.Error(), c2.want) || done || token != nil {
			t.Errorf("%s: %q %v %v", name, token, done, err)
		}
		if _, _, err := e.Step(replay.Answer); !errors.Is(err, ErrServer) {
			t.Errorf("%s: again: %v", name, err)
		}
	}
	if _, _, err := begun(t, c).Step([]byte("x")); !errors.Is(err, ErrServer) {
		t.Error("the server begins:", err)
	}
}

func TestLayers(t *testing.T) {
	r, c := ops(t)
	s := acceptor(t, r)
	for name, test := range map[string]struct {
		offer []byte
		from  krb5.Side
		want  error
	}{
		"none":             {[]byte{1, 0, 0, 0}, krb5.Acceptor, nil},
		"any":              {[]byte{7, 0, 255, 255}, krb5.Acceptor, nil},
		"integrity":        {[]byte{2, 0, 255, 255}, krb5.Acceptor, ErrLayer},
		"privacy":          {[]byte{4, 0, 255, 255}, krb5.Acceptor, ErrLayer},
		"nothing":          {[]byte{}, krb5.Acceptor, ErrServer},
		"too much":         {[]byte{1, 0, 0, 0, 0}, krb5.Acceptor, ErrServer},
		"the client's own": {[]byte{1, 0, 0, 0}, krb5.Initiator, ErrServer},
	} {
		e := proved(t, c, s)
		offer, err := e.key.Wrap(test.from, 1, test.offer)
		if err != nil {
			t.Fatal(name, err)
		}
		token, done, err := e.Step(offer)
		if !errors.Is(err, test.want) || done != (test.want == nil) {
			t.Errorf("%s: %v %v", name, done, err)
		}
		if choice, _ := e.key.Unwrap(krb5.Initiator, token); test.want == nil && string(choice) != "\x01\x00\x00\x00" {
			t.Errorf("%s: %q", name, choice)
		}
	}
	e := proved(t, c, s)
	offer, err := e.session.Wrap(krb5.Acceptor, 1, []byte{1, 0, 0, 0})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := e.Step(offer); !errors.Is(err, ErrServer) {
		t.Error("of another key:", err)
	}
}

// TestSubkey: acceptors such as MIT's choose a key of their own, which counts then.
func TestSubkey(t *testing.T) {
	_, c := ops(t)
	e := begun(t, c)
	if _, _, err := e.Step(nil); err != nil {
		t.Fatal(err)
	}
	own := e.session.Another()
	part, err := asn1.Marshal(messages.EncAPRepPart{CTime: e.who.CTime, Cusec: e.who.Cusec, Subkey: own.EncryptionKey, SequenceNumber: 7})
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := crypto.GetEncryptedData(asn1tools.AddASNAppTag(part, asnAppTag.EncAPRepPart), e.session.EncryptionKey, keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		t.Fatal(err)
	}
	reply, err := asn1.Marshal(messages.APRep{PVNO: 5, MsgType: 15, EncPart: sealed})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := e.Step(krb5.Frame(krb5.Reply, asn1tools.AddASNAppTag(reply, asnAppTag.APREP))); err != nil {
		t.Fatal(err)
	}
	offer, err := own.ByAcceptor().Wrap(krb5.Acceptor, 7, []byte{1, 0, 0, 0})
	if err != nil {
		t.Fatal(err)
	}
	token, done, err := e.Step(offer)
	if err != nil || !done || token[2] != 4 {
		t.Fatalf("% x %v %v", token, done, err)
	}
	if choice, err := own.Unwrap(krb5.Initiator, token); err != nil || choice[0] != 1 {
		t.Error(choice, err)
	}
}

// TestCaches: what is wrong with a cache is said; one that changes counts.
func TestCaches(t *testing.T) {
	r, c := ops(t)
	r.Give(30 * time.Second)
	if _, err := c.Begin(t.Context(), "zookeeper", "h.example"); !errors.Is(err, ErrNoCredentials) || !strings.Contains(err.Error(), "has expired, or there is none: kinit again") {
		t.Error("nearly over:", err)
	}
	r.Give(time.Hour)
	if _, err := c.Begin(t.Context(), "zookeeper", "h.example@TEST.REALM"); err != nil {
		t.Error("anew:", err)
	}
	for _, test := range [][2]string{{"", "h"}, {"zookeeper", ""}, {"zookeeper", "a/b"}, {"zookeeper", "h@"}} {
		if _, err := c.Begin(t.Context(), test[0], test[1]); !errors.Is(err, ErrOptions) {
			t.Errorf("%q: %v", test, err)
		}
	}
	for name, test := range map[string]struct {
		o    Options
		kind error
		want string
	}{
		"none": {Options{Cache: r.Cache + "x"}, ErrNoCredentials, "kinit, or name a keytab"},
		"a keyring": {Options{Cache: "KEYRING:persistent:0"}, ErrNoCredentials,
			"is not a file: run kinit -c FILE:"},
		"something else": {Options{Cache: r.Keytab}, ErrNoCredentials, "is not a credentials cache"},
		"somebody else's": {Options{Cache: r.Cache, Principal: "eve"}, ErrNoCredentials,
			"belongs to ops@TEST.REALM, not to eve@TEST.REALM"},
		"a strange name":  {Options{Cache: r.Cache, Principal: "a//b"}, ErrOptions, "not of the form"},
		"no krb5.conf":    {Options{Cache: r.Cache, Config: r.Config + "x"}, ErrOptions, "no such file"},
		"not a krb5.conf": {Options{Cache: r.Cache, Config: r.Keytab}, ErrOptions, "it is not text"},
		"one that is no text": {Options{Cache: r.Cache, Config: r.Config + ":" + r.Keytab + ":none"}, ErrOptions,
			"it is not text"},
		"the keytab's first": {Options{Keytab: r.Keytab}, nil, ""},
		"no keytab":          {Options{Keytab: r.Keytab + "x"}, ErrNoCredentials, "no such file"},
		"a broken keytab":    {Options{Keytab: r.Config}, ErrNoCredentials, "is not a keytab"},
		"another's keytab": {Options{Keytab: r.Keytab, Principal: "eve"}, ErrNoCredentials,
			"no AES key for eve@TEST.REALM; other names in it: " + atService + "@TEST.REALM"},
	} {
		if test.o.Config == "" {
			test.o.Config = r.Config
		}
		if _, err := Open(test.o); !errors.Is(err, test.kind) || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzCache(f *testing.F) {
	r := kerberostest.New(f, atService, "ops")
	f.Add(readFile(f, r.Cache))
	f.Add([]byte{5, 3, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 1, 'R', 0, 0, 0, 1, 'n'})
	f.Fuzz(func(t *testing.T, b []byte) {
		if who, all, ok := readCache(b); ok && who.String() == "@" {
			t.Errorf("%v %v", who, all)
		}
	})
}

func FuzzReply(f *testing.F) {
	r, c := ops(f)
	token, _, _ := begun(f, c).Step(nil)
	p, err := acceptor(f, r).Begin().Step(token)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(p.Answer)
	f.Fuzz(func(t *testing.T, told []byte) {
		e := begun(t, c)
		if _, _, err := e.Step(nil); err != nil {
			t.Fatal(err)
		}
		if _, _, err := e.Step(told); err == nil {
			t.Errorf("% x is believed", told)
		}
	})
}
