// Command generate writes the Go code of all .proto files below a directory:
//
//	generate PROTOS OUT
//
// protoc-gen-go has the version that the module around PROTOS requires.
package main

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/protoutil"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/pluginpb"
)

// options make protoc-gen-go write directly into OUT, instead of a subdirectory named after the import path.
const options = "module=github.com/hquorum/hquorum/internal/hbase/pb"

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: generate PROTOS OUT")
		os.Exit(2)
	}
	if err := generate(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

func generate(protos, out string) error {
	request, err := compile(protos)
	if err != nil {
		return err
	}
	in, err := proto.Marshal(request)
	if err != nil {
		return err
	}
	plugin := exec.Command("go", "run", "google.golang.org/protobuf/cmd/protoc-gen-go")
	plugin.Dir = protos
	plugin.Stdin, plugin.Stderr = bytes.NewReader(in), os.Stderr
	answer, err := plugin.Output()
	if err != nil {
		return fmt.Errorf("protoc-gen-go: %w", err)
	}
	var response pluginpb.CodeGeneratorResponse
	if err := proto.Unmarshal(answer, &response); err != nil {
		return err
	}
	if response.Error != nil {
		return fmt.Errorf("protoc-gen-go: %s", response.GetError())
	}
	for _, file := range response.File {
		if err := os.WriteFile(filepath.Join(out, file.GetName()), []byte(file.GetContent()), 0o644); err != nil {
			return err
		}
	}
	return nil
}

func compile(protos string) (*pluginpb.CodeGeneratorRequest, error) {
	request := &pluginpb.CodeGeneratorRequest{Parameter: new(options)}
	root := os.DirFS(protos)
	err := fs.WalkDir(root, ".", func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".proto") {
			request.FileToGenerate = append(request.FileToGenerate, path)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	compiler := protocompile.Compiler{
		Resolver:       &protocompile.SourceResolver{ImportPaths: []string{protos}},
		SourceInfoMode: protocompile.SourceInfoStandard,
	}
	files, err := compiler.Compile(context.Background(), request.FileToGenerate...)
	if err != nil {
		return nil, err
	}
	// Each file must come after the files that it imports.
	added := map[string]bool{}
	var add func(linker.File)
	add = func(file linker.File) {
		for i := range file.Imports().Len() {
			add(files.FindFileByPath(file.Imports().Get(i).Path()))
		}
		if !added[file.Path()] {
			added[file.Path()] = true
			request.ProtoFile = append(request.ProtoFile, protoutil.ProtoFromFileDescriptor(file))
		}
	}
	for _, file := range files {
		add(file)
	}
	return request, nil
}
