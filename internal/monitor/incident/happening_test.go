package incident

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Every kind of event has words, and a topic that a filter offers.
func TestEveryEventIsTold(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "../../../hbasemodel/event.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	kinds := 0
	ast.Inspect(file, func(n ast.Node) bool {
		spec, ok := n.(*ast.ValueSpec)
		if !ok || len(spec.Values) != 1 {
			return true
		}
		literal, ok := spec.Values[0].(*ast.BasicLit)
		if kind, is := spec.Type.(*ast.Ident); !ok || !is || kind.Name != "EventKind" {
			return true
		}
		text, err := strconv.Unquote(literal.Value)
		if err != nil {
			t.Fatal(err)
		}
		kinds++
		if told := wordings[hbasemodel.EventKind(text)]; told.words == "" || !slices.Contains(Topics, told.topic) {
			t.Errorf("%s is told as %+v", text, told)
		}
		return true
	})
	if kinds != len(wordings) || kinds < 30 {
		t.Errorf("%d kinds, %d tellings", kinds, len(wordings))
	}
}
