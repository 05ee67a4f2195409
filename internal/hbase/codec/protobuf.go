package codec

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// This file decodes and encodes the protobuf messages in HBase's znodes. Unknown fields are kept, and an error names
// the field and the offset at which a message is malformed.

// Magic is the prefix with which HBase marks a protobuf in a znode.
const Magic = "PBUF"

// CutMagic returns body without the prefix Magic, and reports whether it had it.
func CutMagic(body []byte) ([]byte, bool) { return bytes.CutPrefix(body, []byte(Magic)) }

// AppendPBUF appends the magic and a message.
func AppendPBUF(dst []byte, p proto.Message, unknown []byte) []byte {
	return Marshal(append(dst, Magic...), p, unknown)
}

// Proto constrains a type parameter to *M, where M is a generated protobuf message.
type Proto[M any] interface {
	*M
	proto.Message
}

// Unmarshal reads a protobuf message and converts it.
func Unmarshal[M any, P Proto[M], T any](b []byte, convert func(P) T) (x T, err error) {
	p := P(new(M))
	kind := p.ProtoReflect().Descriptor()
	if err := validate(b, kind, false); err != nil {
		return x, err
	}
	if err := (proto.UnmarshalOptions{AllowPartial: true}).Unmarshal(b, p); err != nil {
		return x, &WireError{Message: string(kind.Name()), Err: err}
	}
	return convert(p), nil
}

// Marshal appends a protobuf message, followed by its unknown fields. It cannot fail, because strings may hold any
// bytes.
func Marshal(dst []byte, p proto.Message, unknown []byte) []byte {
	dst, _ = proto.MarshalOptions{AllowPartial: true}.MarshalAppend(dst, p)
	return append(dst, unknown...)
}

// Unknown removes the unknown fields from a message, and returns them. The unknown fields of each nested message
// follow, wrapped in the field that holds that message, so that protobuf merges them back when the result is decoded.
// To keep a nested message's unknown fields separate, call Unknown on that message first.
func Unknown(p proto.Message) []byte { return takeUnknown(p.ProtoReflect()) }

func takeUnknown(m protoreflect.Message) []byte {
	taken := m.GetUnknown()
	m.SetUnknown(nil)
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		inside := func(m protoreflect.Message) {
			if b := takeUnknown(m); len(b) > 0 {
				taken = protowire.AppendTag(taken, f.Number(), protowire.BytesType)
				taken = protowire.AppendBytes(taken, b)
			}
		}
		switch {
		case f.Message() == nil:
		case f.IsList():
			for i := range v.List().Len() {
				inside(v.List().Get(i).Message())
			}
		default:
			inside(v.Message())
		}
		return true
	})
	return taken
}

// Each applies convert to each element of a list.
func Each[F, T any](list []F, convert func(F) T) []T {
	var all []T
	for _, x := range list {
		all = append(all, convert(x))
	}
	return all
}

// WireError describes where a protobuf is malformed. It matches ErrMalformed.
type WireError struct {
	// Message is the HBase message that was being read, such as "Master".
	Message string
	// Field is the number of the field, or 0 if its tag could not be read.
	Field int
	// Offset is the position of the field in the bytes of the message.
	Offset int
	// Err is the reason. It is another *WireError if a nested message is malformed.
	Err error
}

func (e *WireError) Error() string {
	if e.Field == 0 {
		return fmt.Sprintf("%s at byte %d: %v", e.Message, e.Offset, e.Err)
	}
	return fmt.Sprintf("%s field %d at byte %d: %v", e.Message, e.Field, e.Offset, e.Err)
}

// Unwrap returns ErrMalformed and the reason.
func (e *WireError) Unwrap() []error { return []error{ErrMalformed, e.Err} }

// ErrMalformed matches the errors for bytes that are not the expected message.
var ErrMalformed = errors.New("payload: malformed")

// validate finds the field and offset at which a message is malformed, which protobuf's own errors do not give. The
// error is a *WireError. second marks a repeated occurrence of a singular field: protobuf merges the occurrences, so a
// later one may lack required fields.
func validate(b []byte, m protoreflect.MessageDescriptor, second bool) error {
	var seen uint64 // bit n: field n was read
	broken := func(num protowire.Number, at int, err error) error {
		return &WireError{Message: string(m.Name()), Field: int(num), Offset: at, Err: err}
	}
	for at := 0; at < len(b); {
		num, typ, head := protowire.ConsumeTag(b[at:])
		if head < 0 {
			return broken(0, at, wireError(head))
		}
		if num > protowire.MaxValidNumber {
			return broken(0, at, errors.New("invalid field number"))
		}
		value := b[at+head:]
		size := protowire.ConsumeFieldValue(num, typ, value)
		if size < 0 {
			return broken(num, at, wireError(size))
		}
		if f := m.Fields().ByNumber(num); f != nil {
			if err := validateValue(f, typ, value[:size], seen&(1<<num) != 0); err != nil {
				return broken(num, at, err)
			}
			if typ == wireType(f) {
				seen |= 1 << num
			}
		}
		at += head + size
	}
	required := m.RequiredNumbers()
	for i := range required.Len() {
		if num := required.Get(i); !second && seen&(1<<num) == 0 {
			return broken(num, len(b), fmt.Errorf("required %s is missing", m.Fields().ByNumber(num).Name()))
		}
	}
	return nil
}

// wireType returns the wire type of a field's value, or of one element of a repeated field. Protobuf treats a value of
// another type as an unknown field.
func wireType(f protoreflect.FieldDescriptor) protowire.Type {
	switch f.Kind() {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	}
	return protowire.VarintType
}

// validateValue checks the content of a value whose framing is valid.
func validateValue(f protoreflect.FieldDescriptor, typ protowire.Type, value []byte, seen bool) error {
	switch {
	case typ == protowire.BytesType && f.Message() != nil:
		inside, _ := protowire.ConsumeBytes(value)
		return validate(inside, f.Message(), seen && !f.IsList())
	case typ == protowire.BytesType && f.IsList() && wireType(f) == protowire.VarintType:
		for packed, _ := protowire.ConsumeBytes(value); len(packed) > 0; {
			_, n := protowire.ConsumeVarint(packed)
			if n < 0 {
				return wireError(n)
			}
			packed = packed[n:]
		}
	case typ == wireType(f):
		return validateRange(f.FullName(), value)
	}
	return nil
}

// validateRange checks the fields that allow fewer values than their protobuf type.
func validateRange(field protoreflect.FullName, value []byte) error {
	n, _ := protowire.ConsumeVarint(value) // for a string, this is its length
	switch field {
	case "hquorum.hbase.ServerName.host_name":
		if n == 0 {
			return errors.New("an empty host")
		}
	case "hquorum.hbase.ServerName.port":
		if port := uint32(n); port > math.MaxUint16 {
			return fmt.Errorf("port %d", port)
		}
	case "hquorum.hbase.ServerName.start_code", "hquorum.hbase.RegionTransition.create_time":
		if n > math.MaxInt64 {
			return fmt.Errorf("%d is more than a long holds", n)
		}
	}
	return nil
}

// wireError returns protowire's error with a stable text. Protobuf varies the whitespace in its messages on purpose,
// but this package's messages must not vary.
func wireError(n int) error {
	err := protowire.ParseError(n)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return io.ErrUnexpectedEOF
	}
	return errors.New(strings.TrimSpace(strings.TrimPrefix(err.Error(), "proto:")))
}
