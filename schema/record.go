package schema

import (
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/storage/checksum"
)

// encode gives the value of a key, with the fields that a later hquorum added.
func encode(r *pb.Record, unknown []byte) []byte {
	b, _ := proto.Marshal(r) // what is required is there
	return checksum.Sign(append(b, unknown...))
}

// unmarshal reads what encode has made, or an earlier release.
func unmarshal(value []byte, r *pb.Record) error {
	if !checksum.Intact(value) {
		return errors.New("it has a wrong checksum")
	}
	return proto.Unmarshal(value, r)
}

func encodeTable(t Table) []byte {
	return encode(&pb.Record{
		Schema: t.Schema.Append(nil), State: new(int32(t.State)), Epoch: &t.Epoch,
		Created: new(t.Created.UnixMilli()), Changed: new(t.Changed.UnixMilli()),
	}, t.unknown)
}

// decodeTable reads the value of a table's key. The error matches ErrDamaged.
func decodeTable(name payload.TableName, value []byte, version int64) (Table, error) {
	var r pb.Record
	t := Table{Version: version}
	err := unmarshal(value, &r)
	if err == nil {
		err = t.Schema.Decode(r.Schema)
	}
	if err == nil && t.Schema.Table != name {
		err = fmt.Errorf("it holds %s", t.Schema.Table)
	}
	if err != nil {
		return Table{}, fmt.Errorf("table %s, version %d: %w: %w", name, version, ErrDamaged, err)
	}
	t.State, t.Epoch, t.unknown = payload.TableState(r.GetState()), r.GetEpoch(), r.ProtoReflect().GetUnknown()
	t.Created, t.Changed = time.UnixMilli(r.GetCreated()), time.UnixMilli(r.GetChanged())
	return t, nil
}

func encodeNamespace(n Namespace) []byte {
	return encode(&pb.Record{
		Schema: n.Descriptor.Append(nil), State: new(int32), Epoch: &n.Epoch,
		Created: new(n.Created.UnixMilli()), Changed: new(n.Changed.UnixMilli()),
	}, n.unknown)
}

// decodeNamespace reads the value of a namespace's key. The error matches ErrDamaged.
func decodeNamespace(name string, value []byte, version int64) (Namespace, error) {
	var r pb.Record
	n := Namespace{Version: version}
	err := unmarshal(value, &r)
	if err == nil {
		err = n.Descriptor.Decode(r.Schema)
	}
	if err == nil && n.Descriptor.Name != name {
		err = fmt.Errorf("it holds %s", n.Descriptor.Name)
	}
	if err != nil {
		return Namespace{}, fmt.Errorf("namespace %s, version %d: %w: %w", name, version, ErrDamaged, err)
	}
	n.Epoch, n.unknown = r.GetEpoch(), r.ProtoReflect().GetUnknown()
	n.Created, n.Changed = time.UnixMilli(r.GetCreated()), time.UnixMilli(r.GetChanged())
	return n, nil
}

func builtInNamespace(name string) Namespace {
	return Namespace{Descriptor: hbaserpc.Namespace{Name: name}}
}
