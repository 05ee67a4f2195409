package peer

import (
	"context"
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
	name := filepath.Base(file[:len(file)-len(".java")]) + ".class"
	return os.Symlink(filepath.Join(dir, name), filepath.Join(h.Dir, "conf", name))
}
