package peer

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/testkit/cachetest"
)

// classArchive is a class data sharing archive for one class path. It saves a JVM much of the CPU time of its start.
// The first cluster that starts on a machine records which classes its JVMs load, and later clusters map them.
type classArchive struct {
	classpath string
	dir       string // in the cache
	lists     string // where JVMs record their classes; empty if the archive exists
}

// openClassArchive returns the archive for classpath, which may not exist yet. Then JVMs record in the directory lists.
func openClassArchive(ctx context.Context, classpath, lists string) (classArchive, error) {
	release, err := exec.CommandContext(ctx, "java", "-Xinternalversion").Output()
	if err != nil {
		return classArchive{}, fmt.Errorf("ask java for its version: %w", err)
	}
	dir, err := cached(ctx, "archive", append(release, classpath...), func(string) error { return nil })
	a := classArchive{classpath: classpath, dir: dir}
	if !exists(a.file()) {
		a.lists = lists
	}
	return a, err
}

func (a classArchive) file() string { return filepath.Join(a.dir, "classes.jsa") }

// flags returns the JVM's flags. Its class path must begin with a.classpath, or it ignores the archive.
func (a classArchive) flags() []string {
	switch {
	case a.dir == "":
		return nil
	case a.lists != "":
		return []string{"-XX:DumpLoadedClassList=" + filepath.Join(a.lists, "classes-%p.list")}
	}
	return []string{"-XX:SharedArchiveFile=" + a.file(), "-Xlog:cds=off"}
}

// write makes the archive from what JVMs have recorded, unless it exists or another process is making it.
func (a classArchive) write(ctx context.Context, progress Progress) error {
	if a.lists == "" {
		return nil
	}
	unlock, err := cachetest.TryLock(a.file() + ".lock")
	if err != nil || unlock == nil {
		return err
	}
	defer unlock()
	if exists(a.file()) {
		return nil
	}
	progress.say("archiving the classes of HBase, so that it starts faster from now on")
	classes, err := recordedClasses(a.lists)
	if err != nil {
		return err
	}
	list, partial := filepath.Join(a.dir, "classes.list"), a.file()+".partial"
	if err := os.WriteFile(list, []byte(strings.Join(classes, "\n")+"\n"), 0o644); err != nil {
		return err
	}
	dump := exec.CommandContext(ctx, "java", "-Xshare:dump", "-XX:SharedClassListFile="+list,
		"-XX:SharedArchiveFile="+partial, "-cp", a.classpath)
	if out, err := dump.CombinedOutput(); err != nil {
		return fmt.Errorf("archive the classes of HBase: %w\n%s", err, lastLines(out, 10))
	}
	return os.Rename(partial, a.file())
}

// recordedClasses returns the complete lines of all lists in dir, each once, and without the ids that Java adds.
func recordedClasses(dir string) (classes []string, err error) {
	lists, err := filepath.Glob(filepath.Join(dir, "classes-*.list"))
	if err != nil {
		return nil, err
	}
	for _, list := range lists {
		text, err := os.ReadFile(list)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			if line, complete := strings.CutSuffix(line, "\n"); complete && !strings.Contains(line, " source: ") {
				class, _, _ := strings.Cut(line, " id: ")
				classes = append(classes, class)
			}
		}
	}
	slices.Sort(classes)
	return slices.Compact(classes), nil
}
