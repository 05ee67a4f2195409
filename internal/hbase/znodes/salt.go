package znodes

import (
	"bytes"
	"crypto/rand"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// This file marks the znodes of package election's candidates, so that the doctor can distinguish them from the znodes
// of HBase's masters.
//
// HBase puts eight random bytes, the salt, into the header of a znode's data, and no reader interprets them
// (ZKMetadata). A candidate's salt begins with four fixed bytes. Otherwise its data is the same as a Java master's.

const candidateMark = "hqGo"

// CandidateSalt returns a new salt for a candidate's znodes.
func CandidateSalt() (salt [payload.SaltSize]byte) {
	_, _ = rand.Read(salt[copy(salt[:], candidateMark):]) // it never fails
	return salt
}

// IsCandidate reports whether a znode's data has a salt from CandidateSalt.
func IsCandidate(data []byte) bool {
	frame, err := payload.Open(data)
	return err == nil && bytes.HasPrefix(frame.Salt, []byte(candidateMark))
}
