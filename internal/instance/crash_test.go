package instance

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
	"github.com/hquorum/hquorum/kerberos"
	"github.com/hquorum/hquorum/sasl"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestProcessPortIsKnownForMastersAndRegionServers(t *testing.T) {
	master := payload.Encode("master", payload.Master{
		Server: payload.ServerName{Host: "m1.example", Port: 16000, StartCode: 1},
	})
	for _, c := range []struct {
		path znode.Path
		data []byte
		want string
	}{
		{"/hbase/rs/rs1.example,16020,1767225600000", nil, "rs1.example:16020"},
		{"/hbase-secure/backup-masters/m2.example,16000,1767225600000", nil, "m2.example:16000"},
		{"/hbase/master", master, "m1.example:16000"},
		{"/hbase/master", []byte("?"), ""},
		{"/hbase/rs/nobody", nil, ""},
		{"/hbase/draining/rs1.example,16020,1767225600000", nil, ""},
		{"/master", master, ""},
	} {
		if got := ProcessPort(c.path, c.data); got != c.want {
			t.Errorf("%s: %q, want %q", c.path, got, c.want)
		}
	}
}

// LastReport asks the active master of the region server's own cluster, at the address that crash detection reached.
func TestLastReportAsksTheClustersActiveMaster(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	master := hbaserpc.NewServer(hbaserpc.ServerOptions{})
	defer master.Close()
	type request = hbaserpc.GetClusterStatusRequest
	hbaserpc.Handle(master, hbaserpc.MasterService, "GetClusterStatus",
		func(context.Context, *hbaserpc.Call, *request) (hbaserpc.Message, []hbaserpc.Cell, error) {
			return &hbaserpc.GetClusterStatusResponse{Status: hbaserpc.ClusterStatus{Live: []hbaserpc.LiveServer{
				{Server: payload.ServerName{Host: "a", Port: 1, StartCode: 1}, ReportEnd: 1000},
				{Server: payload.ServerName{Host: "b", Port: 1, StartCode: 1}, ReportStart: 1000, ReportEnd: 2000},
			}}}, nil, nil
		})
	go func() { _ = master.Serve(l) }()
	find := func(p znode.Path) (name, address string) {
		if p == "/z/hbase/master" {
			return "master.invalid:16000", l.Addr().String()
		}
		return "", ""
	}
	for of, want := range map[znode.Path]int64{
		"/z/hbase/rs/b,1,1": 2000, "/z/hbase/rs/b,1,2": 0, "/other/rs/b,1,1": 0, "/z/hbase/backup-masters/b,1,1": 0,
	} {
		ask := LastReport(func(string) hbaserpc.Options { return hbaserpc.Options{} })
		got, every, err := ask(t.Context(), of, find)
		if (err != nil) != (want == 0) || err == nil && (got.UnixMilli() != want || every != time.Second) {
			t.Errorf("%s: got %d, %v, %v; want %d, 1s", of, got.UnixMilli(), every, err, want)
		}
	}
}

// A machine that the master's name does not resolve to gets no Kerberos login that it could relay. Neither does a
// cluster that is not trusted.
func TestLastReportLogsInOnlyAtTheNamedAddress(t *testing.T) {
	const principal = "hbase/master"
	realm := kerberostest.New(t, principal, "ops")
	o := hbaserpc.Options{Authentication: hbaserpc.Kerberos, Principal: principal}
	o.Credentials = func() (*kerberos.Client, error) {
		return kerberos.Open(kerberos.Options{Cache: realm.Cache, Config: realm.Config})
	}
	// The names are IP addresses, so the test needs no DNS. LastReport does not connect to them.
	for _, c := range []struct {
		name          string
		trusted, want bool
	}{{"127.0.0.1:16000", true, true}, {"127.0.0.2:16000", true, false}, {"127.0.0.1:16000", false, false}} {
		name, want := c.name, c.want
		o.MayLogIn = func(protected bool) error {
			if !c.trusted && !protected {
				return errors.New("untrusted")
			}
			return nil
		}
		master, err := sasl.Open(sasl.Options{Keytab: realm.Keytab, Principal: principal, Log: zerolog.Nop()})
		if err != nil {
			t.Fatal(err)
		}
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		loggedIn := make(chan bool, 1)
		go func() { loggedIn <- acceptLogin(l, master) }()
		find := func(znode.Path) (string, string) { return name, l.Addr().String() }
		_, _, err = LastReport(func(string) hbaserpc.Options { return o })(t.Context(), "/hbase/rs/a,1,1", find)
		l.Close()
		if got := <-loggedIn; got != want || !want && !errors.Is(err, hbaserpc.ErrAuthentication) {
			t.Errorf("%s at %s: got login %v and %v, want login %v", name, l.Addr(), got, err, want)
		}
	}
}

// acceptLogin plays an HBase with hbase.rpc.protection=authentication for one connection, up to the end of the SASL
// exchange. It reports whether the client completed the exchange.
func acceptLogin(l net.Listener, server *sasl.Server) bool {
	c, err := l.Accept()
	if err != nil {
		return false
	}
	defer c.Close()
	var preamble [6]byte
	_, _ = io.ReadFull(c, preamble[:]) // the next read fails, too
	for exchange := server.Begin(); ; {
		var size uint32
		if binary.Read(c, binary.BigEndian, &size) != nil {
			return false
		}
		token := make([]byte, size)
		_, _ = io.ReadFull(c, token) // Step rejects an incomplete token
		step, err := exchange.Step(token)
		if err != nil || step.Done {
			return err == nil
		}
		statusAndSize := binary.BigEndian.AppendUint64(nil, uint64(len(step.Answer))) // status 0 is success
		_, _ = c.Write(append(statusAndSize, step.Answer...))
	}
}

// Simultaneous requests cost each master one call. A later request gets a fresh response.
func TestSharedCallsCostEachMasterOneCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var shared sharedCalls
		calls := 0
		for round := 1; round <= 2; round++ {
			for _, cluster := range []znode.Path{"/a", "/b", "/a", "/a"} {
				got, err := shared.do(t.Context(), cluster, func() (reports, error) {
					calls++
					return reports{string(cluster): {at: time.Now()}}, nil
				})
				if err != nil || !got[string(cluster)].at.Equal(time.Now()) {
					t.Errorf("do(%s) = %v, %v; want a current report of that cluster", cluster, got, err)
				}
			}
			if time.Sleep(2 * sharingWindow); calls != 2*round {
				t.Errorf("got %d calls after round %d; want %d", calls, round, 2*round)
			}
		}
	})
}
