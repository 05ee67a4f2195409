package api

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// An alias of an internal type makes all its fields public, but go doc shows none of them.
func TestNoAliasOfAnInternalType(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	for file, text := range checkedOut(t) {
		if private.MatchString(file) {
			continue
		}
		if got := internalAliases(t, text); len(got) > 0 {
			t.Errorf("%s has the aliases %v of internal types; want none", file, got)
		}
	}
	const sample = `package p
		import ("time"; "m/internal/a"; c "m/internal/b")
		type (A = a.T; B = []*c.T; Public = time.Time; Defined a.T; hidden = a.T)`
	if got, want := internalAliases(t, sample), []string{"A", "B"}; !slices.Equal(got, want) {
		t.Errorf("got the aliases %v in the sample; want %v", got, want)
	}
}

// internalAliases returns the exported aliases of a file that mention an internal package.
func internalAliases(t *testing.T, text string) (names []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	peer.Need(t, err)
	internal := map[string]bool{}
	for _, spec := range file.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		name := path.Base(imported)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		internal[name] = strings.Contains(imported, "/internal/")
	}
	isInternal := func(n ast.Node) bool {
		selector, ok := n.(*ast.SelectorExpr)
		return ok && internal[types.ExprString(selector.X)]
	}
	for node := range ast.Preorder(file) {
		spec, ok := node.(*ast.TypeSpec)
		if ok && spec.Assign.IsValid() && spec.Name.IsExported() &&
			slices.ContainsFunc(slices.Collect(ast.Preorder(spec.Type)), isInternal) {
			names = append(names, spec.Name.Name)
		}
	}
	return names
}
