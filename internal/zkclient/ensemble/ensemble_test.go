package ensemble

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/access"
)

func TestParseVotersSkipsObserversAndMalformedLines(t *testing.T) {
	got := ParseVoters(`# zoo.cfg
clientPort=2181
server.10=zk10:2888:3888
server.2 = zk2:2888:3889:participant;0.0.0.0:2181
server.3=[fd00::3]:2888:3888;2181
server.4=zk4:2888:3888:observer;2181
server.5=a.zk5:2888:3888|b.zk5:2889:3889:participant
server.6=zk6
server.7=a.zk7:2888:3888|b.zk7:2888:3888:observer
version=100000000`)
	want := []Server{
		{"2", "zk2:2888", "zk2:3889"}, {"3", "[fd00::3]:2888", "[fd00::3]:3888"}, {"5", "a.zk5:2888", "a.zk5:3888"},
		{"10", "zk10:2888", "zk10:3888"},
	}
	if !slices.Equal(got.Servers, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	if again := ParseVoters(got.String()); !slices.Equal(again.Servers, want) {
		t.Errorf("written and read it is %+v", again)
	}
	if name := got.Servers[1].Name(); name != "fd00::3" {
		t.Errorf("its name is %q", name)
	}
}

func TestQuorumCountsServersWeightsAndGroups(t *testing.T) {
	const five = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2\nserver.5=e:1:2\n"
	for _, c := range []struct {
		config, servers string
		want            bool
	}{
		{five, "1 2 3", true}, {five, "4 5", false}, {"server.1=a:1:2", "1", true}, {"server.1=a:1:2", "", false},
		{five + "weight.1=3\ngroup.1=1:2:3:4:5", "1 5", true}, {five + "weight.1=3\ngroup.1=1:2:3:4:5", "2 3 4", false},
		{five + "group.1=1:2:3\ngroup.2=4\ngroup.3=5", "4 5", true},
		{five + "group.1=1:2:3\ngroup.2=4\ngroup.3=5", "1 2 3", false},
		{five + "group.1=1:2:3\ngroup.2=4:5\nweight.4=0\nweight.5=0", "1 2", true}, // a weightless group is ignored
	} {
		v := ParseVoters(c.config)
		for _, v := range []Voters{v, ParseVoters(v.String())} {
			got := v.Quorum(func(s Server) bool { return slices.Contains(strings.Fields(c.servers), s.ID) })
			if got != c.want {
				t.Errorf("%s are a quorum of\n%s: %v", c.servers, v, got)
			}
		}
	}
}

// A server may have a wildcard address in its own line.
func TestUpdateKeepsTheKnownAddressForAWildcard(t *testing.T) {
	e := New(ParseVoters("server.1=a:1:2\nserver.2=b:1:2"), nil)
	e.leader = e.voters.Servers[0]
	e.Update("server.1=0.0.0.0:1:2\nserver.2=b:1:2\nserver.3=c:1:2")
	if got := e.Voters().String(); got != "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n" {
		t.Error(got)
	}
	if e.Update(""); len(e.Voters().Servers) != 3 { // ZooKeeper 3.4 sends no configuration
		t.Errorf("%+v", e.Voters())
	}
}

func listen(t *testing.T) (l net.Listener, address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l, l.Addr().String()
}

// A former leader that hangs still accepts connections. Dial prefers another server that accepts.
func TestDialPrefersANewLeaderToAHungOne(t *testing.T) {
	_, hangs := listen(t)
	leads, later := listen(t)
	leads.Close()
	e := New(Voters{Servers: []Server{{"1", hangs, hangs}, {"2", later, later}}}, &net.Dialer{})
	for _, want := range []string{"1", "1", "2", "1"} {
		if want == "2" {
			l, err := net.Listen("tcp", later)
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
		}
		conn, err := e.Dial(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if conn.Close(); e.Leader().ID != want {
			t.Errorf("%+v leads, want %s", e.Leader(), want)
		}
	}
}

func TestDialFailsWithoutALeader(t *testing.T) {
	l, gone := listen(t)
	l.Close()
	e := New(Voters{Servers: []Server{{"1", gone, gone}}}, &net.Dialer{})
	if _, err := e.Dial(context.Background()); !errors.Is(err, ErrNoLeader) {
		t.Errorf("nobody leads: %v", err)
	}
}

// A port that refuses connections shows that a server has stopped only if it accepted some before.
func TestServerCountsAsStoppedOnlyAfterItHasRun(t *testing.T) {
	_, runs := listen(t)
	stops, stopped := listen(t)
	l, refuses := listen(t)
	l.Close()
	e := New(Voters{Servers: []Server{{"1", "", runs}, {"2", "", stopped}, {"3", "", refuses}}}, nil)
	for _, want := range [][]State{{Runs, Runs, Unknown}, {Runs, Stopped, Unknown}} {
		var got []State
		for _, s := range e.Probe(t.Context()) {
			got = append(got, s.State)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
		stops.Close()
	}
}

func TestRunningListsOnlyListeningServers(t *testing.T) {
	_, runs := listen(t)
	l, stopped := listen(t)
	l.Close()
	var config strings.Builder
	for _, address := range []string{runs, stopped} {
		_, port, _ := net.SplitHostPort(address)
		config.WriteString("server." + port + "=127.0.0.1:1:" + port + "\n")
	}
	if got := Running(t.Context(), config.String()); !slices.Equal(got, []string{"127.0.0.1"}) {
		t.Errorf("%q", got)
	}
	if got := Running(t.Context(), ""); got != nil {
		t.Errorf("of none: %q", got)
	}
}

func TestFormerWithOnlyTLS(t *testing.T) {
	lender := httptest.NewTLSServer(nil) // of its certificate
	defer lender.Close()
	trust := lender.Client().Transport.(*http.Transport).TLSClientConfig
	via := access.Access{TLS: func() (*tls.Config, error) { return trust, nil }}
	for version, want := range map[string]bool{"3.9.6": true, "3.9.6-hquorum": false} {
		l, err := tls.Listen("tcp", "127.0.0.1:0", lender.TLS)
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			c, err := l.Accept()
			if err != nil {
				return
			}
			defer c.Close()
			_, _ = io.CopyN(io.Discard, c, 4)
			_, _ = io.WriteString(c, "Zookeeper version: "+version)
		}()
		if got := ProbeFormer(t.Context(), l.Addr().String(), via).Majority; got != want {
			t.Errorf("Former sees version %s: %v; want %v", version, got, want)
		}
		l.Close()
	}
}
