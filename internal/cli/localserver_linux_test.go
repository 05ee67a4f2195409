package cli

import (
	"bytes"
	"net"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/server/local"
)

// localQuorums announces a server for each of the quorums, and returns a machine that has only those.
func localQuorums(t *testing.T, quorums ...string) (m machine, addresses []string) {
	t.Helper()
	address, _ := serve(t, small())
	api, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	for _, quorum := range quorums {
		port, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		l, err := local.Listen([]net.Addr{port.Addr()})
		if err != nil {
			t.Fatal(err)
		}
		about := func() local.About { return local.About{Quorum: quorum, DataDir: "/data/" + port.Addr().String()} }
		server := local.NewHTTPServer(t.Context(), about, httputil.NewSingleHostReverseProxy(api))
		go func() { _ = server.Serve(l) }()
		t.Cleanup(func() { server.Close(); port.Close() })
		addresses = append(addresses, port.Addr().String())
	}
	return machineWith(addresses...), addresses
}

// machineWith returns a machine that has only the servers at these addresses.
func machineWith(addresses ...string) machine {
	foreign := func(s local.Server) bool { return !slices.Contains(addresses, s.Address()) }
	own := func() []local.Server { return slices.DeleteFunc(local.All(), foreign) }
	return machine{own, bare.waitingServers, "127.0.0.1:0"}
}

func runOn(t *testing.T, m machine, args ...string) (string, error) {
	root := newRootOn(m, nil)
	var out bytes.Buffer
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetArgs(args)
	err := root.ExecuteContext(t.Context())
	return out.String(), err
}

func TestCommandsFindTheirServer(t *testing.T) {
	for name, quorums := range map[string][]string{"a single server": {""}, "three members": {"q", "q", "q"}} {
		m, addresses := localQuorums(t, quorums...)
		want := "using the server at " + slices.Min(addresses)
		got, err := runOn(t, m, "masters")
		if err != nil || !strings.Contains(got, "m1.example") || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, %v; want the masters and %q", name, got, err, want)
		}
	}
}

func TestCommandsDoNotGuessTheQuorum(t *testing.T) {
	m, addresses := localQuorums(t, "", "")
	if _, err := runOn(t, m, "masters"); err == nil || !strings.Contains(err.Error(), "--zk "+addresses[1]) {
		t.Errorf("got %v, want the choices", err)
	}
	m.defaultAddress = addresses[1]
	if got, err := runOn(t, m, "masters"); err != nil || strings.Contains(got, "using") {
		t.Errorf("got %q, %v; want the masters of the usual server, without a remark", got, err)
	}
}

func TestWhateverHasTheUsualPortComesFirst(t *testing.T) {
	m, _ := localQuorums(t, "")
	other, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	m.defaultAddress = other.Addr().String()
	if local, address, err := m.find(); local != nil || address != m.defaultAddress || err != nil {
		t.Errorf("got %v at %s, %v; want no hquorum, and %s", local, address, err, m.defaultAddress)
	}
}
