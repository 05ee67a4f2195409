package model

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestViewsAreTheSame over Apache ZooKeeper and over hquorum, from outside and in
// process: znodes of five versions of HBase and of messages that these did not
// show, and the same random changes to them.
func TestViewsAreTheSame(t *testing.T) {
	suite.In(t, suite.Views, suite.Sample)
	zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{TickTime: 500 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, zookeeper)
	addr := peer.FreeAddress(t)
	server := serve(t, embedded(t), addr)

	plan := planted(t)
	begun := time.Now().Add(-time.Minute)
	stages := []*stage{newStage(t, zookeeper.Addr()), newStage(t, addr)}
	for _, s := range stages {
		s.plant(plan)
	}
	near, err := shimsource.New(server)
	if err != nil {
		t.Fatal(err)
	}
	views := map[string]*hbasemodel.Model{
		"ZooKeeper": followed(t, from(t, zookeeper.Addr())), "hquorum": followed(t, from(t, addr)), "hquorum in process": followed(t, near),
	}
	equal(t, views, begun, len(plan.parents()))

	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	for round := range uint64(4) {
		var stories [2][]string
		for i, s := range stages {
			stories[i] = s.change(plan, rand.New(rand.NewPCG(seed, round)), 300)
		}
		for i, step := range stories[0] {
			if step != stories[1][i] {
				t.Fatalf("step %d of round %d: ZooKeeper: %s, hquorum: %s", i, round, step, stories[1][i])
			}
		}
		for _, s := range stages {
			s.mark(round)
		}
		for _, m := range views {
			marked(t, m, round)
		}
		// Why servers went is what hquorum alone tells.
		equal(t, views, begun, 1, "departures", "terms")
	}
}

// from is a source over the network.
func from(t *testing.T, addr string) hbasemodel.Source {
	t.Helper()
	source, err := zksource.New(zksource.Options{Servers: []string{addr}, Auth: []zksource.Auth{{Scheme: "digest", Credentials: []byte(credentials)}}})
	if err != nil {
		t.Fatal(err)
	}
	return source
}

// followed is a model of a source, until the test ends.
func followed(t *testing.T, source hbasemodel.Source) *hbasemodel.Model {
	t.Helper()
	m := hbasemodel.New(hbasemodel.Options{})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- source.Follow(ctx, m) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	return m
}

// credentials are of those who may change a secured cluster.
const credentials = "hbase:secret"

// stage is a quorum, and the clients that change it.
type stage struct {
	t       *testing.T
	addr    string
	writer  *zk.Conn
	clients map[string]*zk.Conn // by what the owner of an ephemeral znode is called
}

func newStage(t *testing.T, addr string) *stage {
	s := &stage{t: t, addr: addr, clients: map[string]*zk.Conn{}}
	s.writer = s.client("")
	return s
}

func (s *stage) client(owner string) *zk.Conn {
	if c := s.clients[owner]; c != nil {
		return c
	}
	c := peer.Client(s.t, s.addr, 30*time.Second)
	if err := c.AddAuth("digest", []byte(credentials)); err != nil {
		s.t.Fatal(err)
	}
	s.clients[owner] = c
	return c
}

func (s *stage) plant(plan seeds) {
	for _, p := range plan {
		flags := int32(0)
		if p.owner != "" {
			flags = zk.FlagEphemeral
		}
		if _, err := s.client(p.owner).Create(p.parent+p.rel, p.data, flags, p.acl); err != nil {
			s.t.Fatalf("%s%s: %v", p.parent, p.rel, err)
		}
	}
}

