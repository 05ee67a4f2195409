package record

// Secret authenticates the servers of a store to each other when one forwards its writes to another.
type Secret [32]byte

// Append appends the encoding of s to dst.
func (s Secret) Append(dst []byte) []byte { return append(append(dst, version), s[:]...) }

// DecodeSecret decodes the output of Secret.Append.
func DecodeSecret(b []byte) (Secret, error) {
	c := open(b)
	var s Secret
	copy(s[:], c.take(len(s)))
	return decoded(&c, s)
}
