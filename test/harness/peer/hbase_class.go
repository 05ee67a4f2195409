package peer

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// AddClass compiles a Java file, and puts it on the class path of the cluster's servers and of its Driver.
func (h *HBase) AddClass(ctx context.Context, file string) error {
	source, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	dir, err := CompileJava(ctx, filepath.Base(file), source, h.classpath)
	if err != nil {
		return err
	}
	return fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		if filepath.Ext(name) != ".class" {
			return err
		}
		link := filepath.Join(h.Dir, "conf", name)
		return errors.Join(os.MkdirAll(filepath.Dir(link), 0o750), os.Symlink(filepath.Join(dir, name), link))
	})
}
