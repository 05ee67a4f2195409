package api

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// private matches the folders and files that users cannot import, or that are not meant for them.
var private = regexp.MustCompile(`(^|/)(internal|testdata|\.[^/]+)(/|$)|^(test|cmd|examples|deploy)(/|$)|_test\.go$`)

// TestNamesAreAddedOnPurpose requires each exported name to be in the last release or in added.txt. Only the first
// three words of a line there count, so a type may follow them.
func TestNamesAreAddedOnPurpose(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	known, now := exportedNames(t, releasedFiles(t, `\.go$`)), exportedNames(t, checkoutFiles(t))
	for _, line := range lines(read(t, "testdata/added.txt")) {
		words := strings.Fields(line)
		name := strings.Join(words[:min(3, len(words))], " ")
		if known[name] = true; !now[name] {
			t.Errorf("testdata/added.txt has %q; want only names that exist", line)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if !known[name] {
			t.Errorf("got a new exported name; unexport it, or add this line to testdata/added.txt:\n%s", name)
		}
	}
}

// checkoutFiles returns the text of the Go files in the checkout's public folders.
func checkoutFiles(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	peer.Need(t, fs.WalkDir(os.DirFS(checkout), ".", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && private.MatchString(file) {
			return fs.SkipDir
		}
		if strings.HasSuffix(file, ".go") {
			files[file] = read(t, path.Join(checkout, file))
		}
		return err
	}))
	return files
}

// exportedNames returns the exported names that the public packages among files declare, such as "election: method
// Term.Lost".
func exportedNames(t *testing.T, files map[string]string) map[string]bool {
	t.Helper()
	positions, packages := token.NewFileSet(), map[string][]*ast.File{}
	for file, text := range files {
		if !private.MatchString(file) {
			parsed, err := parser.ParseFile(positions, file, text, parser.ParseComments)
			peer.Need(t, err)
			packages[path.Dir(file)] = append(packages[path.Dir(file)], parsed)
		}
	}
	names := map[string]bool{}
	for dir, parsed := range packages {
		p, err := doc.NewFromFiles(positions, parsed, dir, doc.AllMethods)
		peer.Need(t, err)
		if dir == "." {
			dir = module
		}
		for _, name := range declaredNames(p) {
			names[dir+": "+name] = true
		}
	}
	if len(names) < 1000 {
		t.Fatalf("got %d exported names; want thousands", len(names))
	}
	return names
}

func declaredNames(p *doc.Package) (names []string) {
	values, funcs := slices.Concat(p.Consts, p.Vars), p.Funcs
	for _, t := range p.Types {
		values, funcs = slices.Concat(values, t.Consts, t.Vars), slices.Concat(funcs, t.Funcs)
		names = append(names, "type "+t.Name)
		for _, m := range t.Methods {
			names = append(names, "method "+t.Name+"."+m.Name)
		}
		kind, members := "field ", new(ast.FieldList)
		switch body := t.Decl.Specs[0].(*ast.TypeSpec).Type.(type) {
		case *ast.StructType:
			members = body.Fields
		case *ast.InterfaceType:
			kind, members = "method ", body.Methods
		}
		for _, m := range members.List {
			for _, name := range namesOf(m) {
				names = append(names, kind+t.Name+"."+name)
			}
		}
	}
	for _, v := range values {
		for _, name := range v.Names {
			if token.IsExported(name) {
				names = append(names, v.Decl.Tok.String()+" "+name)
			}
		}
	}
	for _, f := range funcs {
		names = append(names, "func "+f.Name)
	}
	return names
}

// namesOf returns the names of a field, or that of its type if it is embedded.
func namesOf(field *ast.Field) (names []string) {
	for _, name := range field.Names {
		names = append(names, name.Name)
	}
	if len(names) > 0 {
		return names
	}
	for node := range ast.Preorder(field.Type) {
		if name, ok := node.(*ast.Ident); ok && name.IsExported() {
			return []string{name.Name}
		}
	}
	return nil
}
