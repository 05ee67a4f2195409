package guard

import (
	"errors"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
)

const me, other = 1, 2

// tree is a quorum with some znodes.
type tree struct{ nodes, mine []string }

func (t tree) Exists(path string) bool  { return slices.Contains(t.nodes, path) }
func (t tree) OwnEphemerals() []string  { return t.mine }
func server(start int64) payload.Master { return serverAt("m1", 16000, start) }

func serverAt(host string, port uint16, start int64) payload.Master {
	return payload.Master{Server: payload.ServerName{Host: host, Port: port, StartCode: start}, InfoPort: 16010}
}

var (
	goodMaster = payload.Encode("master:16000", server(1700000000000))
	goodServer = payload.Encode("regionserver:16020", payload.RegionServerInfo{InfoPort: 16030})
	goodMeta   = payload.Encode("master:16000", payload.MetaRegionServer{Server: server(1).Server, State: payload.RegionOpen})
	framed     = payload.Seal("master:16000", []byte("PBUF\xff\xff"))
)

// fresh is a cluster that has just been set up.
var fresh = tree{nodes: []string{"/hbase/rs", "/hbase/backup-masters"}}

func TestDelete(t *testing.T) {
	connected := &Found{Data: goodMaster, Owner: other, OwnerConnected: true}
	for _, test := range []struct {
		name  string
		path  string
		found *Found
		mine  []string
		want  error
	}{
		{"a live master", "/hbase/master", connected, nil, ErrAlive},
		{"a live backup master", "/hbase/backup-masters/m1,16000,1", connected, nil, ErrAlive},
		{"a live region server", "/hbase/rs/r1,16020,1", connected, nil, ErrAlive},
		{"its own", "/hbase/master", &Found{Data: goodMaster, Owner: me, OwnerConnected: true}, nil, nil},
		{"its own region server", "/hbase/rs/r1,16020,1", &Found{Owner: me, OwnerConnected: true}, nil, nil},
		{"a master without a connection", "/hbase/master", &Found{Data: goodMaster, Owner: other}, nil, nil},
		{"a region server without a connection", "/hbase/rs/r1,16020,1", &Found{Owner: other}, nil, nil},
		{"a master that nobody owns", "/hbase/master", &Found{Data: goodMaster, OwnerConnected: true}, nil, nil},
		{"nothing", "/hbase/master", nil, nil, nil},
		{"a predecessor at the same address", "/hbase/master", connected, []string{"/hbase/backup-masters/m1,16000,1800000000000"}, nil},
		{"the same in capitals", "/hbase/master", connected, []string{"/hbase/x", "/hbase/backup-masters/M1,16000,1800000000000"}, nil},
		{"a master at another port", "/hbase/master", connected, []string{"/hbase/backup-masters/m1,16001,1800000000000"}, ErrAlive},
		{"a master at another host", "/hbase/master", connected, []string{"/hbase/backup-masters/m2,16000,1800000000000"}, ErrAlive},
		{"a backup of another cluster", "/hbase/master", connected, []string{"/other/backup-masters/m1,16000,1800000000000"}, ErrAlive},
		{"a region server, not a backup", "/hbase/master", connected, []string{"/hbase/rs/m1,16000,1800000000000"}, ErrAlive},
		{"a region server at the same address", "/hbase/rs/m1,16000,1", connected, []string{"/hbase/backup-masters/m1,16000,2"}, ErrAlive},
		{"a master that no HBase wrote", "/hbase/master", &Found{Data: []byte("x"), Owner: other, OwnerConnected: true}, nil, nil},
		{"where hbase:meta is", "/hbase/meta-region-server", &Found{Data: goodMeta}, nil, nil},
		{"below another parent", "/app/master", connected, nil, nil},
		{"deeper", "/hbase/x/master", connected, nil, nil},
		{"something else", "/hbase/table/t", connected, nil, nil},
	} {
		tree := fresh
		tree.mine = test.mine
		w := Write{Op: Delete, Path: test.path, Session: me, Found: test.found}
		if got := new(Policy).Check(w, tree); !errors.Is(got, test.want) || test.want == nil && got != nil {
			t.Errorf("%s: %v, want %v", test.name, got, test.want)
		}
	}
}

