package codec

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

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
