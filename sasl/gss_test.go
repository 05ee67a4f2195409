package sasl

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/krb5"
)

const (
	testRealm   = "R"
	testService = "zookeeper/h"
	testKey     = "password of the service"
)

// passwordOf returns the password from which the service's keys of a version are derived.
func passwordOf(version int) string { return testKey + strconv.Itoa(version) }

// writeKeytab writes keys of one version.
func writeKeytab(t testing.TB, path, principal string, version uint8, kinds ...int32) {
	t.Helper()
	kt, password := keytab.New(), passwordOf(int(version))
	for _, kind := range kinds {
		if err := kt.AddEntry(principal, testRealm, password, time.Unix(1, 0), version, kind); err != nil {
			t.Fatal(err)
		}
	}
	b, err := kt.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
}

func kerberosServer(t testing.TB) *Server {
	t.Helper()
	path := filepath.Join(t.TempDir(), "keytab")
	writeKeytab(t, path, testService, 2, 17, 18, 19, 20)
	s, err := Open(Options{Keytab: path, Principal: testService + "@" + testRealm, RemoveHost: true, RemoveRealm: true, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// visit is a client's ticket and authenticator, which a test makes bad before they
// are sealed.
type visit struct {
	kind           int32
	service, realm string
	version        int
	name           []string
	clientRealm    string
	key            string // of the service
	from, until    time.Time
	flags          []int
	authenticator  func(a *types.Authenticator)
	options        []int
	mutual         bool

	session, subkey types.EncryptionKey
	sequence        int64
}

func newVisit() *visit {
	now := time.Now()
	return &visit{
		kind: 18, service: testService, realm: testRealm, version: 2, name: []string{"hbase", "h"},
		clientRealm: testRealm, key: passwordOf(2),
		from: now.Add(-time.Hour), until: now.Add(time.Hour), authenticator: func(*types.Authenticator) {},
	}
}

// token seals the visit.
func (v *visit) token(t testing.TB) []byte {
	t.Helper()
	kt := keytab.New()
	if err := kt.AddEntry(v.service, v.realm, v.key, time.Unix(1, 0), uint8(v.version), v.kind); err != nil {
		t.Fatal(err)
	}
	bits := types.NewKrbFlags()
	types.SetFlags(&bits, v.flags)
	name := types.PrincipalName{NameType: 1, NameString: v.name}
	ticket, session, err := messages.NewTicket(name, v.clientRealm, types.NewPrincipalName(2, v.service), v.realm, bits, kt, v.kind, v.version, v.from, v.from, v.until, v.until)
	if err != nil {
		t.Fatal(err)
	}
	who, err := types.NewAuthenticator(v.clientRealm, name)
	if err != nil {
		t.Fatal(err)
	}
	if err := who.GenerateSeqNumberAndSubKey(v.kind, map[int32]int{17: 16, 18: 32, 19: 16, 23: 16}[v.kind]); err != nil {
		t.Fatal(err)
	}
	checksum := make([]byte, 24)
	checksum[0] = 16
	if v.mutual {
		binary.LittleEndian.PutUint32(checksum[20:], 2)
	}
	who.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: checksum}
	v.authenticator(&who)
	v.session, v.subkey, v.sequence = session, who.SubKey, who.SeqNumber
	request, err := messages.NewAPReq(ticket, session, who)
	if err != nil {
		t.Fatal(err)
	}
	types.SetFlags(&request.APOptions, v.options)
	body, err := request.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	return krb5.Frame(krb5.Request, body)
}

func TestGSS(t *testing.T) {
	s := kerberosServer(t)
	for _, kind := range []int32{17, 18, 19} { // gokrb5 cannot make tickets of 20
		for _, mutual := range []bool{false, true} {
			v := newVisit()
			v.kind, v.mutual = kind, mutual
			e := s.Begin()
			p, err := e.Step(v.token(t))
			if err != nil {
				t.Fatal(kind, err)
			}
			sequence := v.sequence
			if mutual {
				sequence = v.checkProof(t, p.Answer)
				if p, err = e.Step(nil); err != nil {
					t.Fatal(err)
				}
			}
			var offer gssapi.WrapToken
			if err := offer.Unmarshal(p.Answer, true); err != nil || !bytes.Equal(offer.Payload, []byte{1, 0, 0, 0}) || offer.SndSeqNum != uint64(sequence) {
				t.Fatalf("%+v, %v", offer, err)
			}
			if ok, err := offer.Verify(v.subkey, keyusage.GSSAPI_ACCEPTOR_SEAL); !ok {
				t.Fatal(err)
			}
			if p, err = e.Step(v.wrap(t, "\x01\x00\x00\x00hbase", 0)); err != nil || !p.Done || p.ID != "hbase" || p.Answer != nil {
				t.Errorf("%d: %+v, %v", kind, p, err)
			}
			if _, err := e.Step(nil); !errors.Is(err, ErrRefused) {
				t.Error("again", err)
			}
		}
	}
}

// checkProof reads the AP-REP as a client does.
func (v *visit) checkProof(t *testing.T, token []byte) (sequence int64) {
	t.Helper()
	body, ok := krb5.Body(token, krb5.Reply)
	var reply messages.APRep
	if !ok || reply.Unmarshal(body) != nil {
		t.Fatalf("% x", token)
	}
	text, err := crypto.DecryptEncPart(reply.EncPart, v.session, keyusage.AP_REP_ENCPART)
	var part messages.EncAPRepPart
	if err != nil || part.Unmarshal(text) != nil || time.Since(part.CTime) > time.Minute || part.SequenceNumber == 0 {
		t.Fatalf("%+v, %v", part, err)
	}
	return part.SequenceNumber
}

// wrap makes a client's message, turned to the right.
func (v *visit) wrap(t testing.TB, message string, turned int) []byte {
	t.Helper()
	w, err := gssapi.NewInitiatorWrapToken([]byte(message), v.subkey)
	if err != nil {
		t.Fatal(err)
	}
	b, err := w.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	body := bytes.Clone(b[gssapi.HdrLen:])
	at := len(body) - turned%len(body)
	copy(b[gssapi.HdrLen:], append(body[at:len(body):len(body)], body[:at]...))
	binary.BigEndian.PutUint16(b[6:8], uint16(turned))
	return b
}

func TestChoice(t *testing.T) {
	s := kerberosServer(t)
	for name, test := range map[string]struct {
		make func(v *visit) []byte
		want string
	}{
		"no name":     {func(v *visit) []byte { return v.wrap(t, "\x01\x00\x00\x00", 0) }, ""},
		"turned":      {func(v *visit) []byte { return v.wrap(t, "\x01\x00\x00\x00hbase", 12) }, ""},
		"turned more": {func(v *visit) []byte { return v.wrap(t, "\x01\x00\x00\x00hbase", 60000) }, ""},
		"integrity":   {func(v *visit) []byte { return v.wrap(t, "\x02\x00\x10\x00", 0) }, "security layer"},
		"short":       {func(v *visit) []byte { return v.wrap(t, "\x01", 0) }, "security layer"},
		"empty":       {func(*visit) []byte { return nil }, "not a wrap token"},
		"header alone": {func(v *visit) []byte { return v.wrap(t, "\x01\x00\x00\x00", 0)[:16] },
			"not a wrap token"},
		"another key":      {func(v *visit) []byte { v.subkey = v.session; return v.wrap(t, "\x01\x00\x00\x00", 0) }, "not made with"},
		"changed":          {func(v *visit) []byte { b := v.wrap(t, "\x01\x00\x00\x00", 0); b[16]++; return b }, "not made with"},
		"says it's sealed": {func(v *visit) []byte { b := v.wrap(t, "\x01\x00\x00\x00", 0); b[2] |= 2; return b }, "without encryption"},
		"the server's own": {func(v *visit) []byte { b := v.wrap(t, "\x01\x00\x00\x00", 0); b[2] |= 1; return b }, "without encryption"},
		"no checksum":      {func(v *visit) []byte { b := v.wrap(t, "\x01\x00\x00\x00", 0); b[5] = 0; return b }, "without encryption"},
	} {
		v := newVisit()
		e := s.Begin()
		if _, err := e.Step(v.token(t)); err != nil {
			t.Fatal(err)
		}
		p, err := e.Step(test.make(v))
		if (err == nil) != (test.want == "") || p.Done != (err == nil) || err != nil && (!errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%s: %+v, %v", name, p, err)
		}
	}
}

func TestTickets(t *testing.T) {
	s := kerberosServer(t)
	for name, test := range map[string]struct {
		spoil func(v *visit)
		want  string
	}{
		"another service": {func(v *visit) { v.service = "hdfs/h" },
			`the ticket is for "hdfs/h@R", but this server is zookeeper/h@R`},
		"another host":  {func(v *visit) { v.service = "zookeeper/i" }, "the ticket is for"},
		"another realm": {func(v *visit) { v.realm = "S" }, "in another realm"},
		"an old key":    {func(v *visit) { v.version, v.key = 1, passwordOf(1) }, "no key of version 1"},
		"a guessed key": {func(v *visit) { v.key = "guess" }, "not made with the key of version 2"},
		"RC4":           {func(v *visit) { v.kind = 23 }, "encryption type 23"},
		"not valid yet": {func(v *visit) { v.from = time.Now().Add(10 * time.Minute) }, "is not valid before"},
		"invalid":       {func(v *visit) { v.flags = []int{flags.Invalid} }, "is not valid before"},
		"expired":       {func(v *visit) { v.until = time.Now().Add(-10 * time.Minute) }, "expired at"},
		"user to user":  {func(v *visit) { v.options = []int{flags.APOptionUseSessionKey} }, "user-to-user"},
		"a clock that is ahead": {func(v *visit) {
			v.authenticator = func(a *types.Authenticator) { a.CTime = a.CTime.Add(10 * time.Minute) }
		}, "10m0s off"},
		"a clock that is late": {func(v *visit) {
			v.authenticator = func(a *types.Authenticator) { a.CTime = a.CTime.Add(-10 * time.Minute) }
		}, "10m0s off"},
		"another name": {func(v *visit) {
			v.authenticator = func(a *types.Authenticator) { a.CName.NameString = []string{"root"} }
		}, `is sent by "root@R"`},
		"a forged realm": {func(v *visit) { v.clientRealm = "S"; v.authenticator = func(a *types.Authenticator) { a.CRealm = "R" } }, `"hbase/h@S" is sent by "hbase/h@R"`},
		"no GSSAPI":      {func(v *visit) { v.authenticator = func(a *types.Authenticator) { a.Cksum = types.Checksum{} } }, "without GSSAPI"},
		"a short checksum": {func(v *visit) {
			v.authenticator = func(a *types.Authenticator) { a.Cksum.Checksum = a.Cksum.Checksum[:23] }
		}, "without GSSAPI"},
		"a subkey of RC4": {func(v *visit) {
			v.authenticator = func(a *types.Authenticator) { a.SubKey = types.EncryptionKey{KeyType: 23, KeyValue: make([]byte, 16)} }
		}, "the subkey of the client"},
		"a short subkey": {func(v *visit) {
			v.authenticator = func(a *types.Authenticator) { a.SubKey.KeyValue = a.SubKey.KeyValue[:5] }
		}, "has 5 bytes"},
		"a slash within": {func(v *visit) { v.name = []string{"hbase/h"} }, "contains a / or @"},
		"an at within":   {func(v *visit) { v.name = []string{"hbase@R"} }, "contains a / or @"},
		"no name":        {func(v *visit) { v.name = []string{""} }, "contains a / or @"},
	} {
		v := newVisit()
		test.spoil(v)
		e := s.Begin()
		p, err := e.Step(v.token(t))
		if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), test.want) || p.Done || p.Answer != nil {
			t.Errorf("%s: %+v, %v", name, p, err)
		}
		if _, err := e.Step(nil); !errors.Is(err, ErrRefused) {
			t.Errorf("%s: again: %v", name, err)
		}
	}
}

