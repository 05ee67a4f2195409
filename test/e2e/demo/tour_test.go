package demo

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const usualQuorum = "127.0.0.1:2181"

// setupPattern finds the commands with which the tour begins.
const setupPattern = `(?s)Begin with:\n(.*?)\n1\.`

func TestTourWorksAsPrinted(t *testing.T) {
	suite.In(t, suite.Demo)
	download(t)
	for _, target := range []string{"demo", "demo-three"} {
		for _, ports := range []string{"free", "taken"} {
			t.Run(target+"/"+ports, func(t *testing.T) { runFirstHour(t, target, ports == "taken") })
		}
	}
}

func TestTwoDemosStartTogether(t *testing.T) {
	suite.In(t, suite.Demo)
	download(t)
	machine, err := lab.For(t).Add()
	peer.Need(t, err)
	u := &user{T: t, machine: machine, dir: peer.Folder(t)}
	demos := []*peer.Process{u.startDemo("demo"), u.startDemo("demo")}
	usual := 0
	for _, demo := range demos {
		u.awaitTour(demo)
		t.Logf("a demo says\n%s", demo.LogTail(100))
		if demo.Said("hbase.zookeeper.quorum=" + usualQuorum + "\n") {
			usual++
		}
	}
	if usual != 1 {
		t.Errorf("got %d demos on %s; want 1", usual, usualQuorum)
	}
	for _, demo := range demos {
		u.setup = u.findAll(setupPattern, demo.LogTail(100))[0]
		u.runUntilOutput("hquorum status", "HEALTHY: 2 region servers up")
		u.interrupt(demo)
	}
}

// download fetches what the demo and the examples need, because a namespace reaches no registry.
func download(t *testing.T) {
	progress := func(line string) { t.Log(line) }
	peer.Need(t, peer.EnsureJava(t.Context(), progress))
	_, err := peer.Classpath(t.Context(), "hbase-"+string(peer.HBase26), progress)
	peer.Need(t, err)
	out, err := exec.CommandContext(t.Context(), "go", "-C", checkout, "list", "-deps", "./...").CombinedOutput()
	if err != nil {
		t.Fatalf("download the modules: %v\n%s", err, out)
	}
}

func runFirstHour(t *testing.T, target string, taken bool) {
	machine, err := lab.For(t).Add()
	peer.Need(t, err)
	u := &user{T: t, machine: machine, dir: peer.Folder(t)}
	if taken {
		// Not 16000: the example of a master announces that port, so crash detection would connect to it.
		u.occupy(usualQuorum, "127.0.0.1:8080", "127.0.0.1:16001")
	}
	u.demo = u.startDemo(target)
	u.awaitTour(u.demo)
	u.screen = u.findAll(`(?s)\n(The dashboard: .*)`, u.demo.LogTail(100))[0]
	t.Logf("the demo ends with\n%s", u.screen)
	if lines := strings.Count(u.screen, "\n") + 1; lines > 24 {
		t.Errorf("got a last screen of %d lines; want at most 24", lines)
	}
	u.setup = u.findAll(setupPattern, u.screen)[0]
	quorum := usualQuorum
	if taken {
		quorum = u.findAll(`Port 2181 is taken.* use (\S+)\.`, u.screen)[0]
	} else {
		peer.Need(t, checkContains(u.screen, "http://127.0.0.1:8080/"))
	}

	u.dashboardShows("Healthy", " backup ", "2 up")
	u.runExamples(quorum)
	u.runPrograms(quorum)
	peer.Need(t, checkContains(u.run(u.findAll(`(client put .*?),`, u.screen)[0]), "done"))
	u.takeTour()
	if target == "demo-three" {
		u.loseEachMember()
	}
	u.runUntilOutput("hquorum status", "HEALTHY: 2 region servers up")
	peer.Need(t, checkContains(u.run("client scan myTable2"), "{15=Hello Word, java=Hello from Java, row1=hello}"))
	megabytes := u.memory()
	t.Logf("the demo takes %d MB", megabytes)
	if megabytes > 2000 {
		t.Errorf("the demo takes %d MB; want at most 2,000", megabytes)
	}

	u.run("kill -STOP $(pid meta)") // a user may leave a server paused
	u.interrupt(u.demo)
	if left := u.processes(); len(left) > 0 {
		t.Errorf("got %v after Ctrl-C; want no process", left)
	}
	if left, _ := filepath.Glob(u.dir + "/hquorum-demo-*"); len(left) > 0 {
		t.Errorf("got %v after Ctrl-C; want no folder", left)
	}
}

func (u *user) startDemo(target string) *peer.Process {
	return u.start("TMPDIR=" + u.dir + " make " + target + " HBASE=" + string(peer.HBase26))
}

// awaitTour waits until a demo has printed its tour. A demo that is still starting says so every minute.
func (u *user) awaitTour(demo *peer.Process) {
	const end = "Ctrl-C stops everything"
	for screen := ""; !strings.Contains(screen, end) && demo.Alive(); screen = demo.LogTail(100) {
		poll.Until(u, waitLimit, "a further line after\n"+screen, func() bool {
			return demo.LogTail(100) != screen || !demo.Alive()
		})
	}
	u.awaitOutput(demo, end)
}

// occupy listens at addresses as another program would, and fails the test if anybody connects.
func (u *user) occupy(addresses ...string) {
	for _, address := range addresses {
		listener, err := u.machine.Listen(address)
		peer.Need(u, err)
		var calls atomic.Int64
		go func() {
			for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
				calls.Add(1)
				c.Close()
			}
		}()
		u.Cleanup(func() {
			listener.Close()
			if calls.Load() > 0 {
				u.Errorf("the other program at %s got %d connections; want none", address, calls.Load())
			}
		})
	}
}

