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

func wantDefaultDir(t *testing.T, what string, m machine, s config.Service, want string) {
	t.Helper()
	if h, err := m.findDefaultDir(s); err == nil && h.dir != want ||
		err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %s, %v; want %s", what, h.dir, err, want)
	}
}

func TestDefaultDirWithoutAServer(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir(config.DefaultDataDir, 0o700); err != nil {
		t.Fatal(err)
	}
	wantDefaultDir(t, "a trial", bare, serviceWith(t, "", ""), config.DefaultDataDir)
	wantDefaultDir(t, "a service", bare, serviceWith(t, "data-dir: /srv/q/", "# HQUORUM_DATA_DIR=/no"), "/srv/q")
	wantDefaultDir(t, "its variable", bare, serviceWith(t, "data-dir: /srv/q", `HQUORUM_DATA_DIR="/srv/v"`), "/srv/v")
	wantDefaultDir(t, "a broken file", bare, serviceWith(t, "data-dir: [", ""), "cannot tell where")
	removed := serviceWith(t, "", "")
	removed.Dir = t.TempDir()
	wantDefaultDir(t, "only its directory", bare, removed, removed.Dir)
}

func TestDefaultDirOfRunningServers(t *testing.T) {
	none, stopped := serviceWith(t, "", ""), serviceWith(t, "data-dir: /srv/q", "")
	m, addresses := localQuorums(t, "")
	wantDefaultDir(t, "the only one", m, stopped, "/data/"+addresses[0])
	m.servers, m.waitingServers = m.waitingServers, m.servers
	wantDefaultDir(t, "one that waits for its port", m, stopped, "/data/"+addresses[0])

	m, addresses = localQuorums(t, "", "")
	wantDefaultDir(t, "two", m, none, "several servers")
	m.defaultAddress = addresses[1]
	wantDefaultDir(t, "the usual port", m, none, "/data/"+addresses[1])
	wantDefaultDir(t, "the service", m, serviceWith(t, "data-dir: /data/"+addresses[0], ""), "/data/"+addresses[0])
}

func TestDefaultDirOfAServerThatHangs(t *testing.T) {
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
	wantDefaultDir(t, "no answer", machineWith(port.Addr().String()), serviceWith(t, "", ""), "has not answered")
}

func TestStorageOptionsFollowTheDefaultDir(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "SEEN"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	ownEtcd, err := serviceWith(t, "etcd-endpoints: [e1:2379, e2:2379]\nprefix: /q/\ndata-dir: "+dir, "").Storage()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		defaultDir
		how        accessMode
		args, want string
	}{
		{defaultDir{dir: dir, storage: ownEtcd}, preferServer, "", "etcd at e1:2379,e2:2379 under /q/<nil>"},
		{defaultDir{dir: dir, storage: ownEtcd}, accessDirect, "--prefix=/other/", "under /other/<nil>"},
		{defaultDir{dir: dir, storage: ownEtcd, running: true}, accessDirect, "", "under /q/<nil>"},
		{defaultDir{dir: dir, storage: ownEtcd, running: true}, preferServer, "", dir + "<nil>"},
		{defaultDir{dir: dir}, accessDirect, "", "give its --etcd-endpoints"},
		{defaultDir{dir: dir + "/new"}, accessDirect, "", dir + "/new<nil>"},
	} {
		var p storageOptions
		p.register(&cobra.Command{})
		if err := p.serveFlagSet.Parse(strings.Fields(c.args)); err != nil {
			t.Fatal(err)
		}
		err := p.applyDefaultDir(c.defaultDir, c.how)
		if got := fmt.Sprint(p.options.Location(), err); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s; want %s", c, got, c.want)
		}
	}
}
