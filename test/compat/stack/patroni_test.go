package stack

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestPatroniPromotesTheReplica checks that the quorum decides which of two PostgreSQL servers is the primary.
func TestPatroniPromotesTheReplica(t *testing.T) {
	suite.In(t, suite.Stack)
	s := newScenario(t, "")
	patroni, err := peer.InstallPatroni(t.Context(), s.Dir, s.progress)
	if err != nil {
		t.Fatal(err)
	}
	start := func(name string) *database {
		t.Helper()
		n := &database{scenario: s, port: s.port(), data: filepath.Join(s.Dir, name), programs: patroni.Programs}
		var err error
		n.process, err = patroni.Start(name, strings.NewReplacer("NAME", name, "QUORUM", s.quorum.Addr(), "REST", s.port(), "PORT", n.port, "DIR", s.Dir, "PROGRAMS", n.programs).Replace(`
scope: mine
name: NAME
restapi: {listen: "127.0.0.1:REST", connect_address: "127.0.0.1:REST"}
zookeeper: {hosts: ["QUORUM"]}
bootstrap:
  dcs: {ttl: 20, loop_wait: 3, retry_timeout: 8}
  initdb: [{encoding: UTF8}, {auth: trust}, {locale: C}]
  pg_hba: ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"]
postgresql:
  listen: 127.0.0.1:PORT
  connect_address: 127.0.0.1:PORT
  data_dir: DIR/NAME
  bin_dir: PROGRAMS
  pgpass: DIR/NAME.pgpass
  authentication: {superuser: {username: postgres, password: x}, replication: {username: replicator, password: x}}
  parameters: {unix_socket_directories: DIR, shared_buffers: 16MB}
`))
		if err != nil {
			t.Fatal(err)
		}
		peer.EndWith(t, n.kill)
		return n
	}
	leads := func(name string) {
		t.Helper()
		s.await("the "+name+" one leads", func() string {
			if now := s.data("/service/mine/leader"); now != name {
				return fmt.Sprintf("%q does", now)
			}
			return ""
		})
	}
	first := start("first")
	leads("first")
	second := start("second")
	s.await("it takes writes", func() string { return first.failure("CREATE TABLE notes (text TEXT)") })
	copied := func(text string) {
		t.Helper()
		first.sql("INSERT INTO notes VALUES ('" + text + "')")
		s.await("the other one has what was written "+text, func() string {
			out, err := second.query("SELECT text FROM notes")
			if err != nil || !strings.Contains(out, text) {
				return fmt.Sprintf("%s, %v", out, err)
			}
			return ""
		})
	}
	copied("at first")

	s.restart()
	before := s.data("/service/mine/status")
	copied("after a restart of the quorum")
	s.await("the primary says how far it is", func() string {
		if now := s.data("/service/mine/status"); now == before {
			return now
		}
		return ""
	})
	leads("first")

	if err := first.kill(); err != nil {
		t.Fatal(err)
	}
	leads("second")
	s.await("it takes writes", func() string { return second.failure("INSERT INTO notes VALUES ('after a death')") })
	s.awaitListed("Patroni", "second", 1)
	if out := second.sql("SELECT count(*) FROM notes"); out != "3" {
		t.Errorf("it has %s notes", out)
	}
}

// database is a PostgreSQL server with its Patroni.
type database struct {
	*scenario
	process              *peer.Process
	port, data, programs string
}

// query runs a statement, and returns its result or its error message.
func (d *database) query(statement string) (string, error) {
	out, err := exec.CommandContext(d.Context(), filepath.Join(d.programs, "psql"), "-h", "127.0.0.1", "-p", d.port, "-U", "postgres", "-Atc", statement).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// failure runs a statement, and returns why it failed, or "" if it succeeded.
func (d *database) failure(statement string) string {
	out, err := d.query(statement)
	if err != nil {
		return err.Error() + ": " + out
	}
	return ""
}

func (d *database) sql(statement string) string {
	d.Helper()
	out, err := d.query(statement)
	if err != nil {
		d.Fatalf("%s failed: %v: %s", statement, err, out)
	}
	return out
}

// kill ends both Patroni and PostgreSQL, as if their machine had died.
func (d *database) kill() error {
	if err := d.process.Kill(); err != nil {
		return err
	}
	for end := time.Now().Add(waitLimit); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		text, err := os.ReadFile(filepath.Join(d.data, "postmaster.pid")) // removed when it exits
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		line, _, _ := strings.Cut(string(text), "\n")
		pid, err := strconv.Atoi(line)
		if err != nil {
			return err
		}
		if err := syscall.Kill(pid, syscall.SIGQUIT); err != nil && !errors.Is(err, syscall.ESRCH) {
			return err
		}
	}
	return errors.New("a PostgreSQL does not end")
}