// change makes random changes, and tells them.
func (s *stage) change(plan seeds, rnd *rand.Rand, steps int) (story []string) {
	owners := slices.Sorted(maps.Keys(s.clients))
	for range steps {
		at := plan[rnd.IntN(len(plan))]
		data := plan[rnd.IntN(len(plan))].data
		if rnd.IntN(3) > 0 {
			data = at.data
		}
		path, what := at.parent+at.rel, ""
		client := s.clients[owners[rnd.IntN(len(owners))]]
		var err error
		switch rnd.IntN(10) {
		case 0, 1:
			what = "create"
			_, err = client.Create(path, data, 0, at.acl)
		case 2, 3:
			what = "ephemeral"
			_, err = client.Create(path, data, zk.FlagEphemeral, at.acl)
		case 4, 5, 6:
			what = "set"
			_, err = client.Set(path, data, -1)
		case 7, 8:
			what = "delete"
			if at.rel == "" { // nothing could be told apart below it
				continue
			}
			err = client.Delete(path, -1)
		case 9:
			what = "anew"
			if at.rel == "" {
				continue
			}
			_, err = client.Multi(&zk.DeleteRequest{Path: path, Version: -1}, &zk.CreateRequest{Path: path, Data: data, Acl: at.acl})
		}
		story = append(story, fmt.Sprintf("%s %s: %v", what, path, err))
	}
	return story
}

// barrier is a cluster that tells how far all others are.
const barrier = "/barrier"

func (s *stage) mark(round uint64) {
	var err error
	if round == 0 {
		for _, p := range []string{"", "/hbaseid", "/table"} {
			_, e := s.writer.Create(barrier+p, []byte{}, 0, open)
			err = errors.Join(err, e)
		}
	}
	_, e := s.writer.Create(fmt.Sprintf("%s/table/t%d", barrier, round), []byte{}, 0, open)
	if err = errors.Join(err, e); err != nil {
		s.t.Fatal(err)
	}
}

// marked waits until a model has seen the mark, which was made after all changes.
func marked(t *testing.T, m *hbasemodel.Model, round uint64) {
	t.Helper()
	poll.Until(t, patience, fmt.Sprintf("the mark of round %d", round), func() bool {
		tables, err := m.Tables(barrier)
		return err == nil && len(tables.Rows) == int(round)+1
	})
}

// equal waits until all show the same clusters, at least some, in the same way.
func equal(t *testing.T, views map[string]*hbasemodel.Model, begun time.Time, least int, but ...string) {
	t.Helper()
	poll.UntilNil(t, patience, "equal views", func() error {
		texts := map[string]string{}
		for name, m := range views {
			texts[name] = shown(t, m, begun, but)
		}
		want := texts["ZooKeeper"]
		for name, text := range texts {
			if text != want {
				return fmt.Errorf("%s shows, where ZooKeeper does otherwise:\n%s", name, difference(text, want))
			}
		}
		if clusters := len(views["ZooKeeper"].Clusters()); clusters < least {
			return fmt.Errorf("got %d clusters, want at least %d", clusters, least)
		}
		return nil
	})
}

func shown(t *testing.T, m *hbasemodel.Model, begun time.Time, but []string) string {
	t.Helper()
	all := map[string]any{}
	for _, c := range m.Clusters() {
		snapshot, err := m.Snapshot(c.Parent)
		if errors.Is(err, hbasemodel.ErrNoCluster) { // it has gone meanwhile
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := json.Marshal(snapshot)
		if err != nil {
			t.Fatal(err)
		}
		decoder := json.NewDecoder(strings.NewReader(string(text)))
		decoder.UseNumber()
		var value map[string]any
		if err := decoder.Decode(&value); err != nil {
			t.Fatal(err)
		}
		for _, key := range but {
			delete(value, key)
		}
		all[c.Parent] = value
	}
	k := mask{begun: begun}
	k.gather(all)
	text, err := json.MarshalIndent(k.masked("", all), "", " ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// difference shows the first line that differs, and some before it.
func difference(got, want string) string {
	g, w := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range min(len(g), len(w)) {
		if g[i] != w[i] {
			return strings.Join(g[max(0, i-25):i], "\n") + "\nthis one: " + g[i] + "\nZooKeeper:" + w[i]
		}
	}
	return fmt.Sprintf("%d lines, not %d", len(g), len(w))
}
