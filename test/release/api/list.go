package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/hquorum/hquorum"

// private matches the packages that users cannot import, or that are not meant for them.
var private = regexp.MustCompile(`/internal(/|$)|^` + module + `/(test|cmd|examples|deploy)(/|$)`)

// List returns a line for everything that the public packages of the module in dir export, sorted.
func List(dir string) ([]string, error) {
	all, err := goList(dir, "./...")
	if err != nil {
		return nil, err
	}
	paths := slices.DeleteFunc(strings.Fields(all), private.MatchString)
	files, err := exports(dir, paths)
	if err != nil {
		return nil, err
	}
	read := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(files[path]) })
	var lines []string
	for _, p := range paths {
		pkg, err := read.Import(p)
		if err != nil {
			return nil, err
		}
		for _, name := range pkg.Scope().Names() {
			if o := pkg.Scope().Lookup(name); o.Exported() {
				for _, line := range describe(o) {
					line = strings.ReplaceAll(line, "/internal/hbase/incident.", "/lookout.") // which has aliases
					lines = append(lines, strings.ReplaceAll(p+": "+line, module+"/", ""))
				}
			}
		}
	}
	slices.Sort(lines)
	return lines, nil
}

func goList(dir string, args ...string) (string, error) {
	list := exec.Command("go", append([]string{"list"}, args...)...)
	list.Dir, list.Stderr = dir, os.Stderr
	out, err := list.Output()
	if err != nil {
		return "", fmt.Errorf("go list: %w", err)
	}
	return string(out), nil
}

// exports compiles the packages, and returns the export data file of each of them and of their dependencies.
func exports(dir string, paths []string) (map[string]string, error) {
	out, err := goList(dir, append([]string{"-export", "-deps", "-json=ImportPath,Export"}, paths...)...)
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	for dec := json.NewDecoder(strings.NewReader(out)); ; {
		var p struct{ ImportPath, Export string }
		switch err := dec.Decode(&p); {
		case errors.Is(err, io.EOF):
			return files, nil
		case err != nil:
			return nil, err
		}
		files[p.ImportPath] = p.Export
	}
}

// describe lists what a program can rely on about o: its type and, if o is a type, each field and
// method. All methods of an interface are on one line, because an implementation needs them all.
func describe(o types.Object) []string {
	text := func(t types.Type) string { return types.TypeString(unnamed(t), nil) }
	named, ok := o.(*types.TypeName)
	if !ok {
		kind := strings.ToLower(strings.TrimPrefix(fmt.Sprintf("%T", o), "*types."))
		return []string{fmt.Sprintf("%s %s %s", kind, o.Name(), text(o.Type()))}
	}
	var lines []string
	switch u := o.Type().Underlying().(type) {
	case *types.Struct:
		lines = append(lines, "type "+o.Name()+" struct")
		for f := range u.Fields() {
			if f.Exported() {
				lines = append(lines, fmt.Sprintf("field %s.%s %s", o.Name(), f.Name(), text(f.Type())))
			}
		}
	default:
		lines = append(lines, fmt.Sprintf("type %s %s", o.Name(), text(u)))
	}
	if !types.IsInterface(named.Type()) {
		all := types.NewMethodSet(types.NewPointer(named.Type()))
		for m := range all.Methods() {
			if m.Obj().Exported() {
				lines = append(lines, fmt.Sprintf("method %s.%s %s", o.Name(), m.Obj().Name(), text(m.Type())))
			}
		}
	}
	return lines
}

// unnamed returns a function type without the names of its parameters and results, which no program relies on.
func unnamed(t types.Type) types.Type {
	f, ok := t.(*types.Signature)
	if !ok || f.TypeParams().Len() > 0 {
		return t
	}
	without := func(list *types.Tuple) *types.Tuple {
		var all []*types.Var
		for v := range list.Variables() {
			all = append(all, types.NewParam(token.NoPos, nil, "", v.Type()))
		}
		return types.NewTuple(all...)
	}
	return types.NewSignatureType(nil, nil, nil, without(f.Params()), without(f.Results()), f.Variadic())
}