// TestForeignNames, CVE-2023-44981: a principal without a host is let in unchecked.
// Here every name of a ticket goes through the rules: without a host it is known by
// itself and is no service's, and whom no rule is for is refused, as is what is no
// principal. (The port that the weakness opened does not exist: test/compat/admin.)
func TestForeignNames(t *testing.T) {
	path := filepath.Join(t.TempDir(), "keytab")
	writeKeytab(t, path, testService, 2, 18)
	for _, test := range []struct {
		rules string
		name  []string
		realm string
		id    string
		want  string // of the refusal
	}{
		{name: []string{"hbase", "h"}, realm: testRealm, id: "hbase/h@R"},
		{name: []string{"hbase"}, realm: testRealm, id: "hbase@R"}, // not hbase/h@R
		{name: []string{"hbase"}, realm: "S", want: "no rule of auth_to_local"},
		{name: []string{"hbase", "h"}, realm: "S", want: "no rule of auth_to_local"},
		{name: []string{"hbase", "h"}, realm: "", want: "contains a / or @"},
		{name: []string{"hbase", "h"}, realm: "r", want: "no rule of auth_to_local"},
		{name: []string{"hbase", ""}, realm: "S", want: "contains a / or @"},
		{name: []string{"a", "b", "c"}, realm: testRealm, want: "not a principal of the form"},
		{name: []string{"hbase", "h", ""}, realm: testRealm, want: "contains a / or @"},
		{name: []string{"hbase", "", "h"}, realm: testRealm, want: "contains a / or @"},
		{name: []string{"hbase/h"}, realm: testRealm, want: "contains a / or @"},
		{name: []string{"hbase", "h/i"}, realm: testRealm, want: "contains a / or @"},
		{name: []string{"hbase@R", "h"}, realm: "S", want: "contains a / or @"},
		{name: []string{"hbase"}, realm: "S@R", want: "contains a / or @"},
		{name: []string{"", "h"}, realm: testRealm, want: "contains a / or @"},
		{rules: "RULE:[2:$1@$0](hbase@S)s/@.*//", name: []string{"hbase", "h"}, realm: "S", id: "hbase/h@S"},
		{rules: "RULE:[2:$1@$0](hbase@S)s/@.*//", name: []string{"hbase"}, realm: "S", want: "no rule of auth_to_local"},
		{rules: "RULE:[2:$1@$0](hbase@S)s/@.*//", name: []string{"hbase", "h"}, realm: "SS", want: "no rule of auth_to_local"},
		{rules: "RULE:[2:$1@$0](hbase@S)s/@.*//", name: []string{"hbase", "h"}, realm: testRealm, want: "no rule of auth_to_local"},
	} {
		s, err := Open(Options{Keytab: path, Principal: testService + "@" + testRealm, Rules: test.rules, Log: zerolog.Nop()})
		if err != nil {
			t.Fatal(err)
		}
		v := newVisit()
		v.name, v.clientRealm = test.name, test.realm
		e := s.Begin()
		p, err := e.Step(v.token(t))
		if test.want == "" {
			for err == nil && !p.Done { // what follows the ticket is the choice of no protection
				p, err = e.Step(v.wrap(t, "\x01\x00\x00\x00", 0))
			}
			if err != nil || p.ID != test.id {
				t.Errorf("%q of %s: %+v, %v", test.name, test.realm, p, err)
			}
			continue
		}
		if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), test.want) || p.Done || p.Answer != nil {
			t.Errorf("%q of %s: %+v, %v, want %s", test.name, test.realm, p, err, test.want)
		}
	}
}

