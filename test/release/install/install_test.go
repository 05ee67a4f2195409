package install

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// machine is an empty home directory, which gets the sources from a local clone.
type machine struct {
	*testing.T
	home string
	env  []string
}

func newMachine(t *testing.T) *machine {
	t.Helper()
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	m := &machine{T: t, home: t.TempDir()}
	clone := filepath.Join(m.home, "hquorum.git")
	m.env = append(os.Environ(), "GOBIN="+m.home, "GOFLAGS=", "GOPRIVATE=github.com/hquorum",
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+clone+".insteadOf", "GIT_CONFIG_VALUE_0=https://github.com/hquorum/hquorum")
	m.run(m.home, "git", "clone", "--quiet", "--bare", root, clone)
	return m
}

func (m *machine) run(dir string, command ...string) string {
	m.Helper()
	cmd := exec.CommandContext(m.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Env = dir, m.env
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.Fatalf("%v: %v: %s", command, err, out)
	}
	return string(out)
}

// latest returns the clone's HEAD commit.
func (m *machine) latest() string {
	return strings.TrimSpace(m.run(m.home, "git", "-C", filepath.Join(m.home, "hquorum.git"), "rev-parse", "HEAD"))
}

// TestGoInstallRecordsVersionAndCommit checks that a binary from go install reports its version and commit.
func TestGoInstallRecordsVersionAndCommit(t *testing.T) {
	suite.In(t, suite.Packages)
	m := newMachine(t)
	commit := m.latest()
	m.run(m.home, "go", "install", "github.com/hquorum/hquorum/cmd/hquorum@"+commit)
	out := m.run(m.home, filepath.Join(m.home, "hquorum"), "version")
	if !strings.HasPrefix(out, "hquorum "+version.Number+" ") || !strings.HasSuffix(out, " "+commit[:12]+"\n") {
		t.Errorf("of commit %s it says %s", commit, out)
	}
}

// TestGoGetBuildsAWorkingProgram checks that a program in an empty module can serve a quorum and become its master.
func TestGoGetBuildsAWorkingProgram(t *testing.T) {
	suite.In(t, suite.Packages)
	m := newMachine(t)
	if err := os.WriteFile(filepath.Join(m.home, "main.go"), []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	m.run(m.home, "go", "mod", "init", "example.com/mine")
	m.run(m.home, "go", "get", "github.com/hquorum/hquorum@"+m.latest())
	m.run(m.home, "go", "mod", "tidy")
	if out := m.run(m.home, "go", "run", "."); !strings.Contains(out, "in office") {
		t.Error(out)
	}
}

const program = `package main

import (
	"context"
	"fmt"
	"log"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

func main() {
	ctx := context.Background()
	q, err := hquorum.Open(ctx, hquorum.Options{Dir: "data"})
	if err != nil {
		log.Fatal(err)
	}
	defer q.Close()
	session, err := q.Session(ctx)
	if err != nil {
		log.Fatal(err)
	}
	candidate, err := q.Election(session, election.Options{Server: payload.ServerName{Host: "here", Port: 1, StartCode: 1}})
	if err != nil {
		log.Fatal(err)
	}
	if _, err := candidate.Campaign(ctx); err != nil {
		log.Fatal(err)
	}
	fmt.Println("in office")
}
`
