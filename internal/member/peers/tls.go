package peers

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"

	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// This file provides a member's TLS credentials: the operator's own files, or ones derived from the shared secret.
// Every member derives the same certificate authority from the secret (HKDF, Ed25519) and signs its own certificate, so
// no certificate has to be distributed, and none expires.

const (
	// derivedDir is the subdirectory of the data directory that holds the credentials derived from the secret while a
	// member runs. etcd can read them only from files.
	derivedDir = "tls"
	// certificateNotice is how long before a certificate expires the warnings begin.
	certificateNotice = 30 * 24 * time.Hour
)

// readFiles returns the secrets, if any. It also rejects TLS files that etcd would read only in part.
func (m Options) readFiles() (Secrets, error) {
	for _, path := range []string{m.TLS.CA, m.TLS.Cert, m.TLS.Key} {
		if path == "" {
			continue
		}
		if err := certs.CheckPEM(path); err != nil {
			return nil, fmt.Errorf("%w: TLS between members: %w", fault.ErrCluster, err)
		}
	}
	if m.SecretFile == "" {
		return nil, nil
	}
	secrets, err := ReadSecrets(m.SecretFile)
	if err != nil {
		return nil, fmt.Errorf("%w: --secret-file: %w", fault.ErrCluster, err)
	}
	return secrets, nil
}

// peerTLS returns the TLS files that the operator has configured.
func (m Options) peerTLS() transport.TLSInfo {
	return transport.TLSInfo{
		CertFile: m.TLS.Cert, KeyFile: m.TLS.Key, TrustedCAFile: m.TLS.CA, ClientCertAuth: m.TLS.CA != "",
		InsecureSkipVerify: m.TLS.Insecure,
	}
}

// Credentials returns the TLS files for a member at the given hosts, and writes those that are derived from the
// secret. A member that has both a secret and its own files trusts both CAs, and presents its own certificate.
func (m Options) Credentials(dataDir string, hosts []string) (transport.TLSInfo, error) {
	files := m.peerTLS()
	secrets, err := m.readFiles()
	if err != nil || secrets == nil {
		return files, err
	}
	derived, err := secrets.Certify(hosts...)
	if err != nil {
		return files, fmt.Errorf("%w: make a certificate for %v: %w", fault.ErrCluster, hosts, err)
	}
	if files.TrustedCAFile != "" {
		own, err := input.ReadBytes(files.TrustedCAFile)
		if err != nil {
			return files, fmt.Errorf("%w: %w", fault.ErrCluster, err)
		}
		derived.Authorities = append(derived.Authorities, own...)
	}
	dir := filepath.Join(dataDir, derivedDir)
	err = disk.MakeDir(dir)
	write := func(name string, content []byte) string {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o600))
		return filepath.Join(dir, name)
	}
	files.TrustedCAFile, files.ClientCertAuth = write("ca.pem", derived.Authorities), true
	if files.CertFile == "" {
		files.CertFile, files.KeyFile = write("member.pem", derived.Chain), write("member.key", derived.Key)
	}
	if err != nil {
		return files, fault.Dir(dataDir, err)
	}
	return files, nil
}

// Certificate returns the certificate that the operator has configured, or nil.
func (m Options) Certificate() (*x509.Certificate, error) {
	if m.TLS.Cert == "" {
		return nil, nil
	}
	pair, err := tls.LoadX509KeyPair(m.TLS.Cert, m.TLS.Key)
	if err != nil {
		return nil, fmt.Errorf("%w: --peer-cert and --peer-key: %w", fault.ErrCluster, err)
	}
	return pair.Leaf, nil
}

// checkCertificate returns an error if the other members would reject the operator's own certificate.
func (m Options) checkCertificate(own Place, now time.Time) error {
	cert, err := m.Certificate()
	if cert == nil || m.TLS.Insecure {
		return err
	}
	if now.After(cert.NotAfter) {
		return fmt.Errorf("%w: --peer-cert %s expired on %s: renew it", fault.ErrCluster, m.TLS.Cert,
			cert.NotAfter.Format(time.DateOnly))
	}
	if err := cert.VerifyHostname(own.Advertise[0].Hostname()); err != nil {
		return fmt.Errorf("%w: --peer-cert %s is for another address (%w): use this member's own certificate",
			fault.ErrCluster, m.TLS.Cert, err)
	}
	return nil
}

// CertificateEnds returns a warning if the operator's own certificate expires soon, or has expired.
func (m Options) CertificateEnds(now time.Time) error {
	cert, _ := m.Certificate() // a file that cannot be read is reported where it is used
	if cert == nil || cert.NotAfter.Sub(now) > certificateNotice {
		return nil
	}
	return fmt.Errorf("--peer-cert %s is valid only until %s: renew it",
		m.TLS.Cert, cert.NotAfter.Format(time.DateOnly))
}

// RemoveCredentials deletes the files that Credentials has written.
func RemoveCredentials(dataDir string) error { return os.RemoveAll(filepath.Join(dataDir, derivedDir)) }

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
	signer := authorityTemplate("hquorum member's signer")
	if c.Chain, err = sign(memberTemplate(hosts), key, signer, signerKey); err != nil {
		return c, err
	}
	for _, secret := range s {
		root, link, err := crossSign(secret, signer, signerKey)
		if err != nil {
			return c, err
		}
		c.Authorities, c.Chain = append(c.Authorities, root...), append(c.Chain, link...)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	c.Key = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	return c, err
}

// crossSign returns the root certificate of a secret's CA, and the certificate that this CA issues for signer.
func crossSign(secret []byte, signer *x509.Certificate, signerKey ed25519.PrivateKey) (root, link []byte, err error) {
	seed, err := hkdf.Key(sha256.New, secret, nil, "hquorum members", ed25519.SeedSize)
	if err != nil {
		return nil, nil, err
	}
	ca, key := authorityTemplate("hquorum members"), ed25519.NewKeyFromSeed(seed)
	if root, err = sign(ca, key, ca, key); err != nil {
		return nil, nil, err
	}
	link, err = sign(signer, signerKey, ca, key)
	return root, link, err
}

// neverExpiring returns a certificate template that is valid at any time, so that a wrong clock does not matter.
func neverExpiring(name string) *x509.Certificate {
	return &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC),
	}
}

func authorityTemplate(name string) *x509.Certificate {
	c := neverExpiring(name)
	c.IsCA, c.BasicConstraintsValid, c.KeyUsage = true, true, x509.KeyUsageCertSign
	return c
}

func memberTemplate(hosts []string) *x509.Certificate {
	c := neverExpiring("hquorum member")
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