// runExamples runs the commands in examples/README.md. The long-running ones keep running during the tour, to show that
// they do not disturb the demo.
func (u *user) runExamples(quorum string) {
	want := map[string]string{
		"hbase": `get row "15": cf1:a = "Hello Word"`, "embed": "event: EventNodeDeleted", "master": "in office",
		"pager": "2 region servers", "regionserver": "registered /", "zetta": "the quorum serves",
	}
	commands := u.findAll(`(?m)^(go run .*)`, u.readFile("examples/README.md")+u.readFile("examples/hbase/README.md"))
	if len(commands) != len(want)+1 {
		u.Fatalf("got the commands %q; want one for each of %v, and hbase twice", commands, want)
	}
	for _, command := range commands {
		name := u.findAll(`examples/(\w+)`, command)[0]
		switch {
		case name == "zetta":
			command += " --data " + filepath.Join(u.dir, "zetta")
		case name != "embed" && quorum != usualQuorum:
			command += " -quorum " + quorum
		}
		example := u.start(command)
		u.awaitOutput(example, want[name])
		switch name {
		case "hbase", "embed":
			peer.Need(u, example.Wait(waitLimit))
		case "zetta":
			u.interrupt(example)
		default:
			u.runningExamples = append(u.runningExamples, example)
		}
	}
}

// runPrograms runs the complete programs in the README and in docs/go.md.
func (u *user) runPrograms(quorum string) {
	run := func(page string) *peer.Process {
		program := u.findAll("(?s)```go\n(package main\n.*?)```", u.readFile(page))[0]
		if quorum != usualQuorum {
			program = strings.ReplaceAll(program, "localhost:2181", quorum)
		}
		file := filepath.Join(u.TempDir(), "main.go")
		peer.Need(u, os.WriteFile(file, []byte(program), 0o600))
		return u.start("go run " + file)
	}
	master := u.findAll(`(?m)^master +localhost:(\d+)`, u.run("hquorum status"))[0]
	meta := u.findAll(`(?m)^meta +OPEN on (\S+)`, u.run("hquorum status"))[0]

	follower := run("README.md")
	u.awaitOutput(follower, "master: localhost,"+master)
	u.awaitOutput(follower, "localhost,16021")
	u.interrupt(follower)

	views := run("docs/go.md")
	peer.Need(u, views.Wait(waitLimit))
	peer.Need(u, checkContains(views.LogTail(20), "active master: localhost:"+master, "backup master: localhost:",
		"region server: localhost:16020", "hbase:meta: "+meta+" OPEN", "table: myTable2 ENABLED"))
}

// takeTour runs each step of the tour, and waits for the promised text in the terminal and on the dashboard.
func (u *user) takeTour() {
	texts, commands := u.findAll(`(?m)^\d\. (.*)`, u.screen), u.findAll(`(?m)^\d\. .*\n +(.*)`, u.screen)
	onDashboard := map[string][]string{
		"pid master": {"over in", "crashed"}, "pid meta": {"1 of 2 up"}, "pid leader": {"2 of 3 members"},
		"hquorum incident": {"last trouble at"}, "client scan": {"Healthy", " backup ", "2 up"},
	}
	peer.Need(u, checkContains(u.screen, "client hammer"))
	for i, command := range commands {
		out, want := u.run(command), u.findAll(`"([^"]+)"`, texts[i])
		u.Logf("$ %s\n%s", command, out)
		if checkContains(out, want...) != nil { // a slow machine needs more time than the step's sleep
			u.runUntilOutput(command[strings.LastIndex(command, ";")+1:], want...)
		}
		if strings.Contains(command, "client hammer") {
			u.findsHotRegion(out)
		}
		for part, shown := range onDashboard {
			if strings.Contains(command, part) {
				u.dashboardShows(shown...)
			}
		}
		if strings.Contains(command, "pid meta") { // the examples know only one member, which may die next
			for _, example := range u.runningExamples {
				u.interrupt(example)
			}
		}
	}
	u.awaitOutput(u.demo, "has started again")
}

// findsHotRegion checks that the output of the tour's step names the hammered region, and the server that has it.
func (u *user) findsHotRegion(out string) {
	// The rate has at least two digits, which the few requests of the examples do not reach.
	note := regexp.MustCompile(`busiest region is (\w+) of table myTable2 on (\S+), with \d[\d,]+`)
	var hot []string
	poll.UntilNil(u, waitLimit, "the hot region", func() error {
		if hot = note.FindStringSubmatch(strings.Join(strings.Fields(out), " ")); hot != nil {
			return nil
		}
		out = u.run("hquorum rs") // a slow machine needs more time than the step
		return fmt.Errorf("got\n%s\nwant a match of %s", out, note)
	})
	region, server := hot[1], hot[2]
	located := u.run("hquorum locate --cluster /hbase myTable2 java")
	peer.Need(u, checkContains(located, region, strings.Replace(server, ":", ",", 1)))
	peer.Need(u, checkContains(u.run("hquorum rs "+server), region))
}

// loseEachMember checks that the tour's commands work without any one member, and that the demo brings it back.
func (u *user) loseEachMember() {
	example := u.findAll(`(go run .*)`, u.screen)[0]
	for _, name := range []string{"n0", "n1", "n2"} {
		u.dashboardShows("Healthy", "3 of 3 members")
		back := fmt.Sprintf("hquorum server %s has started again", name)
		before := strings.Count(u.demo.LogTail(100), back)
		u.run("kill -9 $(pid " + name + "); hquorum status; pid master; pid meta; hquorum incident; " + example)
		poll.Until(u, waitLimit, back, func() bool { return strings.Count(u.demo.LogTail(100), back) > before })
	}
	u.dashboardShows("Healthy", "3 of 3 members")
}
