package record

// Writer names the committer that has written a Record. Its own encoding is that of format 1,
// where it stands under WriterKey.
type Writer struct {
	// ID is unique to the life of one committer.
	ID string
	// Address, host:port, is where it takes the writes of others; empty: it takes none.
	Address string
}

// beforeAddress stands between the ID, which never has it, and the Address.
const beforeAddress = 0

// Append encodes w behind dst.
func (w Writer) Append(dst []byte) []byte {
	dst = append(append(dst, version), w.ID...)
	if w.Address != "" {
		dst = append(append(dst, beforeAddress), w.Address...)
	}
	return dst
}
