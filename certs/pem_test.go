package certs

import (
	"bytes"
	"encoding/pem"
	"errors"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"golang.org/x/text/encoding/unicode"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
)

// TestAllAuthoritiesOrNone checks that every CA in a file is trusted, or else the file is refused.
func TestAllAuthoritiesOrNone(t *testing.T) {
	r := newRoom(t)
	old, other := certstest.NewAuthority(t, "old"), certstest.NewAuthority(t, "other")
	clients := []*certstest.Leaf{r.client, old.Issue(t, certstest.Spec{Name: "client"}), other.Issue(t, certstest.Spec{Name: "client"})}
	text := func(a *certstest.Authority) string { return strings.TrimSpace(string(a.PEM())) }
	first, second, third := text(r.ca), text(old), text(other)
	all := first + "\n" + second + "\n" + third + "\n"
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(all)
	if err != nil {
		t.Fatal(err)
	}
	middle := strings.Split(second, "\n")
	der, _ := pem.Decode([]byte(first))

	for name, test := range map[string]struct{ text, want string }{
		"as it should be":   {all, ""},
		"CRLF":              {strings.ReplaceAll(all, "\n", "\r\n"), ""},
		"CR":                {strings.ReplaceAll(all, "\n", "\r"), ""},
		"a byte order mark": {"\ufeff" + all, ""},
		"UTF-16":            {wide, ""},
		"words between": {"subject=CN=\xfc\n" + first + "\n# -----BEGIN CERTIFICATE-----\n\nissuer: x\n" +
			second + "\n" + third, ""},

		"without line ends":     {first + second + third, "a line of its own"},
		"a mark in the middle":  {first + "\n\ufeff" + second + "\n\ufeff" + third, "follow a byte order mark"},
		"indented":              {"  " + strings.ReplaceAll(all, "\n", "\n  "), "must not be indented"},
		"UTF-16 without a mark": {wide[2:], "UTF-16 without a byte order mark"},
		"under the former name": {strings.ReplaceAll(all, " CERTIFICATE", " X509 CERTIFICATE"), "in place of"},
		"one without its begin": {first + "\n" + strings.Join(middle[1:], "\n") + "\n" + third, "is damaged"},
		"one without its end": {first + "\n" + strings.Join(middle[:len(middle)-1], "\n") + "\n" + third,
			"is damaged"},
		"cut off":                    {all[:len(all)-40], "damaged or cut off"},
		"typographic dashes":         {first + "\n" + strings.ReplaceAll(second, "-----", "—–") + "\n" + third, "five plain dashes"},
		"four dashes":                {first + "\n" + second[1:] + "\n" + third, "five plain dashes"},
		"damaged":                    {first + "\n" + middle[0] + "\n!" + strings.Join(middle[1:], "\n") + "\n" + third, "is damaged"},
		"line ends that are words":   {strings.ReplaceAll(all, "\n", `\n`), "a line of its own"},
		"a certificate of OpenSSL's": {all + strings.ReplaceAll(first, " CERTIFICATE", " TRUSTED CERTIFICATE"), "only for OpenSSL"},
		"PKCS7":                      {strings.ReplaceAll(first, " CERTIFICATE", " PKCS7"), "openssl pkcs7 -print_certs"},
		"DER":                        {string(der.Bytes), "DER, not PEM"},
	} {
		r.options.Trust.Path = certstest.Write(t, r.dir, "all.pem", []byte(test.text))
		f, err := Open(r.options)
		if test.want != "" {
			if !errors.Is(err, ErrFiles) || !strings.Contains(err.Error(), test.want) || !strings.Contains(err.Error(), "all.pem") {
				t.Errorf("%s: %v, want %q", name, err, test.want)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		for i, client := range clients {
			if _, err, _ := shake(t, f, r.config(client)); err != nil {
				t.Errorf("%s: client %d: %v", name, i, err)
			}
		}
	}
}

// TestSavedIdentity checks that a certificate and its key can be read after other programs have saved them.
func TestSavedIdentity(t *testing.T) {
	r := newRoom(t)
	saved := func(text []byte) []byte {
		return append([]byte("\ufeff"), bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n"))...)
	}
	identity := Store{Path: certstest.Write(t, r.dir, "cert.p12", saved(r.server.CertPEM()))} // any name works
	key := certstest.Write(t, r.dir, "key.pem", saved(r.server.KeyPEM(t)))
	f, err := Open(Options{Identity: identity, Key: key, Trust: r.options.Trust, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	if _, err, clientErr := shake(t, f, r.config(r.client)); err != nil || clientErr != nil {
		t.Errorf("%v, %v", err, clientErr)
	}
}

// TestCheckPEM checks that CheckPEM rejects files that hquorum can read but etcd cannot.
func TestCheckPEM(t *testing.T) {
	r := newRoom(t)
	two := append(r.ca.PEM(), r.server.CertPEM()...)
	for name, test := range map[string]struct {
		text []byte
		want string
	}{
		"two":    {two, ""},
		"a mark": {append([]byte("\ufeff"), two...), "1 of the 2 parts"},
		"cut":    {two[:len(two)-40], "cut off"},
	} {
		path := certstest.Write(t, r.dir, "peers.pem", test.text)
		err := CheckPEM(path)
		if test.want == "" && err != nil || test.want != "" && (!errors.Is(err, ErrFiles) || !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%s: %v, want %q", name, err, test.want)
		}
	}
}
