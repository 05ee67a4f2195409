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

// go doc does not show the fields of an internal type, so a reader could not learn what such a signature means.
func TestPublicSignaturesNameNoInternalType(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	for file, text := range checkoutFiles(t) {
		if private.MatchString(file) {
			continue
		}
		if got := internalTypes(t, text); len(got) > 0 {
			t.Errorf("%s has the internal types %v in exported fields or signatures; want public types", file, got)
		}
	}
	const sample = `package p
		import ("time"; "m/internal/a"; c "m/internal/b")
		type Handle a.Engine
		type Answer struct { Rows []*c.Row; At time.Time; hidden a.State; *a.Embedded }
		func New(a.Option) *Handle { return (*Handle)(a.New()) }
		func (h *hidden) Get() a.State`
	if got, want := internalTypes(t, sample), []string{"c.Row", "a.Embedded", "a.Option"}; !slices.Equal(got, want) {
		t.Errorf("got %v in the sample; want %v", got, want)
	}
}

// internalTypes returns the internal types in the exported fields and signatures of a file.
func internalTypes(t *testing.T, text string) (names []string) {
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
	ast.FileExports(file)
	inspect := func(fields ast.Node) {
		for node := range ast.Preorder(fields) {
			if selector, ok := node.(*ast.SelectorExpr); ok && internal[types.ExprString(selector.X)] {
				names = append(names, types.ExprString(selector))
			}
		}
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			if node.Recv == nil || len(namesOf(&ast.Field{Type: node.Recv.List[0].Type})) > 0 {
				inspect(node.Type)
			}
		case *ast.FieldList:
			inspect(node)
		case *ast.ValueSpec:
		default:
			return true
		}
		return false
	})
	return names
}
