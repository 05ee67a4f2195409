package payload

import (
	"errors"
	"fmt"
	"strings"
	"unicode"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// TableName is HBase.proto's (1.x: Table.proto's) TableName. It is comparable;
// the zero value is no table.
type TableName struct {
	Namespace, Qualifier string
}

// String gives ns:qualifier, and the qualifier alone in the default namespace,
// as HBase names znodes.
func (t TableName) String() string {
	if t.Namespace == "default" || t.Namespace == "" {
		return t.Qualifier
	}
	return t.Namespace + ":" + t.Qualifier
}

// MarshalText gives the same as String.
func (t TableName) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// Check says why HBase allows no such name, nil if it does (TableName.valueOf): a table's has letters
// and digits of any alphabet, _, - and ., the last two not in front.
func (t TableName) Check() error {
	if err := CheckNamespace(t.Namespace); err != nil {
		return err
	}
	switch q := t.Qualifier; {
	case q == "":
		return errors.New("a table needs a name")
	case q[0] == '.' || q[0] == '-':
		return fmt.Errorf("table name %q begins with %q", q, q[0])
	default:
		return checkLetters("table name", q, "_-.")
	}
}

// CheckNamespace says why HBase allows no such name of a namespace, nil if it does: one has letters
// and digits of any alphabet, and _.
func CheckNamespace(name string) error {
	if name == "" {
		return errors.New("a namespace needs a name")
	}
	return checkLetters("namespace", name, "_")
}

func checkLetters(what, name, also string) error {
	if name == "zookeeper" {
		return fmt.Errorf("%s %q is ZooKeeper's own", what, name)
	}
	for _, r := range name {
		if r > 0xffff || // of which HBase looks at the halves
			!unicode.In(r, unicode.L, unicode.Nl, unicode.Other_Alphabetic, unicode.Nd) && !strings.ContainsRune(also, r) {
			return fmt.Errorf("%s %q has %q in it", what, name, r)
		}
	}
	return nil
}

// Pair is HBase.proto's NameStringPair, one entry of a configuration.
type Pair struct {
	Name    string `json:"name"`
	Value   string `json:"value,omitempty"`
	Unknown Bytes  `json:"unknown,omitempty"`
}

func pair(p *pb.NameStringPair) Pair { return Pair{p.GetName(), p.GetValue(), codec.Unknown(p)} }

func (p Pair) message() *pb.NameStringPair {
	m := &pb.NameStringPair{Name: &p.Name, Value: &p.Value}
	m.ProtoReflect().SetUnknown(protoreflect.RawFields(p.Unknown))
	return m
}
