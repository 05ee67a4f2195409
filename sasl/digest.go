package sasl

import (
	"bytes"
	"crypto/md5"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/hquorum/hquorum/internal/base/krb5"
)

// What ZooKeeper calls itself, and what it takes. digestURI is compared without
// case.
const (
	digestRealm = "zk-sasl-md5"
	digestURI   = "zookeeper/" + digestRealm
	digestQOP   = "auth"
	digestMost  = 4096 // the longest answer (RFC 2831, 2.1.2)
)

// digestExchange is the server's side of DIGEST-MD5: the first token is answered
// with a challenge, the answer to that with the proof that the server knows the
// password, too.
type digestExchange struct {
	server *Server
	nonce  string
	spent  bool
}

// Step implements Exchange.
func (e *digestExchange) Step(token []byte) (Progress, error) {
	switch {
	case e.spent:
		return Progress{}, refuse("this connection has already had its SASL exchange")
	case e.nonce == "":
		// Anything else that comes first is an answer to a challenge of long ago, which is not remembered.
		if len(token) > 0 && token[0] == krb5.First {
			return Progress{}, refuse("the client has a Kerberos ticket (GSSAPI), " +
				"but this server has users with passwords (DIGEST-MD5)")
		}
		e.nonce = newNonce()
		return Progress{Answer: fmt.Appendf(nil, `realm="%s",nonce="%s",charset=utf-8,algorithm=md5-sess`, digestRealm,
			e.nonce)}, nil
	}
	e.spent = true
	d, err := parseDirectives(token)
	if err != nil {
		return Progress{}, err
	}
	proof, err := e.check(d)
	if err != nil {
		return Progress{}, err
	}
	id, err := e.server.names.of(d.text("username"))
	if err != nil {
		return Progress{}, refuse("%w", err)
	}
	return Progress{Answer: fmt.Appendf(nil, "rspauth=%s", proof), Done: true, ID: id}, nil
}

func newNonce() string {
	var random [24]byte
	_, _ = rand.Read(random[:]) // never fails
	return base64.StdEncoding.EncodeToString(random[:])
}

// check returns what the server answers to the right response.
func (e *digestExchange) check(d directives) (proof []byte, err error) {
	for _, name := range []string{"username", "nonce", "cnonce", "nc", "digest-uri", "response"} {
		if len(d[name]) == 0 {
			return nil, refuse("the client's answer lacks %s", name)
		}
	}
	user, qop := d.text("username"), digestQOP
	if given, is := d["qop"]; is {
		qop = string(given)
	}
	realm, hasRealm := d["realm"]
	charset, hasCharset := d["charset"]
	switch {
	case hasRealm && string(realm) != digestRealm:
		return nil, refuse("the realm is %q, not %s", realm, digestRealm)
	case subtle.ConstantTimeCompare(d["nonce"], []byte(e.nonce)) != 1:
		return nil, refuse("the nonce is not from this exchange: a replay?")
	case string(d["nc"]) != "00000001":
		return nil, refuse("the nonce has been used %q times", d["nc"])
	case qop != digestQOP:
		return nil, refuse("the quality of protection is %q, not %s", qop, digestQOP)
	case !strings.EqualFold(string(d["digest-uri"]), digestURI):
		return nil, refuse("the digest-uri is %q, not %s", d["digest-uri"], digestURI)
	case hasCharset && !strings.EqualFold(string(charset), "utf-8"):
		return nil, refuse("the charset is %q, not utf-8", charset)
	}
	// Who is not there takes as long as who is.
	password, known := e.server.users[user]
	right := d.response(user, password, qop, "AUTHENTICATE:")
	if subtle.ConstantTimeCompare(right, bytes.ToLower(d["response"])) != 1 || !known {
		if !known {
			return nil, refuse("there is no user %q", user)
		}
		return nil, refuse("the password of the user %q is wrong", user)
	}
	return d.response(user, password, qop, ":"), nil
}

// response is RFC 2831's response-value, and with ":" its rspauth.
func (d directives) response(user, password, qop, method string) []byte {
	secret := md5.Sum(join(latin1(user), d["realm"], latin1(password)))
	a1 := join(secret[:], d["nonce"], d["cnonce"])
	if authzid, is := d["authzid"]; is {
		a1 = join(a1, authzid)
	}
	a2 := append([]byte(method), d["digest-uri"]...)
	return sumHex(join(sumHex(a1), d["nonce"], d["nc"], d["cnonce"], []byte(qop), sumHex(a2)))
}

func join(parts ...[]byte) []byte { return bytes.Join(parts, []byte(":")) }

func sumHex(b []byte) []byte {
	sum := md5.Sum(b)
	return hex.AppendEncode(nil, sum[:])
}

// latin1 is s as it is hashed: in ISO 8859-1 if that has all of it.
func latin1(s string) []byte {
	b := make([]byte, 0, len(s))
	for _, r := range s {
		if r > 0xff {
			return []byte(s)
		}
		b = append(b, byte(r))
	}
	return b
}

// directives are the parts of a client's answer, by their names in small letters.
type directives map[string][]byte

// text is a value in UTF-8.
func (d directives) text(name string) string {
	value := d[name]
	if _, is := d["charset"]; is && utf8.Valid(value) {
		return string(value)
	}
	runes := make([]rune, len(value))
	for i, b := range value {
		runes[i] = rune(b)
	}
	return string(runes)
}

// parseDirectives reads name=value,name="value",… None may come twice.
func parseDirectives(b []byte) (directives, error) {
	if len(b) > digestMost {
		return nil, refuse("an answer of %d bytes: at most %d", len(b), digestMost)
	}
	d := directives{}
	for {
		b = bytes.TrimLeft(b, " \t\r\n,")
		if len(b) == 0 {
			return d, nil
		}
		name, rest, ok := bytes.Cut(b, []byte("="))
		if !ok {
			return nil, refuse("the client's answer is not a list of name=value")
		}
		key := strings.ToLower(strings.TrimSpace(string(name)))
		if _, twice := d[key]; twice || key == "" || strings.ContainsAny(key, " \t\r\n\",") {
			return nil, refuse("the client's answer is not a list of name=value with unique names")
		}
		value, after, ok := directive(bytes.TrimLeft(rest, " \t\r\n"))
		if !ok {
			return nil, refuse("the client's answer is not a list of name=value")
		}
		d[key], b = value, after
	}
}

// directive reads a value and the comma behind it.
func directive(b []byte) (value, rest []byte, ok bool) {
	if len(b) == 0 || b[0] != '"' {
		value, rest, _ = bytes.Cut(b, []byte(","))
		value = bytes.TrimRight(value, " \t\r\n")
		return value, rest, len(value) > 0 && !bytes.ContainsAny(value, "\" \t\r\n")
	}
	value = []byte{}
	for i := 1; i < len(b); i++ {
		switch b[i] {
		case '"':
			rest = bytes.TrimLeft(b[i+1:], " \t\r\n")
			return value, rest, len(rest) == 0 || rest[0] == ','
		case '\\':
			if i++; i == len(b) {
				return nil, nil, false
			}
		}
		value = append(value, b[i])
	}
	return nil, nil, false
}