func TestReplay(t *testing.T) {
	s := kerberosServer(t)
	token := newVisit().token(t)
	if _, err := s.Begin().Step(token); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Begin().Step(token); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "a replay") {
		t.Error(err)
	}
	now := time.Unix(1000, 0)
	r := newReplays(func() time.Time { return now }, time.Minute)
	for _, step := range []struct {
		after time.Duration
		want  error
	}{{0, nil}, {59 * time.Second, errReplay}, {30 * time.Second, errReplay}, {29 * time.Second, errReplay}, {3 * time.Minute, nil}, {time.Second, errReplay}} {
		now = now.Add(step.after)
		if err := r.add([32]byte{1}); !errors.Is(err, step.want) {
			t.Errorf("%v later: %v", step.after, err)
		}
	}
	for i := range mostReplays {
		_ = r.add([32]byte{2, byte(i), byte(i >> 8), byte(i >> 16)})
	}
	if err := r.add([32]byte{3}); !errors.Is(err, errMany) {
		t.Error(err)
	}
}

func TestKeytabs(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	writeKeytab(t, at("good"), testService, 1, 18)
	writeKeytab(t, at("weak"), testService, 1, 23)
	writeKeytab(t, at("other"), "hdfs/h", 1, 18)
	if err := os.WriteFile(at("broken"), []byte("\x05\x02\x00\x00\x00\x40hush"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ file, principal, want string }{
		{"good", "zookeeper/h@R", ""},
		{"good", "zookeeper/h", ""},
		{"good", "zookeeper/h@S", "no key for zookeeper/h@S; it has zookeeper/h@R"},
		{"good", "zookeeper@R", "not of the form"},
		{"good", "", "not of the form"},
		{"weak", "zookeeper/h@R", "no AES key"},
		{"other", "zookeeper/h@R", "it has hdfs/h@R"},
		{"broken", "zookeeper/h@R", "is not a keytab"},
		{"none", "zookeeper/h@R", "no such file"},
	} {
		s, err := Open(Options{Keytab: at(test.file), Principal: test.principal})
		if (err == nil) != (test.want == "") || err != nil && (!strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "hush")) {
			t.Errorf("%+v: %v", test, err)
		} else if err == nil && (s.Principal() != "zookeeper/h@R" || s.Mechanism() != GSSAPI) {
			t.Errorf("%+v: %s", test, s.Principal())
		}
	}
}

