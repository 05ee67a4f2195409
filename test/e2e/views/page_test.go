package views

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/test/e2e/browser"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// maxPageDelay is how soon after an event the page must show it.
const maxPageDelay = 2 * time.Second

// want is an element that the page must have, with the texts that it must contain.
type want struct {
	Selector string   `json:"selector"`
	Texts    []string `json:"texts"`
}

// browserPage is the dashboard in a browser. On a nil browserPage, the methods still kill the servers, but check
// nothing.
type browserPage struct {
	*day
	client *zk.Conn // observes the znodes independently of the dashboard
	input  *io.PipeWriter
	lines  chan string
	ended  chan error
}

// openPage opens the member's dashboard and returns when it is live.
func openPage(d *day) *browserPage {
	t := d.t
	input, feed := io.Pipe()
	s := &browserPage{day: d, input: feed, lines: make(chan string, 64), ended: make(chan error, 1)}
	s.client = peer.Client(t, d.quorum.Addr(), 30*time.Second)
	script := browser.Script{
		Name: "hbase.mjs", Env: []string{"PAGE=http://" + d.member.AdminAddr() + "/"}, Input: input,
		Line: func(line string) { s.lines <- line }, Progress: func(line string) { t.Log(line) },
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

func (s *browserPage) line() string {
	s.t.Helper()
	select {
	case line := <-s.lines:
		return line
	case <-time.After(2 * time.Minute):
		s.t.Fatal("the script says nothing")
		return ""
	}
}

// expect asks the script to watch for elements. awaitShown waits until they appear.
func (s *browserPage) expect(name string, wants ...want) {
	s.t.Helper()
	line, err := json.Marshal(map[string]any{"name": name, "wants": wants})
	s.must(err)
	_, err = s.input.Write(append(line, '\n'))
	s.must(err)
}

func (s *browserPage) awaitShown(name string) time.Time {
	s.t.Helper()
	line := s.line()
	text, ok := strings.CutPrefix(line, "shown "+name+" ")
	ms, err := strconv.ParseInt(text, 10, 64)
	if !ok || err != nil {
		s.t.Fatalf("the page shows no %s: %s", name, line)
	}
	return time.UnixMilli(ms)
}

// end closes the page, which must not have reloaded or reported an error.
func (s *browserPage) end() {
	if s == nil {
		return
	}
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

// showsCrash calls kill. The page must show in time that the region server's znode has gone, and why.
func (s *browserPage) showsCrash(server string, kill func()) {
	if s == nil {
		kill()
		return
	}
	ended := watchDeletion(s.t, s.client, "/hbase/rs/"+server)
	why := []string{s.address(server), "Region server", "crashed", "port accepts no", "the timeout is 10 s"}
	s.expect("region-server", want{"#verdict", why}, want{"#grid .dead", []string{s.address(server), "crashed"}},
		want{"#grid h2", []string{"1 of 2 up"}})
	kill()
	expectShownInTime(s.t, "the region server's death", <-ended, s.awaitShown("region-server"))
}

// showsFailover is showsCrash for the active master. The page must also show its successor in time.
func (s *browserPage) showsFailover(master, successor string, kill func()) {
	if s == nil {
		kill()
		return
	}
	ended := watchDeletion(s.t, s.client, "/hbase/master")
	s.expect("master", want{"#master .tile", []string{s.address(master), "crashed"}})
	kill()
	expectShownInTime(s.t, "the master's death", <-ended, s.awaitShown("master"))
	s.expect("successor", want{"#master .active", []string{s.address(successor)}})
	shown := s.awaitShown("successor")
	_, stat, err := s.client.Get("/hbase/master")
	s.must(err)
	expectShownInTime(s.t, "the new master", time.UnixMilli(stat.Ctime), shown)
}

func (s *browserPage) address(server string) string {
	return fmt.Sprintf("localhost:%d", s.server(server).Port)
}

// expectShownInTime fails if the page showed an event more than maxPageDelay after it happened.
func expectShownInTime(t *testing.T, what string, happened, shown time.Time) {
	t.Helper()
	took := shown.Sub(happened).Round(time.Millisecond)
	t.Logf("%s was on the page %v after it happened", what, took)
	if took > maxPageDelay {
		t.Errorf("%s was on the page only %v after it happened, not within %v", what, took, maxPageDelay)
	}
}

// watchDeletion returns a channel that receives the time at which an independent client sees a znode deleted.
func watchDeletion(t *testing.T, client *zk.Conn, path string) <-chan time.Time {
	t.Helper()
	exists, _, events, err := client.ExistsW(path)
	if err != nil || !exists {
		t.Fatalf("ExistsW(%s) = %v, %v; want true", path, exists, err)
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
