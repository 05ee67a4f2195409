package audit

import (
	"bytes"
	"io"
	"net/netip"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
)

func request(op tree.Op) *tree.Request {
	id := auth.NewRegistry(auth.Options{}).Connect(netip.MustParseAddr("10.0.0.1"))
	return &tree.Request{Session: 0xab, Identity: &id, Op: op}
}

// ownMessages returns the lines of text without times, levels and client identities.
func ownMessages(text string) (all []string) {
	for line := range strings.Lines(text) {
		_, message, _ := strings.Cut(line, "Logger: ")
		all = append(all, strings.TrimPrefix(strings.TrimSuffix(message, "\n"), "session=0xab\tuser=10.0.0.1\tip=10.0.0.1\t"))
	}
	return all
}

// TestOwnLines covers the lines that ZooKeeper does not have. test/compat/acl compares all others with ZooKeeper's.
func TestOwnLines(t *testing.T) {
	bad, unknown := &commit.Outcome{Result: tree.Result{Err: tree.ErrBadArguments}}, &commit.Outcome{Err: store.ErrUnknown}
	multi := tree.Multi{Ops: []tree.Op{tree.Delete{Path: "/a"}, tree.Check{Path: "/b"}, tree.SetData{Path: "/c"}}}
	for _, c := range []struct {
		op   tree.Op
		out  *commit.Outcome
		want []string
	}{
		{tree.Create{Path: "/a\tresult=success\n2026\u2028\r\x1b[2J\u0085\xff", Mode: 9}, bad, []string{"operation=create\tznode=/a?result=success?2026???[2J?\ufffd\tresult=failure"}},
		{tree.SetACL{Path: "/a"}, bad, []string{"operation=setAcl\tznode=/a\tresult=failure"}},
		{tree.DeleteContainer{Path: "/a"}, bad, []string{"operation=delete\tznode=/a\tresult=failure"}},
		{tree.Create{Path: "/a"}, unknown, []string{"operation=create\tznode=/a\tznode_type=persistent\tresult=invoked"}},
		{tree.Create{Path: "/a"}, &commit.Outcome{Err: commit.ErrBlocked}, []string{"operation=create\tznode=/a\tznode_type=persistent\tresult=failure"}},
		{multi, unknown, []string{"operation=delete\tznode=/a\tresult=invoked", "operation=setData\tznode=/c\tresult=invoked"}},
	} {
		var to bytes.Buffer
		log := New(&to, "hq", zerolog.Nop())
		log.Started()
		Write(log, request(c.op), c.out)
		if err := log.Close(); err != nil {
			t.Fatal(err)
		}
		if got := ownMessages(to.String())[1:]; strings.Join(got, "\n") != strings.Join(c.want, "\n") {
			t.Errorf("%+v: %q, want %q", c.op, got, c.want)
		}
	}
}

func BenchmarkWrite(b *testing.B) {
	log := New(io.Discard, "hq", zerolog.Nop())
	defer log.Close()
	r, out := request(tree.SetData{Path: "/hbase/meta-region-server"}), &commit.Outcome{Result: tree.Result{Path: "/hbase/meta-region-server"}}
	b.ReportAllocs()
	for b.Loop() {
		Write(log, r, out)
	}
}
