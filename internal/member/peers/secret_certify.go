package peers

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"time"
)

// Credentials holds the content of a member's TLS files, in PEM.
type Credentials struct{ Authorities, Chain, Key []byte }

// Certify returns new credentials for the member at the given hosts. An intermediate CA signs the member's
// certificate, and the CA of each secret signs the intermediate CA. So the chain is valid under any one of the
// secrets.
func (s Secrets) Certify(hosts ...string) (c Credentials, err error) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return c, err
	}
	_, signerKey, err := ed25519.GenerateKey(nil)
	if err != nil {
		return c, err
	}
	signer := authority("hquorum member's signer")
	if c.Chain, err = sign(member(hosts), key, signer, signerKey); err != nil {
		return c, err
	}
	for _, secret := range s {
		root, link, err := endorse(secret, signer, signerKey)
		if err != nil {
			return c, err
		}
		c.Authorities, c.Chain = append(c.Authorities, root...), append(c.Chain, link...)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	c.Key = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	return c, err
}

// endorse returns the root certificate of a secret's CA, and the certificate that this CA issues for signer.
func endorse(secret []byte, signer *x509.Certificate, signerKey ed25519.PrivateKey) (root, link []byte, err error) {
	seed, err := hkdf.Key(sha256.New, secret, nil, "hquorum members", ed25519.SeedSize)
	if err != nil {
		return nil, nil, err
	}
	ca, key := authority("hquorum members"), ed25519.NewKeyFromSeed(seed)
	if root, err = sign(ca, key, ca, key); err != nil {
		return nil, nil, err
	}
	link, err = sign(signer, signerKey, ca, key)
	return root, link, err
}

// timeless returns a certificate template that is valid at any time, so that a wrong clock does not matter.
func timeless(name string) *x509.Certificate {
	return &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC),
	}
}

func authority(name string) *x509.Certificate {
	c := timeless(name)
	c.IsCA, c.BasicConstraintsValid, c.KeyUsage = true, true, x509.KeyUsageCertSign
	return c
}

func member(hosts []string) *x509.Certificate {
	c := timeless("hquorum member")
	c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			c.IPAddresses = append(c.IPAddresses, ip)
		} else {
			c.DNSNames = append(c.DNSNames, host)
		}
	}
	return c
}

func sign(c *x509.Certificate, key ed25519.PrivateKey, by *x509.Certificate, byKey ed25519.PrivateKey) ([]byte, error) {
	der, err := x509.CreateCertificate(rand.Reader, c, by, key.Public(), byKey)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), err
}
