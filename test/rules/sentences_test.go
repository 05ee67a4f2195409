package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	search = regexp.MustCompile(`^strings\.(Contains|Has(Pre|Suf)fix|Cut(Prefix|Suffix)?|(Last)?Index|Count|Replace(All)?)$`)
	// sentence matches the source of a string with several words, or of an error or a field that holds such text.
	sentence = regexp.MustCompile(`"[^"]*[a-z:;] [^"]*"|\.Error\(\)|Problem\b|` +
		`\.(Unready|Summary|Message|Explanation|Reason|Why|Note|Headline|Failure)\b`)
)

// readers are the files that may search sentences, by reason.
var readers = map[string]group{}

// A verdict that depends on a sentence changes when somebody improves the wording.
func TestNoLogicSearchesSentences(t *testing.T) {
	allowed, searching := group(slices.Concat(slices.Collect(maps.Values(readers))...)), []string{}
	goFiles(t, func(path string, text []byte) {
		name := strings.TrimPrefix(filepath.ToSlash(path), root+"/")
		if strings.HasSuffix(name, "_test.go") || !product.has(filepath.Dir(name)) {
			return
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			call, is := node.(*ast.CallExpr)
			if !is || !search.MatchString(types.ExprString(call.Fun)) {
				continue
			}
			if !slices.ContainsFunc(call.Args[:2], func(e ast.Expr) bool { return sentence.MatchString(types.ExprString(e)) }) {
				continue
			}
			if searching = append(searching, name); !allowed.has(name) {
				t.Errorf("%s has %s; want it to ask a type, a field or errors.Is", name, types.ExprString(call))
			}
		}
	})
	for _, name := range allowed {
		if !slices.ContainsFunc(searching, group{name}.has) {
			t.Errorf("%s searches no sentence; want it to leave the list of readers", name)
		}
	}
}
