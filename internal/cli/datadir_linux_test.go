package cli

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/server/local"
)

// serviceWith returns a service with these files. An empty text stands for a missing file.
func serviceWith(t *testing.T, yaml, variables string) config.Service {
	t.Helper()
	dir := t.TempDir()
	s := config.Service{File: dir + "/hquorum.yaml", EnvFile: dir + "/hquorum.env", Dir: dir + "/state"}
	for name, text := range map[string]string{s.File: yaml, s.EnvFile: variables} {
		if text == "" {
			continue
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func wantHome(t *testing.T, what string, m machine, s config.Service, want string) {
	t.Helper()
	if h, err := m.home(s); err == nil && h.dir != want || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %s, %v; want %s", what, h.dir, err, want)
	}
}

func TestHomeWithoutAServer(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir(config.DefaultDataDir, 0o700); err != nil {
		t.Fatal(err)
	}
	wantHome(t, "a trial", bare, serviceWith(t, "", ""), config.DefaultDataDir)
	wantHome(t, "a service", bare, serviceWith(t, "data-dir: /srv/q/", "# HQUORUM_DATA_DIR=/no"), "/srv/q")
	wantHome(t, "its variable", bare, serviceWith(t, "data-dir: /srv/q", `HQUORUM_DATA_DIR="/srv/v"`), "/srv/v")
	wantHome(t, "a broken file", bare, serviceWith(t, "data-dir: [", ""), "cannot tell where")
	removed := serviceWith(t, "", "")
	removed.Dir = t.TempDir()
	wantHome(t, "only its directory", bare, removed, removed.Dir)
}

func TestHomeOfRunningServers(t *testing.T) {
	none, stopped := serviceWith(t, "", ""), serviceWith(t, "data-dir: /srv/q", "")
	m, addresses := localQuorums(t, "")
	wantHome(t, "the only one", m, stopped, "/data/"+addresses[0])
	m.servers, m.waiters = m.waiters, m.servers
	wantHome(t, "one that waits for its port", m, stopped, "/data/"+addresses[0])

	m, addresses = localQuorums(t, "", "")
	wantHome(t, "two", m, none, "several servers")
	m.usual = addresses[1]
	wantHome(t, "the usual port", m, none, "/data/"+addresses[1])
	wantHome(t, "the service", m, serviceWith(t, "data-dir: /data/"+addresses[0], ""), "/data/"+addresses[0])
}

func TestHomeOfAServerThatHangs(t *testing.T) {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	socket, err := local.Listen([]net.Addr{port.Addr()})
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	wantHome(t, "no answer", machineWith(port.Addr().String()), serviceWith(t, "", ""), "has not answered")
}

func TestWhereTheTreeIs(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "SEEN"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	ownEtcd, err := serviceWith(t, "etcd-endpoints: [e1:2379, e2:2379]\nprefix: /q/\ndata-dir: "+dir, "").Storage()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		home
		how        approach
		args, want string
	}{
		{home{dir: dir, storage: ownEtcd}, byAsking, "", "etcd at e1:2379,e2:2379 under /q/<nil>"},
		{home{dir: dir, storage: ownEtcd}, directly, "--prefix=/other/", "under /other/<nil>"},
		{home{dir: dir, storage: ownEtcd, running: true}, directly, "", "under /q/<nil>"},
		{home{dir: dir, storage: ownEtcd, running: true}, byAsking, "", dir + "<nil>"},
		{home{dir: dir}, directly, "", "give its --etcd-endpoints"},
		{home{dir: dir + "/new"}, directly, "", dir + "/new<nil>"},
	} {
		var p storageOptions
		p.register(&cobra.Command{})
		if err := p.own.Parse(strings.Fields(c.args)); err != nil {
			t.Fatal(err)
		}
		err := p.settle(c.home, c.how)
		if got := fmt.Sprint(p.options.Location(), err); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s; want %s", c, got, c.want)
		}
	}
}
