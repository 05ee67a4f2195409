package move

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestOnlyOneTakesOver lets two separate hquorum servers copy one ensemble. Only one may begin a move. It is killed
// after a follower has stopped, and after its restart the operator must confirm that this follower has stopped.
func TestOnlyOneTakesOver(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsemble(t)
	first, second := join(t, z), join(t, z)
	moving := beginMove(t, first)
	refused := func(h *peer.Hquorum, want string) {
		t.Helper()
		if err := h.Command(t.Context(), "move", "--data-dir", h.DataDir()); err == nil || !strings.Contains(err.Error(), want) {
			t.Fatalf("hquorum move: %v; want a refusal with %q", err, want)
		}
	}
	refused(second, "is about to replace this ZooKeeper")

	stopped, others := followerElsewhere(t, z)
	if err := errors.Join(stopped.Kill(), first.Signal(syscall.SIGKILL)); err != nil {
		t.Fatal(err)
	}
	if output := moving.failure(t); !strings.Contains(output, "stopped before it took over") {
		t.Errorf("the move ends with %q, want it to say that the server has stopped", output)
	}
	if err := first.Restart(); err != nil {
		t.Fatal(err)
	}
	name := "server." + z.Voters().Servers[slices.Index(z.servers, stopped)].ID
	refused(first, "add --stopped "+name)
	if err := first.Move(t.Context(), others, func(line string) { t.Log(line) }, "--stopped", name); err != nil {
		t.Fatal(err)
	}
}

// TestOneFileForThree follows the manual: the servers in zoo.cfg become the members, and `serve` copies the tree.
func TestOneFileForThree(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsemble(t)
	binary := peer.Current(t)
	dir, cfg := peer.Folder(t), ""
	hosts := []string{"127.38.0.1", "127.38.0.2", "127.38.0.3"} // for the peer ports, which are all 2380
	for i, address := range z.addresses() {
		cfg += fmt.Sprintf("server.%d=%s:2888:3888;%s\n", i+1, hosts[i], address)
	}
	run := func(args ...string) []byte {
		cmd := exec.CommandContext(t.Context(), binary, args...)
		cmd.Dir, cmd.Stderr = dir, t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("hquorum %q: %v", args, err)
		}
		return out
	}
	write := func(name string, content []byte) string {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	file := write("hquorum.yaml", run("join", "--zoo-cfg", write("zoo.cfg", []byte(cfg+"clientPort=2181\n")),
		"--secret-file", write("secret", run("secret")), "--print-config"))

	withCounters(t, z, func([]*counter) {
		members := make([]*peer.Hquorum, len(hosts))
		var starting errgroup.Group
		for i, host := range hosts {
			starting.Go(func() (err error) { // on one machine, each needs its own name and client port
				members[i], err = peer.StartHquorum(t.Context(), peer.HquorumOptions{
					Binary: binary, Addr: z.addresses()[i], Copies: true, Args: []string{"--config", file, "--name", host},
				})
				if err == nil {
					peer.Own(t, members[i])
				}
				return err
			})
		}
		if err := starting.Wait(); err != nil {
			t.Fatal(err)
		}
		if err := members[1].Move(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
			t.Fatal(err)
		}
		if err := members[1].Restart(); err != nil { // with the same file
			t.Fatal(err)
		}
		for _, m := range members {
			if _, err := former.Connect(m.Addr(), former.Session{Timeout: timeout}, 0); err != nil {
				t.Errorf("%s: %v; want it to serve", m.Addr(), err)
			}
		}
	})
}
