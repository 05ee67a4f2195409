package certs

import (
	"crypto/tls"
	"fmt"

	"github.com/hquorum/hquorum/internal/base/input"
)

// Client is the client's side of TLS as it is kept in PEM files. The zero value
// trusts the system's authorities.
type Client struct {
	// CA has the authorities of the servers' certificates; empty: the system's.
	CA string
	// Cert has the certificate that is shown, with its chain, and Key its key, empty
	// if Cert has that too.
	Cert, Key string
	// ServerName is what the server's certificate must have instead of the host that
	// is connected to.
	ServerName string
	// Insecure takes any certificate, and so anybody who is in between.
	Insecure bool
}

// Config reads the files, as they are now. The errors match ErrFiles.
func (c Client) Config() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: c.ServerName, InsecureSkipVerify: c.Insecure}
	if c.CA != "" {
		text, err := input.ReadBytes(c.CA)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrFiles, err)
		}
		if config.RootCAs, err = (Store{Type: typePEM}).trusted(text); err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrFiles, c.CA, err)
		}
	}
	if c.Cert == "" {
		if c.Key != "" {
			return nil, fmt.Errorf("%w: there is a key, but no certificate", ErrFiles)
		}
		return config, nil
	}
	text, err := input.ReadBytes(c.Cert)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFiles, err)
	}
	var key []byte
	if c.Key != "" {
		if key, err = input.ReadBytes(c.Key); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrFiles, err)
		}
	}
	own, err := (Store{Type: typePEM}).identity(text, key)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrFiles, c.Cert, err)
	}
	config.Certificates = []tls.Certificate{own}
	return config, nil
}
