package disks

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// waitLimit is how long anything may take before it counts as a hang.
const waitLimit = time.Minute

var openACL = zk.WorldACL(zk.PermAll)

func TestMain(m *testing.M) {
	lab.EnterDisk()
	m.Run()
}

// startQuorum starts a single server or a cluster.
func startQuorum(t *testing.T, size int) []*peer.Hquorum {
	t.Helper()
	return startWith(t, size, peer.HquorumOptions{Admin: true})
}

func startWith(t *testing.T, size int, options peer.HquorumOptions) []*peer.Hquorum {
	t.Helper()
	servers := peer.Serve(t, size, options)
	t.Cleanup(func() { each(t, servers, (*peer.Hquorum).Kill) }) // a damaged server need not stop cleanly
	return servers
}

// each calls do for every server, and ends the test on an error.
func each(t *testing.T, servers []*peer.Hquorum, do func(*peer.Hquorum) error) {
	t.Helper()
	for _, s := range servers {
		if err := do(s); err != nil {
			t.Fatal(err)
		}
	}
}

func connect(s *peer.Hquorum) (*zk.Conn, error) {
	conn, _, err := zk.Connect([]string{s.Addr()}, 10*time.Second, peer.Silent)
	return conn, err
}

// errExited means that the server's process has exited.
var errExited = errors.New("the server has ended")

// withClient calls do with a client of s until it succeeds or the server exits.
func withClient(ctx context.Context, s *peer.Hquorum, do func(*zk.Conn) error) error {
	for end := time.Now().Add(waitLimit); ; time.Sleep(50 * time.Millisecond) {
		err := s.Ready(ctx, time.Until(end))
		if err == nil {
			err = withClientOnce(s, do)
		}
		switch {
		case err == nil:
			return nil
		case !s.Alive():
			return errExited
		case time.Now().After(end):
			return fmt.Errorf("it neither answers nor ends within %v: %w", waitLimit, err)
		}
	}
}

func withClientOnce(s *peer.Hquorum, do func(*zk.Conn) error) error {
	conn, err := connect(s)
	if err != nil {
		return err
	}
	defer conn.Close()
	return do(conn)
}

// tree holds the data of the children of /t, by their paths.
type tree map[string]string

// readTree returns a server's current tree, which is empty if /t does not exist.
func readTree(ctx context.Context, s *peer.Hquorum) (all tree, err error) {
	err = withClient(ctx, s, func(conn *zk.Conn) error {
		all = tree{}
		if _, err := conn.Sync("/"); err != nil {
			return err
		}
		names, _, err := conn.Children("/t")
		if errors.Is(err, zk.ErrNoNode) {
			return nil
		}
		for _, name := range names {
			data, _, err := conn.Get("/t/" + name)
			if err != nil {
				return err
			}
			all["/t/"+name] = string(data)
		}
		return err
	})
	return all, err
}

// lacks returns an error for the first znode of want that is missing or different.
func (got tree) lacks(want tree) error {
	for path, data := range want {
		if has, ok := got[path]; !ok || has != data {
			return fmt.Errorf("%s exists: %v, with %.40q; want %.40q", path, ok, has, data)
		}
	}
	return nil
}

// ensure creates a znode unless it exists.
func ensure(conn *zk.Conn, path, data string) error {
	if _, err := conn.Create(path, []byte(data), 0, openACL); !errors.Is(err, zk.ErrNodeExists) {
		return err
	}
	return nil
}

// runHistory runs `hquorum history` for /t.
func runHistory(ctx context.Context, s *peer.Hquorum) error {
	return s.Command(ctx, "history", "/t", "--admin", "http://"+s.AdminAddr(), "--timeout", waitLimit.String())
}

// run runs a program, and returns its output.
func run(command ...string) (string, error) {
	out, err := exec.Command(command[0], command[1:]...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", strings.Join(command, " "), err, out)
	}
	return string(out), nil
}
