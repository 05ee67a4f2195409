package datatree

import (
	"bytes"
	"encoding/base64"
	"errors"
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// txn returns a transaction as ZooKeeper writes it.
func txn(session znode.SessionID, zxid znode.Zxid, op proto.OpCode, body []byte) []byte {
	b := jute.AppendInt(jute.AppendLong(nil, int64(session)), 1)
	b = jute.AppendInt(jute.AppendLong(jute.AppendLong(b, int64(zxid)), 1000*int64(zxid)), int32(op))
	return append(b, body...)
}

func creates(path string, ephemeral bool, creates int32) []byte {
	b := proto.AppendACL(jute.AppendBuffer(jute.AppendString(nil, path), []byte("x")), znode.OpenACL)
	return jute.AppendInt(jute.AppendBool(b, ephemeral), creates)
}

func part(op proto.OpCode, body []byte) []byte {
	return jute.AppendBuffer(jute.AppendInt(nil, int32(op)), body)
}

func apply(t *testing.T, tree *Tree, b []byte) []Change {
	t.Helper()
	decoded, err := Decode(b)
	if err != nil {
		t.Fatal(err)
	}
	return tree.Apply(decoded)
}

// Servers before 3.6 do not list the znodes that are deleted with a session.
func TestEndOfASessionWithoutItsZnodes(t *testing.T) {
	tree := New()
	apply(t, tree, txn(7, 1, proto.OpCreateSession, jute.AppendInt(nil, 30_000)))
	apply(t, tree, txn(7, 2, proto.OpCreate, creates("/a", true, 1)))
	apply(t, tree, txn(8, 3, proto.OpCreate, creates("/b", true, 2)))
	if tree.Sessions[7] != 30_000 || tree.Node("/a") == nil || tree.Node("/").Creates != 2 {
		t.Fatalf("%+v", tree)
	}
	digest := jute.AppendLong(jute.AppendInt(nil, digestVersion), 5)
	changes := apply(t, tree, txn(7, 4, proto.OpCloseSession, digest))
	if len(changes) != 2 || changes[0].Path != "/a" || changes[1].Kind != record.SessionEnded {
		t.Errorf("%+v", changes)
	}
	if tree.Node("/a") != nil || tree.Node("/b") == nil || len(tree.Sessions) != 0 || tree.Node("/").Pzxid != 4 {
		t.Errorf("%+v", tree)
	}
}

func TestMultiAppliesAllOrNothing(t *testing.T) {
	create, set := part(proto.OpCreate, creates("/a", false, 1)),
		part(proto.OpSetData, jute.AppendInt(jute.AppendBuffer(jute.AppendString(nil, "/a"), nil), 1))
	tree := New()
	failed := append(append(jute.AppendInt(nil, 2), create...), part(proto.OpError, jute.AppendInt(nil, -101))...)
	if changes := apply(t, tree, txn(1, 1, proto.OpMulti, failed)); len(changes) != 0 || tree.Node("/a") != nil {
		t.Errorf("a multi that failed did %+v", changes)
	}
	whole := append(append(jute.AppendInt(nil, 2), create...), set...)
	if changes := apply(t, tree, txn(1, 2, proto.OpMulti, whole)); len(changes) != 2 ||
		tree.Node("/a").Version != 1 || tree.Node("/a").Data != nil {
		t.Errorf("%+v: %+v", changes, tree.Node("/a"))
	}
}

// A change that a snapshot already contains does not take effect twice when its transaction is applied.
func TestSnapshotAheadOfItsZxid(t *testing.T) {
	history := [][]byte{
		txn(1, 1, proto.OpCreate, creates("/a", false, 1)),
		txn(1, 2, proto.OpCreate, creates("/a/b", false, 1)),
		txn(1, 3, proto.OpDelete, jute.AppendString(nil, "/a/b")),
		txn(2, 4, proto.OpCreate, creates("/a/b", true, 2)),
		txn(1, 5, proto.OpSetData, jute.AppendInt(jute.AppendBuffer(jute.AppendString(nil, "/a"), []byte("y")), 1)),
	}
	want := New()
	for _, b := range history {
		apply(t, want, b)
	}
	for from := range history {
		for ahead := from; ahead <= len(history); ahead++ {
			tree := New()
			for _, b := range history[:ahead] {
				apply(t, tree, b)
			}
			var file bytes.Buffer
			if err := tree.Write(&file); err != nil {
				t.Fatal(err)
			}
			tree, err := Read(jute.NewReader(&file))
			if err != nil {
				t.Fatal(err)
			}
			tree.Zxid = znode.Zxid(from)
			if tree.Whole() != (ahead == from) {
				t.Errorf("read at %d with changes up to %d: whole is %v", from, ahead, tree.Whole())
			}
			for _, b := range history[from:] {
				apply(t, tree, b)
			}
			if !tree.Whole() || tree.Digest() != want.Digest() || !reflect.DeepEqual(tree.nodes, want.nodes) {
				t.Errorf("read at %d with changes up to %d the tree is another", from, ahead)
			}
		}
	}
}

func TestDamagedInputIsRejected(t *testing.T) {
	for name, b := range map[string][]byte{
		"an unknown type": txn(1, 1, 99, nil),
		"it is cut":       txn(1, 1, proto.OpCreate, creates("/a", false, 1))[:50],
	} {
		if _, err := Decode(b); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
	orphan := New()
	orphan.Put("/a/b", Node{})
	var file bytes.Buffer
	if err := orphan.Write(&file); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(jute.NewReader(&file)); !errors.Is(err, ErrDamaged) {
		t.Errorf("a znode without a parent: %v", err)
	}
}

// A server writes the ACLs first, so a snapshot may lack an ACL that a znode gets in the meantime.
func TestNewACLWhileTheSnapshotIsWritten(t *testing.T) {
	before := New()
	before.Put("/a", Node{Node: record.Node{ACL: znode.ReadACL}})
	var file bytes.Buffer
	if err := before.Write(&file); err != nil {
		t.Fatal(err)
	}
	b := file.Bytes()
	b[15]++ // the number of the only list
	tree, err := Read(jute.NewReader(bytes.NewReader(b)))
	if err != nil || tree.Whole() || len(tree.Node("/a").ACL) != 1 || tree.Node("/a").ACL[0].Perms != 0 {
		t.Fatalf("%+v, %v", tree, err)
	}
	acl := proto.AppendACL(jute.AppendString(nil, "/a"), znode.ReadACL)
	apply(t, tree, txn(1, 1, proto.OpSetACL, jute.AppendInt(acl, 1)))
	if !tree.Whole() || !reflect.DeepEqual(tree.Node("/a").ACL, znode.ReadACL) {
		t.Errorf("with the transaction that sets it: %+v", tree.Node("/a"))
	}
}

// A server whose locale is not UTF-8 computes different digests while the tree has a non-ASCII path.
func TestDigestOfAnotherLocale(t *testing.T) {
	tree := New()
	if tree.Agrees(tree.Digest() + 1) {
		t.Error("a wrong digest is right")
	}
	tree.Put("/é", Node{})
	strange := &Txn{Zxid: 1, Digested: true, Digest: 7}
	if tree.Apply(strange); strange.Digested {
		t.Error("the digest of a transaction is to be compared all the same")
	}
	if !tree.Agrees(tree.Digest() + 1) {
		t.Error("the digest of a server with another locale is wrong")
	}
	apply(t, tree, txn(1, 2, proto.OpDelete, jute.AppendString(nil, "/é")))
	if tree.Agrees(tree.Digest() + 1) {
		t.Error("a wrong digest is right when the path is gone")
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(txn(1, 1, proto.OpCreate, creates("/a", false, 1)))
	f.Add(txn(1, 1, proto.OpMulti, append(jute.AppendInt(nil, 1),
		part(proto.OpDelete, jute.AppendString(nil, "/a"))...)))
	f.Add(txn(1, 1, proto.OpCloseSession, jute.AppendStrings(nil, []string{"/a"})))
	f.Fuzz(func(t *testing.T, b []byte) {
		decoded, err := Decode(b)
		if err != nil {
			return
		}
		if tree := New(); len(tree.Apply(decoded)) > len(decoded.steps) || tree.Zxid != decoded.Zxid {
			t.Errorf("%+v became %+v", decoded, tree)
		}
	})
}

// OtherHashes finds the passwords that were hashed with another digestAlg.
func TestOtherHashes(t *testing.T) {
	tree := New()
	for p, id := range map[znode.Path]string{
		"/sha1":   "u:" + base64.StdEncoding.EncodeToString(make([]byte, 20)),
		"/sha256": "u:" + base64.StdEncoding.EncodeToString(make([]byte, 32)),
		"/none":   "u:word",
	} {
		acl := znode.ACL{Perms: znode.All, ID: znode.ID{Scheme: "digest", ID: id}}
		tree.Put(p, Node{Node: record.Node{ACL: []znode.ACL{acl}}})
	}
	if got := tree.OtherHashes(); !reflect.DeepEqual(got, []znode.Path{"/sha256"}) {
		t.Errorf("%q", got)
	}
}
