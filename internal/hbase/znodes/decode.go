package znodes

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// This file has Decode, which picks the decoder for a znode by its path, and the helpers that all decoders share.

// Value is a znode's data, decoded as far as possible.
type Value struct {
	// Kind follows from the znode's path. Name is the last element of that path, and empty for the cluster's parent.
	Kind Kind
	Name string
	// Form says how the body was written.
	Form payload.Form
	// Framed and Writer are copied from the data's payload.Frame.
	Framed bool
	Writer string
	// Length is the size of the data in bytes, including the frame.
	Length int
	// Message is nil for a znode without a payload, for one that did not
	// decode and for one that this package does not know.
	Message payload.Message
	// Body is the data after the frame, and shares its memory. It is nil if the data is null, the frame is broken or
	// the body is secret.
	Body []byte
	// Err is why the data could not be decoded, and matches one of package payload's errors. It is nil for a znode that
	// HBase leaves without a payload.
	Err error

	note string
}

// Decode decodes the data of the znode at rel, a path below a cluster's parent, such as "rs/a,16020,1700000000000", or
// "" for the parent itself. It assumes HBase's default names for znodes. A nil slice stands for null data. Decode never
// fails: it reports errors in Value.Err.
func Decode(rel string, data []byte) Value {
	rel = strings.TrimPrefix(rel, "/")
	r := lookup(rel)
	v := Value{Kind: r.kind, Name: rel[strings.LastIndexByte(rel, '/')+1:], Length: len(data), note: r.note}
	frame, err := payload.Open(data)
	if err != nil {
		v.Err = err
		return v
	}
	v.Framed, v.Writer, v.Form = frame.Framed, frame.Writer, frame.Form()
	if v.Kind != KindTokenKey {
		v.Body = frame.Body
	}
	if r.decode != nil {
		v.Message, v.Form, v.Err = r.decode(frame.Body)
	}
	return v
}

// Summary describes the znode in one line, for people.
func (v Value) Summary() string {
	switch {
	case v.Err != nil && v.Body != nil:
		return v.Err.Error() + " (" + describe(v.Body) + ")"
	case v.Err != nil:
		return v.Err.Error() + " (" + countOf(v.Length, "byte", "bytes") + ")"
	case v.Kind == KindUnknown:
		return describe(v.Body)
	}
	s := strings.ReplaceAll(v.note, "{}", codec.Clean(v.Name))
	switch {
	case v.Message != nil:
		s += v.Message.Summary()
	case len(v.Body) > 0 && string(v.Body) != codec.Magic:
		s += ", with " + describe(v.Body)
	}
	return s
}

// MarshalJSON encodes everything but the body: kind, name, form, framed, writer, length, summary, message, and problem,
// which is the text of the error. It reveals no secrets.
func (v Value) MarshalJSON() ([]byte, error) {
	shown := struct {
		Kind    Kind            `json:"kind"`
		Name    string          `json:"name"`
		Form    payload.Form    `json:"form"`
		Framed  bool            `json:"framed"`
		Writer  string          `json:"writer,omitempty"`
		Length  int             `json:"length"`
		Summary string          `json:"summary"`
		Message payload.Message `json:"message,omitempty"`
		Problem string          `json:"problem,omitempty"`
	}{v.Kind, v.Name, v.Form, v.Framed, v.Writer, v.Length, v.Summary(), v.Message, ""}
	if v.Err != nil {
		shown.Problem = v.Err.Error()
	}
	return json.Marshal(shown)
}

// decodeFilled is like decodePBUF, but accepts an empty body, because HBase creates some znodes empty and fills them
// later.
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

func serverName(p *pb.ServerName) payload.ServerName {
	if p == nil {
		return payload.ServerName{}
	}
	host := strings.ToLower(p.GetHostName())
	return payload.ServerName{Host: host, Port: uint16(p.GetPort()), StartCode: int64(p.GetStartCode())}
}

func tableName(p *pb.TableName) payload.TableName {
	return payload.TableName{Namespace: string(p.GetNamespace()), Qualifier: string(p.GetQualifier())}
}

func pair(p *pb.NameStringPair) payload.Pair {
	return payload.Pair{Name: p.GetName(), Value: p.GetValue(), Unknown: codec.Unknown(p)}
}

func text(b []byte) string { return string(b) }

// describe describes a body that was not decoded. It quotes text, and gives only the size of anything else.
func describe(body []byte) string {
	switch formOf(body) {
	case payload.FormNull:
		return "null"
	case payload.FormEmpty:
		return "empty"
	case payload.FormPBUF:
		return "PBUF and " + countOf(len(body)-len(codec.Magic), "byte", "bytes") + " of protobuf"
	case payload.FormText:
		return `text "` + codec.Clean(string(body)) + `"`
	}
	return countOf(len(body), "byte", "bytes") + " of binary"
}

func countOf(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + many
}

func onOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

// UnmarshalText reads a name, or a number.
func (m *RecoveryMode) UnmarshalText(text []byte) error {
	return codec.ParseEnum(m, "mode of recovery", recoveryModeNames, text)
}

// UnmarshalText reads a name, or a number.
func (t *SnapshotType) UnmarshalText(text []byte) error {
	return codec.ParseEnum(t, "type of a snapshot", snapshotTypeNames, text)
}

// UnmarshalText reads a name, or a number.
func (s *GrantScope) UnmarshalText(text []byte) error {
	return codec.ParseEnum(s, "scope of a grant", grantScopeNames, text)
}

// UnmarshalText reads a name, or a number.
func (a *Action) UnmarshalText(text []byte) error {
	return codec.ParseEnum(a, "action", actionNames, text)
}
