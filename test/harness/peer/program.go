package peer

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
)

// Program is a Java program that runs on a set of jars (see Classpath).
type Program struct {
	Jars string
	// Before is a colon-separated list of directories that precede the jars on the class path.
	Before string
	// Dir is the working directory. The output goes to Name.log there.
	Dir, Name string
	HeapMB    int
	Env       []string // added to this process's environment
	Enter     []string // a prefix of the command, such as that of a lab.Machine
}

// Start starts the program. args are the JVM's flags, the class, and its arguments.
func (p Program) Start(ctx context.Context, progress Progress, args ...string) (*Process, error) {
	jars, err := Classpath(ctx, p.Jars, progress)
	if err != nil {
		return nil, err
	}
	command := slices.Concat(p.Enter, []string{"java"}, javaFlags(p.HeapMB),
		[]string{"-cp", strings.Trim(p.Before+":"+jars, ":")}, args)
	return startProcess(p.Name, filepath.Join(p.Dir, p.Name+".log"), p.Dir, p.Env, command...)
}
