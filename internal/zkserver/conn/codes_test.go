package conn

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
)

// Every error that package tree declares has ZooKeeper's code.
func TestEveryTreeErrorHasZooKeepersCode(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "../tree/errors.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	declared := 0
	ast.Inspect(file, func(n ast.Node) bool {
		if v, ok := n.(*ast.ValueSpec); ok && strings.HasPrefix(v.Names[0].Name, "Err") {
			declared++
		}
		return true
	})
	want := map[error]proto.Code{
		tree.ErrNoNode: proto.NoNode, tree.ErrNodeExists: proto.NodeExists, tree.ErrNotEmpty: proto.NotEmpty,
		tree.ErrNoAuth: proto.NoAuth, tree.ErrBadVersion: proto.BadVersion, tree.ErrBadArguments: proto.BadArguments,
		tree.ErrInvalidACL: proto.InvalidACL, tree.ErrNoChildrenForEphemerals: proto.NoChildrenForEphemerals,
		tree.ErrSessionExpired: proto.SessionExpired, tree.ErrSessionMoved: proto.SessionMoved,
		tree.ErrRuntimeInconsistency: proto.RuntimeInconsistency, tree.ErrUnimplemented: proto.Unimplemented,
		tree.ErrQuotaExceeded: proto.QuotaExceeded, tree.ErrTooLarge: proto.BadArguments, tree.ErrSessionExists: proto.SystemError,
	}
	if declared != len(want) {
		t.Errorf("%d errors are declared, %d are known here", declared, len(want))
	}
	for err, code := range want {
		if got := codeOf(fmt.Errorf("wrapped: %w", err)); got != code {
			t.Errorf("%v: %v, want %v", err, got, code)
		}
	}
	if codeOf(nil) != proto.OK || codeOf(fmt.Errorf("other")) != proto.SystemError {
		t.Error("nil or an unknown error has a wrong code")
	}
}