func TestContent(t *testing.T) {
	for _, test := range []struct {
		name       string
		path       string
		data       []byte
		persistent bool
		create     error // what becomes of a create
		set        error
	}{
		{name: "a master", path: "/hbase/master", data: goodMaster},
		{name: "a master without a frame", path: "/hbase/master", data: server(1).AppendBody(nil)},
		{name: "a master before protobuf", path: "/hbase/master", data: []byte("m1:16000")},
		{name: "null", path: "/hbase/master", create: ErrMalformed, set: ErrMalformed},
		{name: "empty", path: "/hbase/master", data: []byte{}, create: ErrMalformed, set: ErrMalformed},
		{name: "words", path: "/hbase/master", data: []byte("down for maintenance"), create: ErrMalformed, set: ErrMalformed},
		{name: "a broken message", path: "/hbase/master", data: framed, create: ErrMalformed, set: ErrMalformed},
		{name: "a broken frame", path: "/hbase/master", data: []byte{0xff, 0, 0}, create: ErrMalformed, set: ErrMalformed},
		{name: "a master that stays", path: "/hbase/master", data: goodMaster, persistent: true, create: ErrMalformed},
		{name: "a region server", path: "/hbase/rs/r1,16020,1700000000000", data: goodServer},
		{name: "a region server that stays", path: "/hbase/rs/r1,16020,1", data: goodServer, persistent: true, create: ErrMalformed},
		{name: "no server's name", path: "/hbase/rs/r1", data: goodServer, create: ErrMalformed},
		{name: "a name without a start code", path: "/hbase/rs/r1:16020", data: goodServer},
		{name: "a broken message", path: "/hbase/rs/r1,16020,1", data: framed, create: ErrMalformed, set: ErrMalformed},
		{name: "an empty region server", path: "/hbase/rs/r1,16020,1", data: []byte{}},
		{name: "words", path: "/hbase/rs/r1,16020,1", data: []byte("up")},
		{name: "meta", path: "/hbase/meta-region-server", data: goodMeta, persistent: true},
		{name: "a replica", path: "/hbase/meta-region-server-2", data: goodMeta, persistent: true},
		{name: "a replica without a number", path: "/hbase/meta-region-server-b", data: goodMeta, persistent: true, create: ErrMalformed, set: ErrMalformed},
		{name: "empty meta", path: "/hbase/meta-region-server", data: []byte{}, persistent: true, create: ErrMalformed, set: ErrMalformed},
		{name: "a broken replica", path: "/hbase/meta-region-server-1", data: framed, persistent: true, create: ErrMalformed, set: ErrMalformed},
		{name: "a backup master, whatever it holds", path: "/hbase/backup-masters/x"},
		{name: "another znode", path: "/hbase/table/t", data: []byte("x"), persistent: true},
		{name: "the directory", path: "/hbase/rs", data: []byte{}, persistent: true},
		{name: "another parent's", path: "/app/master", data: []byte("x"), persistent: true},
	} {
		for op, want := range map[Op]error{Create: test.create, Set: test.set} {
			w := Write{Op: op, Path: test.path, Data: test.data, Ephemeral: !test.persistent, Session: me}
			if got := new(Policy).Check(w, fresh); !errors.Is(got, want) || want == nil && got != nil {
				t.Errorf("%s %s: %v, want %v", op, test.name, got, want)
			}
		}
	}
}

// Without parents that were given, a znode is looked at only where a cluster is.
func TestClusters(t *testing.T) {
	bad := func(parent string) Write { return Write{Op: Create, Path: parent + "/master", Data: []byte("x")} }
	for _, test := range []struct {
		name   string
		roots  []string
		nodes  []string
		parent string
		refuse bool
	}{
		{"an application", nil, []string{"/app/master", "/app/rs"}, "/app", false},
		{"a cluster that was up once", nil, []string{"/x/hbaseid"}, "/x", true},
		{"a cluster that starts", nil, []string{"/x/rs", "/x/backup-masters"}, "/x", true},
		{"a cluster deeper down", nil, []string{"/a/x/hbaseid"}, "/a/x", true},
		{"an application deeper down", nil, []string{"/a/x/master", "/a/x/rs"}, "/a/x", false},
		{"a parent that was given", []string{"/a/x"}, nil, "/a/x", true},
		{"a cluster that was not given", []string{"/a/x"}, []string{"/x/hbaseid"}, "/x", false},
	} {
		p, err := New(test.roots...)
		if err != nil {
			t.Fatal(err)
		}
		if got := p.Check(bad(test.parent), tree{nodes: test.nodes}); errors.Is(got, ErrMalformed) != test.refuse {
			t.Errorf("%s: %v", test.name, got)
		}
	}
	if _, err := New("hbase"); !errors.Is(err, znodepaths.ErrPath) {
		t.Error(err)
	}
}

func TestConcerns(t *testing.T) {
	p := new(Policy)
	for path, want := range map[string]bool{
		"/hbase/master": true, "/hbase/rs/x": true, "/hbase/backup-masters/x": true, "/hbase/meta-region-server-1": true,
		"/hbase/rs": false, "/hbase/rs/x/y": false, "/hbase": false, "": false, "/master": false, "/hbase/table/t": false,
	} {
		if got := p.Concerns(path); got != want {
			t.Errorf("%q: %v", path, got)
		}
		if n := testing.AllocsPerRun(10, func() { p.Concerns(path) }); n != 0 {
			t.Errorf("%q: %v allocations", path, n)
		}
	}
}

// A master may copy its znode to the quorum of hbase.client.zookeeper.quorum, but nobody may write nonsense there.
func TestClientCopy(t *testing.T) {
	given, err := New("/hbase")
	if err != nil {
		t.Fatal(err)
	}
	clients := tree{nodes: []string{"/hbase/hbaseid"}}
	for _, p := range []*Policy{given, {}} {
		if got := p.Check(Write{Op: Create, Path: "/hbase/master", Data: goodMaster}, clients); got != nil {
			t.Errorf("got %v for the copy, want no error", got)
		}
		if got := p.Check(Write{Op: Create, Path: "/hbase/master", Data: framed}, clients); !errors.Is(got, ErrMalformed) {
			t.Errorf("got %v for a malformed copy, want %v", got, ErrMalformed)
		}
	}
}
