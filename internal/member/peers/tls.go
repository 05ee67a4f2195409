package peers

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"

	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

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

// Certificate returns the operator's own certificate, or nil.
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
