// Package secret derives TLS credentials from the secret that the members of a quorum share. Every member derives the
// same certificate authority from it (HKDF, Ed25519) and signs its own certificate, so no certificate has to be
// distributed, and none expires. A file may hold two secrets. Members trust each other if their files have one in
// common.
package peers

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"os"
)

const (
	// minSecretBytes is the minimum length of a secret.
	minSecretBytes = 32
	maxSecrets     = 2
	maxFileBytes   = 4 << 10
	advice         = "make one with `hquorum secret`, and copy it to all members"
)

// Secrets holds the secrets of one file.
type Secrets [][]byte

// NewSecret returns a random secret as a line of text.
func NewSecret() []byte {
	random := make([]byte, minSecretBytes)
	_, _ = rand.Read(random) // never fails
	return append(base64.StdEncoding.AppendEncode(nil, random), '\n')
}

// ReadSecrets reads a text file with one secret on each line, or a file of raw bytes. Errors never quote the content.
func ReadSecrets(path string) (Secrets, error) {
	file, err := os.Open(path)
	switch {
	case os.IsNotExist(err):
		return nil, fmt.Errorf("%w; %s", err, advice)
	case os.IsPermission(err):
		return nil, fmt.Errorf("%w; give the file to the server's user (chown hquorum %s)", err, path)
	case err != nil:
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if err != nil {
		return nil, err
	}
	if len(content) > maxFileBytes {
		return nil, fmt.Errorf("%s is too long: it may have %d bytes; %s", path, maxFileBytes, advice)
	}
	secrets, err := parse(content)
	if err != nil {
		return nil, fmt.Errorf("%s %w; %s", path, err, advice)
	}
	return secrets, nil
}
