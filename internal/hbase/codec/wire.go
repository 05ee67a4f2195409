package codec

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Proto is the protobuf type M behind a pointer.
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

// Marshal appends a protobuf message and unknown fields of it. It cannot fail: strings
// may hold any bytes.
func Marshal(dst []byte, p proto.Message, unknown []byte) []byte {
	dst, _ = proto.MarshalOptions{AllowPartial: true}.MarshalAppend(dst, p)
	return append(dst, unknown...)
}

// Unknown takes the unknown fields out of a message. Behind them come those of the
// messages inside, each as that field with nothing else in it: protobuf merges the two
// when they are read. Who keeps those of a message inside apart takes them first.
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

// Each converts a list.
func Each[F, T any](list []F, convert func(F) T) []T {
	var all []T
	for _, x := range list {
		all = append(all, convert(x))
	}
	return all
}
