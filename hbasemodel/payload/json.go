package payload

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/internal/hbase/codec"
)

// Bytes are bytes that JSON shows as HBase's shell does (Bytes.toStringBinary):
// what prints as it is, the rest and the backslash like \x00.
type Bytes []byte

// MarshalText gives all of the bytes as text.
func (b Bytes) MarshalText() ([]byte, error) { return codec.AppendBinaryText(nil, b), nil }

// UnmarshalText reads what MarshalText gives. The error matches ErrMalformed.
func (b *Bytes) UnmarshalText(text []byte) error {
	plain := make(Bytes, 0, len(text))
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			plain = append(plain, text[i])
			continue
		}
		var c [1]byte
		if i+4 > len(text) || text[i+1] != 'x' {
			return fmt.Errorf(`%w: a backslash without xNN at byte %d`, ErrMalformed, i)
		}
		if _, err := hex.Decode(c[:], text[i+2:i+4]); err != nil {
			return fmt.Errorf(`%w: %w at byte %d`, ErrMalformed, err, i)
		}
		plain = append(plain, c[0])
		i += 3
	}
	*b = plain
	return nil
}

// UnmarshalText reads what MarshalText gives. A name that is not host,port,startcode
// with numbers has an error that matches ErrServerName; the host may be any text.
func (s *ServerName) UnmarshalText(text []byte) error {
	name := string(text)
	if name == "" {
		*s = ServerName{}
		return nil
	}
	end := strings.LastIndexByte(name, ',')
	start := strings.LastIndexByte(name[:max(end, 0)], ',')
	if start < 0 {
		return fmt.Errorf("%w: %q is not host,port,startcode", ErrServerName, codec.Clean(name))
	}
	port, err := strconv.ParseUint(name[start+1:end], 10, 16)
	if err != nil {
		return fmt.Errorf("%w: %q: %w", ErrServerName, codec.Clean(name), err)
	}
	code, err := strconv.ParseInt(name[end+1:], 10, 64)
	if err != nil {
		return fmt.Errorf("%w: %q: %w", ErrServerName, codec.Clean(name), err)
	}
	*s = ServerName{Host: name[:start], Port: uint16(port), StartCode: code}
	return nil
}

// UnmarshalText reads what MarshalText gives. A table without a namespace is in the
// default one.
func (t *TableName) UnmarshalText(text []byte) error {
	namespace, qualifier, ok := strings.Cut(string(text), ":")
	switch {
	case ok:
		*t = TableName{namespace, qualifier}
	case len(text) == 0:
		*t = TableName{}
	default:
		*t = TableName{"default", string(text)}
	}
	return nil
}
