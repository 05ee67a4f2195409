package hbaserpc

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

func tableName(t *payload.TableName) *pb.TableName {
	return &pb.TableName{Namespace: []byte(cmp.Or(t.Namespace, "default")), Qualifier: []byte(t.Qualifier)}
}

func readTableName(t *payload.TableName, p *pb.TableName) error {
	t.Namespace, t.Qualifier = string(p.Namespace), string(p.Qualifier)
	return nil
}

func serverName(s *payload.ServerName) *pb.ServerName {
	p := &pb.ServerName{HostName: &s.Host, Port: new(uint32(s.Port))}
	if s.StartCode >= 0 {
		p.StartCode = new(uint64(s.StartCode))
	}
	return p
}

// knownServer leaves out a server without a host.
func knownServer(s *payload.ServerName) *pb.ServerName {
	if s.Host == "" {
		return nil
	}
	return serverName(s)
}

// readServerName leaves s as it is where there is no server.
func readServerName(s *payload.ServerName, p *pb.ServerName) error {
	if p == nil {
		return nil
	}
	s.Host = strings.ToLower(p.GetHostName()) // as payload has it
	s.StartCode = int64(p.GetStartCode())
	return readPort(&s.Port, p.GetPort())
}

// NamedBytes is HBase.proto's NameBytesPair: an attribute of an operation, or an
// exception by its class.
type NamedBytes struct {
	Name  string
	Value []byte // nil where there is none
}

func (m *NamedBytes) message() *pb.NameBytesPair {
	return &pb.NameBytesPair{Name: &m.Name, Value: m.Value}
}

func (m *NamedBytes) read(p *pb.NameBytesPair) error {
	m.Name, m.Value = p.GetName(), p.Value
	return nil
}

// RegionSpecifier is HBase.proto's RegionSpecifier: a region by its name, or by the
// name's last part.
type RegionSpecifier struct {
	Name    []byte // such as "t,,1700000000000.0123….", "hbase:meta,,1"
	Encoded bool   // Name is the encoded name
}

// MetaRegion is the one region of hbase:meta.
var MetaRegion = RegionSpecifier{Name: []byte("hbase:meta,,1")}

const (
	byName    = 1
	byEncoded = 2
)

// Append implements Message.
func (m *RegionSpecifier) Append(dst []byte) []byte { return encode(dst, m.message()) }

// Decode implements Message.
func (m *RegionSpecifier) Decode(b []byte) error { return decode(b, m.read) }

func (m *RegionSpecifier) message() *pb.RegionSpecifier {
	kind := int32(byName)
	if m.Encoded {
		kind = byEncoded
	}
	return &pb.RegionSpecifier{Type: &kind, Value: present(m.Name)}
}

func (m *RegionSpecifier) read(p *pb.RegionSpecifier) error {
	kind := p.GetType()
	if kind != byName && kind != byEncoded {
		return fmt.Errorf("%w: a region by kind %d", ErrMalformed, kind)
	}
	m.Name, m.Encoded = p.Value, kind == byEncoded
	return nil
}

// TimeRange is HBase.proto's TimeRange, [From, To) in milliseconds since the Unix
// epoch; without an end To is the greatest int64.
type TimeRange struct{ From, To int64 }

func (m *TimeRange) message() *pb.TimeRange {
	return &pb.TimeRange{From: new(uint64(m.From)), To: new(uint64(m.To))}
}

func (m *TimeRange) read(p *pb.TimeRange) error {
	m.From, m.To = int64(p.GetFrom()), int64(p.GetTo())
	return nil
}

// Object is a Java object by its class and its bytes: Filter.proto's Filter,
// Comparator.proto's Comparator.
type Object struct {
	Class      Class
	Serialized []byte // nil where there is none
}

func (m *Object) message() *pb.Filter {
	return &pb.Filter{Name: new(string(m.Class)), SerializedFilter: m.Serialized}
}

func (m *Object) read(p *pb.Filter) error {
	m.Class, m.Serialized = Class(p.GetName()), p.SerializedFilter
	return nil
}
