package payload

import (
	"bytes"

	"github.com/hquorum/hquorum/internal/hbase/codec"
)

// Form says how a body was written, and so how it was decoded.
type Form uint8

// The forms.
const (
	// FormUnknown: bytes of no form that belongs here.
	FormUnknown Form = iota
	// FormNull: null data, which is not the same as empty data.
	FormNull
	// FormEmpty: no bytes.
	FormEmpty
	// FormPBUF: "PBUF" and a protobuf, what HBase writes since 0.96.
	FormPBUF
	// FormBare: a protobuf without "PBUF" (namespaces).
	FormBare
	// FormWritable: Hadoop's serialization, never decoded here (token keys).
	FormWritable
	// FormRaw: bytes with a meaning of their own (rpc-throttle).
	FormRaw
	// FormText: text that HBase means to be text (tableCFs).
	FormText
	// FormLegacy: what HBase wrote before protobuf and still reads.
	FormLegacy
)

var formNames = []string{"unknown", "null", "empty", "pbuf", "protobuf", "writable", "raw", "text", "legacy"}

func (f Form) String() string { return codec.EnumName(formNames, int32(f)) }

// MarshalText gives the name.
func (f Form) MarshalText() ([]byte, error) { return []byte(f.String()), nil }

// Form returns how the body is written, as far as its bytes alone can tell.
func (f Frame) Form() Form { return formOf(f.Body) }

func formOf(body []byte) Form {
	switch {
	case body == nil:
		return FormNull
	case len(body) == 0:
		return FormEmpty
	case bytes.HasPrefix(body, []byte(codec.Magic)):
		return FormPBUF
	case codec.IsText(body):
		return FormText
	}
	return FormUnknown
}

// decodePBUF reads a message that HBase writes behind "PBUF" only.
func decodePBUF[M any, P codec.Proto[M], T any](body []byte, convert func(P) T) (x T, form Form, err error) {
	b, ok := codec.CutMagic(body)
	switch {
	case len(body) == 0:
		return x, formOf(body), ErrNoPayload
	case !ok:
		return x, FormUnknown, ErrNoMagic
	}
	x, err = codec.Unmarshal(b, convert)
	return x, FormPBUF, err
}
