package certs

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/hquorum/hquorum/internal/base/input"
)

var (
	// marker matches a line that is meant to begin or end a block, unless it is a comment.
	marker = regexp.MustCompile(`^[^#]*[-–—][ \t]*(BEGIN|END) [A-Z0-9]`)
	// validMarker matches such a line if pem.Decode can read it.
	validMarker = regexp.MustCompile(`^-----(BEGIN|END) [A-Z0-9 ]+-----\s*$`)
)

// readPEM returns a PEM file as UTF-8, and its blocks. It fails where pem.Decode would skip a block, which could be a
// CA certificate.
func readPEM(content []byte) (text []byte, blocks []*pem.Block, err error) {
	if err := notPEM(content); err != nil {
		return nil, nil, err
	}
	if text, err = input.Decode(content); err != nil {
		return nil, nil, err
	}
	markers := 0
	for i, line := range strings.Split(string(text), "\n") {
		switch {
		case !marker.MatchString(line):
			continue
		case !validMarker.MatchString(line):
			return nil, nil, fmt.Errorf("line %d: a BEGIN or END must not be indented or follow a byte order mark, "+
				"and needs a line of its own, with five plain dashes on each side", i+1)
		case strings.Contains(line, "X509 CERTIFICATE"):
			return nil, nil, fmt.Errorf("line %d: write CERTIFICATE in place of X509 CERTIFICATE", i+1)
		}
		markers++
	}
	blocks = decodeAll(text)
	if markers != 2*len(blocks) {
		return nil, nil, fmt.Errorf("a block is damaged or cut off: of %d lines with BEGIN or END, only %d enclose a "+
			"valid one", markers, 2*len(blocks))
	}
	return text, blocks, nil
}

func decodeAll(text []byte) (blocks []*pem.Block) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block)
	}
	return blocks
}

// notPEM returns an error that names the format if text is JKS or DER instead of PEM.
func notPEM(text []byte) error {
	switch {
	case bytes.HasPrefix(text, magic):
		return errors.New("it is a JKS, not PEM: keytool -list -rfc -keystore FILE prints its certificates as PEM; " +
			"only the client port takes a JKS, if you set its type or end its name in .jks")
	case len(text) > 1 && text[0] == 0x30 && text[1]&0x80 != 0: // an ASN.1 SEQUENCE with a long-form length
		if _, err := x509.ParseCertificate(text); err == nil {
			return errors.New("it is a certificate in DER, not PEM: openssl x509 -inform der -in FILE -out " +
				"FILE.pem converts it")
		}
		return errors.New("it is in DER, not PEM: openssl pkcs12 -nodes converts a PKCS12, which only the client " +
			"port takes, if you set its type or end its name in .p12; " +
			"openssl pkey -inform der converts a key to PEM")
	}
	return nil
}

// certificates returns the certificates among blocks. It rejects other kinds of block that may contain certificates.
func certificates(blocks []*pem.Block) ([]*x509.Certificate, error) {
	var all []*x509.Certificate
	for _, b := range blocks {
		switch b.Type {
		case "CERTIFICATE":
		case "TRUSTED CERTIFICATE":
			return nil, errors.New("a TRUSTED CERTIFICATE is only for OpenSSL: openssl x509 -in FILE -out FILE.pem " +
				"converts it to an ordinary one")
		case "PKCS7", "CMS":
			return nil, fmt.Errorf("certificates in a %s are not read: openssl pkcs7 -print_certs -in FILE -out "+
				"FILE.pem extracts them", b.Type)
		default:
			continue
		}
		cert, err := x509.ParseCertificate(b.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d: %w", len(all)+1, err)
		}
		all = append(all, cert)
	}
	return all, nil
}

// CheckPEM returns an error unless etcd, which converts no encodings, finds every block in the file. etcd reads the
// files for TLS between its members. The error matches ErrFiles.
func CheckPEM(path string) error {
	text, err := input.ReadBytes(path)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrFiles, err)
	}
	_, all, err := readPEM(text)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrFiles, path, err)
	}
	if found := len(decodeAll(text)); found != len(all) {
		return fmt.Errorf("%w: %s: etcd finds only %d of the %d parts in it: save it as UTF-8 without a byte order "+
			"mark, and with Unix line ends", ErrFiles, path, found, len(all))
	}
	return nil
}
