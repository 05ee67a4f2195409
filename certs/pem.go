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

// edge matches the BEGIN or END marker of a PEM block, even with too few or typographic dashes. A marker may be
// anywhere in a line: when a file without a final newline is concatenated with another, the next block follows
// directly.
var edge = regexp.MustCompile(`[-–—]+[ \t]*(BEGIN|END) ([A-Z0-9 ]*[A-Z0-9])[ \t]*[-–—]{1,5}`)

// blocks reads every block of a PEM file, or fails, because a skipped block could be a CA certificate. It ignores
// markers on lines that begin with #.
func blocks(text []byte) ([]*pem.Block, error) {
	if err := notPEM(text); err != nil {
		return nil, err
	}
	text, err := input.Decode(text)
	if err != nil {
		return nil, err
	}
	var all []*pem.Block
	start := -1 // offset of the open block
	for _, at := range edge.FindAllSubmatchIndex(text, -1) {
		lineStart := 1 + bytes.LastIndexByte(text[:at[0]], '\n')
		if bytes.HasPrefix(bytes.TrimSpace(text[lineStart:at[0]]), []byte("#")) {
			continue
		}
		line, found := 1+bytes.Count(text[:lineStart], []byte("\n")), string(text[at[0]:at[1]])
		word, label := string(text[at[2]:at[3]]), string(text[at[4]:at[5]])
		switch {
		case found != "-----"+word+" "+label+"-----":
			return nil, fmt.Errorf("line %d: %s %s must have five plain dashes on each side", line, word, label)
		case word == "BEGIN" && start >= 0:
			return nil, fmt.Errorf("line %d: the block before this one has no END", line)
		case word == "END" && start < 0:
			return nil, fmt.Errorf("line %d: this END has no BEGIN", line)
		case word == "BEGIN":
			start = at[0]
			continue
		}
		block := decode(string(text[start:at[1]]))
		if block == nil {
			return nil, fmt.Errorf("line %d: the %s that ends here is damaged", line, label)
		}
		all, start = append(all, block), -1
	}
	if start >= 0 {
		return nil, errors.New("the last block has no END: is the file cut off?")
	}
	return all, nil
}

// decode reads one block, whose lines may be indented. It returns nil if the block is invalid.
func decode(text string) *pem.Block {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	block, _ := pem.Decode([]byte(strings.Join(lines, "\n")))
	if block != nil && block.Type == "X509 CERTIFICATE" { // the legacy label
		block.Type = "CERTIFICATE"
	}
	return block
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

// encodeBlocks encodes blocks in the standard form that every PEM reader accepts.
func encodeBlocks(blocks []*pem.Block) []byte {
	var text []byte
	for _, b := range blocks {
		text = append(text, pem.EncodeToMemory(b)...)
	}
	return text
}

// CheckPEM returns an error unless a strict PEM reader finds every block in the file. etcd uses such a reader for TLS
// between its members. The error matches ErrFiles.
func CheckPEM(path string) error {
	text, err := input.ReadBytes(path)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrFiles, err)
	}
	all, err := blocks(text)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrFiles, path, err)
	}
	found := 0
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		found++
	}
	if found != len(all) {
		return fmt.Errorf("%w: %s: etcd finds only %d of the %d parts in it: save it as UTF-8 without a byte order mark, and begin each part on a line of its own", ErrFiles, path, found, len(all))
	}
	return nil
}
