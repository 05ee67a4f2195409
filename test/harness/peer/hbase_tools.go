package peer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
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

// HBCK2 runs what `hbase hbck -j hbase-hbck2.jar` runs.
func (h *HBase) HBCK2(ctx context.Context, args ...string) error {
	jars, err := Classpath(ctx, "hbck2", h.options.Progress)
	if err != nil {
		return err
	}
	command := h.Java(256, "org.apache.hbase.HBCK2")
	command[len(command)-2] += ":" + jars
	out, err := exec.CommandContext(ctx, command[0], append(command[1:], args...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("HBCK2 %s: %w\n%s", args, err, lastLines(out, 20))
	}
	return nil
}
