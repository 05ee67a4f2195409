package certs

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

// The types of files (KeyStoreFileType).
const (
	typePEM    = "PEM"
	typePKCS12 = "PKCS12"
	typeJKS    = "JKS"
)

// magic is how a JKS begins.
var magic = []byte{0xfe, 0xed, 0xfe, 0xed}

// kind tells how text is to be read. Since Java 9 keytool writes a PKCS12 whatever the
// file is called, and Java reads either as the other: so do we, and PEM beside them.
func (s Store) kind(text []byte) (string, error) {
	kind, err := s.named()
	switch {
	case err != nil || kind == typePEM:
		return kind, err
	case bytes.Contains(text, []byte("-----BEGIN ")):
		return typePEM, nil
	case bytes.HasPrefix(text, magic):
		return typeJKS, nil
	}
	return typePKCS12, nil
}

// named is the type that is configured, or else that of the file's name.
func (s Store) named() (string, error) {
	if s.Type == "" {
		switch strings.ToLower(filepath.Ext(s.Path)) {
		case ".p12", ".pfx":
			return typePKCS12, nil
		case ".jks":
			return typeJKS, nil
		}
		return typePEM, nil
	}
	switch kind := strings.ToUpper(s.Type); kind {
	case typePEM, typePKCS12, typeJKS:
		return kind, nil
	}
	return "", fmt.Errorf("the type %q is not known: use PEM, PKCS12 or JKS", s.Type)
}

// failed adds to an error the file, and what nobody sees about its password.
func (s Store) failed(err error) error {
	if s.Password != strings.TrimSpace(s.Password) {
		err = fmt.Errorf("%w (the password that was given begins or ends with a blank)", err)
	}
	return fmt.Errorf("%s: %w", s.Path, err)
}

// identity reads a certificate with its chain and its key. key is a second PEM,
// empty if all is in text.
func (s Store) identity(text, key []byte) (tls.Certificate, error) {
	kind, err := s.kind(text)
	if err != nil {
		return tls.Certificate{}, err
	}
	switch kind {
	case typePKCS12:
		private, leaf, chain, err := pkcs12.DecodeChain(text, s.Password)
		if err != nil {
			return tls.Certificate{}, err
		}
		return pair(private, chained(private, append([]*x509.Certificate{leaf}, chain...)))
	case typeJKS:
		return s.identityJKS(text)
	}
	if len(key) == 0 {
		key = text
	}
	chain, _, err := readPEM(text)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, _, err = readPEM(key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("the key: %w", err)
	}
	cert, err := tls.X509KeyPair(chain, key)
	if err != nil && bytes.Contains(key, []byte("ENCRYPTED")) {
		err = errors.New("the key is encrypted, which is not supported in PEM: decrypt it, or use a PKCS12")
	}
	return cert, err
}

func (s Store) identityJKS(text []byte) (tls.Certificate, error) {
	store, err := s.openJKS(text)
	if err != nil {
		return tls.Certificate{}, err
	}
	for _, alias := range store.Aliases() {
		if !store.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := store.GetPrivateKeyEntry(alias, []byte(s.Password))
		if err != nil {
			return tls.Certificate{}, fmt.Errorf("the key %q: %w: its password must be the same as the file's",
				alias, err)
		}
		private, err := x509.ParsePKCS8PrivateKey(entry.PrivateKey)
		if err != nil {
			return tls.Certificate{}, fmt.Errorf("the key %q: %w", alias, err)
		}
		var chain []*x509.Certificate
		for _, c := range entry.CertificateChain {
			cert, err := x509.ParseCertificate(c.Content)
			if err != nil {
				return tls.Certificate{}, fmt.Errorf("the certificate of %q: %w", alias, err)
			}
			chain = append(chain, cert)
		}
		return pair(private, chain)
	}
	return tls.Certificate{}, errors.New("there is no key in it")
}

func (s Store) openJKS(text []byte) (keystore.KeyStore, error) {
	store := keystore.New()
	err := store.Load(bytes.NewReader(text), []byte(s.Password))
	if err != nil {
		err = fmt.Errorf("the password is wrong, or the file is damaged: %w", err)
	}
	return store, err
}

// chained gives the certificate of a key, and those above it in their order: a file may
// hold others too, before it or behind.
func chained(private any, all []*x509.Certificate) (chain []*x509.Certificate) {
	next := func(c *x509.Certificate) bool {
		if len(chain) == 0 {
			return owns(private, c)
		}
		last := chain[len(chain)-1]
		return bytes.Equal(c.RawSubject, last.RawIssuer) && last.CheckSignatureFrom(c) == nil
	}
	for {
		at := slices.IndexFunc(all, next)
		if at < 0 {
			return chain
		}
		chain = append(chain, all[at])
		all = slices.Delete(all, at, at+1)
	}
}

// owns says whether a key is that of a certificate.
func owns(private any, c *x509.Certificate) bool {
	signer, ok := private.(crypto.Signer)
	if !ok {
		return false
	}
	public, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	return ok && public.Equal(c.PublicKey)
}

// pair checks that a key is that of the first certificate.
func pair(private any, chain []*x509.Certificate) (tls.Certificate, error) {
	if len(chain) == 0 {
		return tls.Certificate{}, errors.New("there is no key with a certificate in it")
	}
	if !owns(private, chain[0]) {
		return tls.Certificate{}, errors.New("the key does not match the certificate")
	}
	cert := tls.Certificate{PrivateKey: private, Leaf: chain[0]}
	for _, c := range chain {
		cert.Certificate = append(cert.Certificate, c.Raw)
	}
	return cert, nil
}

// trusted reads certificates that are trusted.
func (s Store) trusted(text []byte) (*x509.CertPool, error) {
	kind, err := s.kind(text)
	if err != nil {
		return nil, err
	}
	var certs []*x509.Certificate
	switch kind {
	case typePKCS12:
		certs, err = pkcs12.DecodeTrustStore(text, s.Password)
		if err != nil && !errors.Is(err, pkcs12.ErrIncorrectPassword) {
			err = fmt.Errorf("%w: it must hold trusted certificates, as added by keytool -importcert, and no key; "+
				"a JKS may hold both, and keytool -importkeystore -deststoretype JKS converts it to one", err)
		}
		if err != nil {
			return nil, err
		}
	case typeJKS:
		store, err := s.openJKS(text)
		if err != nil {
			return nil, err
		}
		for _, alias := range store.Aliases() {
			if !store.IsTrustedCertificateEntry(alias) {
				continue
			}
			entry, err := store.GetTrustedCertificateEntry(alias)
			if err != nil {
				return nil, fmt.Errorf("%q: %w", alias, err)
			}
			cert, err := x509.ParseCertificate(entry.Certificate.Content)
			if err != nil {
				return nil, fmt.Errorf("%q: %w", alias, err)
			}
			certs = append(certs, cert)
		}
		if len(certs) == 0 {
			return nil, errors.New("it has no trusted certificates: as in Java, those that belong to a key do not " +
				"count; add some with keytool -importcert")
		}
	default:
		_, all, err := readPEM(text)
		if err == nil {
			certs, err = certificates(all)
		}
		if err != nil {
			return nil, err
		}
	}
	if len(certs) == 0 {
		return nil, errors.New("there is no certificate in it")
	}
	pool := x509.NewCertPool()
	for _, c := range certs {
		pool.AddCert(c)
	}
	return pool, nil
}
