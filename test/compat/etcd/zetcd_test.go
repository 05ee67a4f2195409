package etcd_test

import (
	"encoding/binary"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// startZetcdProxy returns the address of a proxy that gives a quorum the quirks of zetcd.
func startZetcdProxy(t *testing.T, quorum string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	peer.Need(t, err)
	peer.EndWith(t, l.Close)
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go serveLikeZetcd(t, client, quorum)
		}
	}()
	return l.Addr().String()
}

func serveLikeZetcd(t *testing.T, client net.Conn, quorum string) {
	defer client.Close()
	first := make([]byte, 4)
	switch _, err := io.ReadFull(client, first); {
	case err != nil:
		return
	case string(first) == "ruok":
		_, _ = io.WriteString(client, "imok")
		return
	case first[0] != 0:
		t.Errorf("got the word %q, for which zetcd allocates 2 GB; want only ruok", first)
		return
	}
	server, err := net.Dial("tcp", quorum)
	if err != nil {
		return
	}
	defer server.Close()
	var refusals sync.Map // by xid
	requests := io.MultiReader(strings.NewReader(string(first)), client)
	go relayFrames(server, requests, func(n int, request []byte) []byte {
		switch op := proto.OpCode(binary.BigEndian.Uint32(request[4:])); {
		case n > 0 && op == proto.OpGetACL:
			refusals.Store(string(request[:4]), proto.APIError)
		case n > 0 && op == proto.OpSync && string(request[12:]) == "/":
			refusals.Store(string(request[:4]), proto.NoNode)
		}
		return request
	})
	relayFrames(client, server, func(n int, reply []byte) []byte {
		if n == 0 {
			return reply[:len(reply)-1] // without the readOnly byte
		}
		if code, refused := refusals.LoadAndDelete(string(reply[:4])); refused {
			return binary.BigEndian.AppendUint32(reply[:12], uint32(code.(proto.Code)))
		}
		return reply
	})
}

// relayFrames copies frames, and lets change replace each.
func relayFrames(to net.Conn, from io.Reader, change func(n int, frame []byte) []byte) {
	defer to.Close()
	for n := 0; ; n++ {
		frame, err := proto.ReadFrame(from, 1<<20)
		if err != nil {
			return
		}
		frame = change(n, frame)
		_, _ = to.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...))
	}
}

func TestMigrationFromZetcd(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	s := newSite(t)
	old := peer.Serve(t, 1, peer.HquorumOptions{})[0]
	zetcd, c := startZetcdProxy(t, old.Addr()), peer.Client(t, old.Addr(), waitLimit)
	for _, path := range []string{"/hbase", "/hbase/hbaseid", "/hbase/rs", "/hbase/replication"} {
		s.must(c.Create(path, []byte(path), 0, zk.WorldACL(zk.PermAll)))
		s.must(s.admin.Put(t.Context(), "/zk/\x01\x01"+path, path))
	}
	for command, want := range map[string]string{
		"status": "/hbase", "sessions": "zetcd has no", "zk getAcl /hbase": "cdrwa", "zk sync /": "Sync is OK",
		"zk version": "it does not say", "znode /hbase/rs": "/hbase/rs",
		"elect campaign --cluster /job --server a.example,1 -- /bin/echo worked": "worked",
	} {
		verb := strings.Fields(command)
		at := min(len(verb), 2)
		s.wantOutput(want, append(append(verb[:at:at], "--zk", zetcd), verb[at:]...)...)
	}
	s.wantOutput("zetcd", "check-backend", "--etcd-endpoints", s.etcd.Endpoint())

	// An existing quorum keeps working, even on a server with a new data directory.
	s.stopServers()
	s.wipeDataDirs(s.servers[0])
	s.restartServers()

	// A new quorum does not start, even if a command has used its prefix first.
	s.stopServers()
	s.wipeDataDirs(s.servers...)
	h := s.servers[0]
	h.Replace(h.Binary(), "--prefix", "/new/")
	s.wantRefusal(h, "zetcd's znodes")
	s.wantOutput("zookeeper", "zk", "--etcd-endpoints", s.etcd.Endpoint(), "--prefix", "/new/", "ls", "/")
	for _, command := range s.commandsIn(strings.ReplaceAll(s.wantRefusal(h, "zetcd's znodes"), "ZETCD:2181", zetcd)) {
		s.must(s.run(command...))
	}
	peer.Need(t, h.Restart())
	s.wantOutput("/hbase/replication", "zk", "--zk", h.Addr(), "get", "--raw", "/hbase/replication")

	// With --require-data=false, it starts anyway.
	other := s.servers[1]
	other.Replace(other.Binary(), "--prefix", "/beside/", "--require-data=false")
	peer.Need(t, other.Restart())
}
