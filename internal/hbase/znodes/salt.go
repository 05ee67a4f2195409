// Package salt marks the znodes of package election's candidates, so that the doctor can tell them from those of
// HBase's masters.
//
// HBase puts eight random bytes into the header of a znode's data, and no reader interprets them (ZKMetadata). A
// candidate's begin with four fixed bytes. In all else its data is that of a Java master.
package znodes

import (
	"bytes"
	"crypto/rand"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

const mark = "hqGo"

// CandidateSalt returns a new salt for a candidate's znodes.
func CandidateSalt() (salt [payload.SaltSize]byte) {
	_, _ = rand.Read(salt[copy(salt[:], mark):]) // it never fails
	return salt
}

// IsCandidate reports whether a znode's data has a salt from CandidateSalt.
func IsCandidate(data []byte) bool {
	frame, err := payload.Open(data)
	return err == nil && bytes.HasPrefix(frame.Salt, []byte(mark))
}
