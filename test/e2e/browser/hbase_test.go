package browser

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// promise is how long after an event the page shows it.
const promise = 2 * time.Second

// want is what the page is to hold: an element with all the texts.
type want struct {
	Selector string   `json:"selector"`
	Texts    []string `json:"texts"`
}

// sight is a page that is watched.
type sight struct {
	t     *testing.T
	input *io.PipeWriter
	lines chan string
	ended chan error
}

// watch opens a page and returns when it is live.
func watch(t *testing.T, page string) *sight {
	t.Helper()
	input, feed := io.Pipe()
	s := &sight{t: t, input: feed, lines: make(chan string, 64), ended: make(chan error, 1)}
	script := Script{
		Name: "hbase.mjs", Env: []string{"PAGE=" + page}, Input: input, Progress: logTo(t),
		Line: func(line string) { s.lines <- line },
	}
	ctx := t.Context()
	go func() {
		err := script.Run(ctx)
		close(s.lines)
		s.ended <- err
	}()
	if line := s.line(); line != "ready" {
		t.Fatalf("the page: %q, %v", line, <-s.ended)
	}
	return s
}

func (s *sight) line() string {
	s.t.Helper()
	select {
	case line := <-s.lines:
		return line
	case <-time.After(2 * time.Minute):
		s.t.Fatal("the script says nothing")
		return ""
	}
}

// look asks for what is to be shown; seen waits for it.
func (s *sight) look(name string, wants ...want) {
	s.t.Helper()
	line, err := json.Marshal(map[string]any{"name": name, "wants": wants})
	if err != nil {
		s.t.Fatal(err)
	}
	if _, err := s.input.Write(append(line, '\n')); err != nil {
		s.t.Fatal(err)
	}
}

func (s *sight) seen(name string) time.Time {
	s.t.Helper()
	line := s.line()
	text, ok := strings.CutPrefix(line, "shown "+name+" ")
	ms, err := strconv.ParseInt(text, 10, 64)
	if !ok || err != nil {
		s.t.Fatalf("the page shows no %s: %s", name, line)
	}
	return time.UnixMilli(ms)
}

// end closes the page, which must not have been loaded anew nor have complained.
func (s *sight) end() {
	s.t.Helper()
	s.input.Close()
	oks := 0
	for line := range s.lines {
		if strings.HasPrefix(line, "ok ") {
			oks++
		} else {
			s.t.Error(line)
		}
	}
	if err := <-s.ended; err != nil || oks != 2 {
		s.t.Errorf("%d checks of the page are good, %v", oks, err)
	}
}

// TestRealHBase kills a region server and the active master of a real HBase on a real
// hquorum: the page shows each within two seconds of its znode's end, which a client
// of its own tells, and why it ended.
func TestRealHBase(t *testing.T) {
	suite.In(t, suite.Alone)
	ctx := t.Context()
	quorum, err := peer.StartHquorum(ctx, peer.HquorumOptions{Admin: true, Progress: logTo(t)})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, quorum)
	cluster, err := peer.StartHBase(ctx, peer.HBaseOptions{
		Version: peer.HBase26, Quorum: quorum.Addr(), Masters: 2, RegionServers: 2, Dir: peer.Folder(t), Progress: logTo(t),
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, cluster.KillAll)
	client := peer.Client(t, quorum.Addr(), 30*time.Second)
	page := watch(t, "http://"+quorum.AdminAddr()+"/")

	names, _, err := client.Children("/hbase/rs")
	if err != nil || len(names) != 2 {
		t.Fatalf("region servers: %v, %v", names, err)
	}
	victim, err := cluster.ByName(names[0])
	if err != nil {
		t.Fatal(err)
	}
	ended := deletion(t, client, "/hbase/rs/"+names[0])
	address := fmt.Sprintf("localhost:%d", victim.Port)
	page.look("region-server",
		want{"#departures li", []string{address, "region server", "crashed", "its port refuses", "the timeout is 10 s"}},
		want{"#verdict", []string{"1 of 2 region servers up"}}, want{"#grid h2", []string{"1"}})
	if err := victim.Kill(); err != nil {
		t.Fatal(err)
	}
	judge(t, "the region server's death", <-ended, page.seen("region-server"))

	data, _, err := client.Get("/hbase/master")
	if err != nil {
		t.Fatal(err)
	}
	master, ok := payload.Decode("master", data).Message.(payload.Master)
	if !ok {
		t.Fatalf("the master's znode holds %q", data)
	}
	if victim, err = cluster.ByName(master.Server.String()); err != nil {
		t.Fatal(err)
	}
	var successor *peer.HBaseServer
	for _, s := range cluster.Alive() {
		if s.Role == peer.Master && s != victim {
			successor = s
		}
	}
	ended = deletion(t, client, "/hbase/master")
	page.look("master", want{"#departures li", []string{master.Server.Address(), "crashed", "its port refuses"}})
	if err := victim.Kill(); err != nil {
		t.Fatal(err)
	}
	judge(t, "the master's death", <-ended, page.seen("master"))
	page.look("successor", want{"#master .big", []string{fmt.Sprintf("localhost:%d", successor.Port)}})
	shown := page.seen("successor")
	_, stat, err := client.Get("/hbase/master")
	if err != nil {
		t.Fatal(err)
	}
	judge(t, "the new master", time.UnixMilli(stat.Ctime), shown)
	page.end()
}

// judge compares when something happened with when the page showed it.
func judge(t *testing.T, what string, happened, shown time.Time) {
	t.Helper()
	took := shown.Sub(happened).Round(time.Millisecond)
	t.Logf("%s was on the page %v after it happened", what, took)
	if took > promise {
		t.Errorf("%s was on the page only %v after it happened, not within %v", what, took, promise)
	}
}

// deletion gives when a znode ends, as an independent client learns it.
func deletion(t *testing.T, client *zk.Conn, path string) <-chan time.Time {
	t.Helper()
	exists, _, events, err := client.ExistsW(path)
	if err != nil || !exists {
		t.Fatalf("%s: %v, %v", path, exists, err)
	}
	at := make(chan time.Time, 1)
	go func() {
		if e := <-events; e.Type == zk.EventNodeDeleted {
			at <- time.Now()
		}
		close(at)
	}()
	return at
}
