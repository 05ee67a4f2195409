package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// observers are the packages whose bugs must not stop a server.
var observers = slices.Concat(hbase, group{"internal/zkserver/history", "internal/zkserver/crash", "internal/web"})

// reviewed counts, by file, the places that start a goroutine without the supervisor.
var reviewed = map[string]int{
	// These use supervisor.Catch, and pass the panic on to the caller.
	"catalog/catalog.go": 1, "locate/locator.go": 1, "hbaserpc/client.go": 2,
	// These only set a deadline, or close or forget something.
	"hbaserpc/authenticate.go": 1, "internal/zkserver/crash/idleconn.go": 1, "internal/zkserver/crash/keepalive.go": 1,
	"internal/web/past.go": 3, "internal/monitor/monitor.go": 1, "internal/web/dashboard/crowd.go": 1,
	"internal/hbaseclient/webui.go": 1,
	// Only programs that play an HBase server run this.
	"hbaserpc/server.go": 3,
}

// unsupervised returns the places in a file where a panic would end the process, or be swallowed by a deferred wait.
func unsupervised(t *testing.T, text []byte) (lines []int) {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", text, 0)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if escapes(node) {
			lines = append(lines, positions.Position(node.Pos()).Line)
		}
	}
	return lines
}

func escapes(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.GoStmt:
		return true
	case *ast.DeferStmt:
		return filepath.Ext(types.ExprString(node.Call.Fun)) == ".Wait"
	case *ast.CallExpr:
		switch filepath.Ext(types.ExprString(node.Fun)) {
		case ".Go", ".TryGo":
			return len(node.Args) == 1 // the supervisor's take a context too
		case ".AfterFunc":
			return types.ExprString(node.Args[1]) != "cancel"
		case ".DoChan":
			return true
		}
	}
	return false
}

func TestObserversStaySupervised(t *testing.T) {
	goFiles(t, func(path string, text []byte) {
		name := strings.TrimPrefix(path, root+"/")
		if !observers.has(filepath.Dir(name)) || strings.HasSuffix(name, "_test.go") {
			return
		}
		if lines := unsupervised(t, text); len(lines) != reviewed[name] {
			t.Errorf("%s starts a goroutine or defers a Wait in lines %v; want %d such places: "+
				"use internal/base/supervisor", name, lines, reviewed[name])
		}
	})
}

func TestUnsupervisedFindsEachKind(t *testing.T) {
	got := unsupervised(t, []byte(`package p; func f() {
		go f()
		group.Go(f)
		defer group.Wait()
		time.AfterFunc(0, f)
		group.Go(ctx, f)
		context.AfterFunc(ctx, cancel)
	}`))
	if want := []int{2, 3, 4, 5}; !slices.Equal(got, want) {
		t.Errorf("found lines %v; want %v", got, want)
	}
}
