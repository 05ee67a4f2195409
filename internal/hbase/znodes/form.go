package znodes

import (
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
)

// decodeFilled is decodePBUF for what HBase makes empty, and then fills.
func decodeFilled[M any, P codec.Proto[M], T any](body []byte, convert func(P) T) (T, payload.Form, error) {
	x, form, err := decodePBUF(body, convert)
	if len(body) == 0 {
		err = nil
	}
	return x, form, err
}

// decodePBUF reads a message that HBase always writes after "PBUF".
func decodePBUF[M any, P codec.Proto[M], T any](body []byte, convert func(P) T) (x T, form payload.Form, err error) {
	b, ok := codec.CutMagic(body)
	switch {
	case len(body) == 0:
		return x, formOf(body), payload.ErrNoPayload
	case !ok:
		return x, payload.FormUnknown, payload.ErrNoMagic
	}
	x, err = codec.Unmarshal(b, convert)
	return x, payload.FormPBUF, err
}

func formOf(body []byte) payload.Form { return payload.Frame{Body: body}.Form() }