// TestNewKeys: a keytab that is replaced counts from then on, a broken one does not.
func TestNewKeys(t *testing.T) {
	s := kerberosServer(t)
	f := s.kerberos.keys
	come := func(version int) error {
		v := newVisit()
		v.version, v.key = version, passwordOf(version)
		f.looked = time.Time{} // as if a second had passed
		_, err := s.Begin().Step(v.token(t))
		return err
	}
	if err := come(2); err != nil {
		t.Fatal(err)
	}
	replace := func(write func(path string)) {
		write(f.path + ".new")
		if err := os.Rename(f.path+".new", f.path); err != nil {
			t.Fatal(err)
		}
	}
	replace(func(path string) { writeKeytab(t, path, testService, 3, 18) })
	if err := come(3); err != nil {
		t.Error(err)
	}
	if err := come(2); !errors.Is(err, ErrRefused) {
		t.Error(err)
	}
	replace(func(path string) { writeKeytab(t, path, "hdfs/h", 4, 18) })
	if err := come(3); err != nil {
		t.Error(err)
	}
	if err := os.Remove(f.path); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := come(3); err != nil {
			t.Error(err)
		}
	}
	writeKeytab(t, f.path, testService, 5, 18)
	if err := come(5); err != nil {
		t.Error(err)
	}
}

// FuzzGSS sends what was a good token.
func FuzzGSS(f *testing.F) {
	s := kerberosServer(f)
	f.Add(newVisit().token(f))
	f.Add([]byte{0x60, 0x84, 1, 2, 3, 4})
	f.Fuzz(func(t *testing.T, token []byte) {
		e := s.Begin()
		if p, err := e.Step(token); err == nil && p.Done {
			t.Errorf("% x is let in", token)
		}
		if p, err := e.Step(token); err == nil && p.Done {
			t.Errorf("% x is let in", token)
		}
	})
}

func FuzzUnwrap(f *testing.F) {
	s := kerberosServer(f)
	v := newVisit()
	if _, err := s.kerberos.accept(v.token(f)); err != nil {
		f.Fatal(err)
	}
	k, err := krb5.NewKey(v.subkey, "the subkey")
	if err != nil {
		f.Fatal(err)
	}
	good := v.wrap(f, "\x01\x00\x00\x00hbase", 3)
	f.Add(good)
	f.Fuzz(func(t *testing.T, token []byte) {
		if text, err := k.Unwrap(krb5.Initiator, token); err == nil && string(text) != "\x01\x00\x00\x00hbase" {
			t.Errorf("% x is %q", token, text)
		}
	})
}
