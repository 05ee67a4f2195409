package demo

import (
	"context"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const checkout = "../../.."

// waitLimit bounds each wait. It is generous, because the test checks outcomes and not speed.
const waitLimit = 4 * time.Minute

// user simulates a user at a machine, with the demo running in one terminal.
type user struct {
	*testing.T
	machine *lab.Machine
	dir     string
	demo    *peer.Process
	screen  string // the demo's closing screen
	setup   string // the commands with which the tour begins
	// runningExamples are the examples that still run.
	runningExamples []*peer.Process
}

// start runs a command in a terminal of its own.
func (u *user) start(command string) *peer.Process {
	u.Helper()
	log, err := os.CreateTemp(u.dir, "terminal-*.log")
	peer.Need(u, err)
	log.Close()
	p, err := peer.Start(log.Name(), u.shell(command).Args...)
	peer.Need(u, err)
	u.Cleanup(func() { _ = syscall.Kill(-p.Pid(), syscall.SIGKILL) }) // fails if the group has exited
	return p
}

func (u *user) shell(command string) *exec.Cmd {
	return u.machine.Command("bash", "-ec", "cd "+checkout+"\n"+u.setup+"\n"+command)
}

// awaitOutput waits until a terminal shows a text.
func (u *user) awaitOutput(p *peer.Process, text string) {
	u.Helper()
	poll.UntilNil(u, waitLimit, fmt.Sprintf("%q", text), func() error {
		alive := p.Alive()
		if p.Said(text) {
			return nil
		}
		if !alive {
			u.Fatalf("got a command that %s\nwant it to print %q", p.Death(), text)
		}
		return fmt.Errorf("got\n%s", p.LogTail(30))
	})
}

// interrupt presses Ctrl-C in a terminal, and waits until its processes have ended.
func (u *user) interrupt(p *peer.Process) {
	u.Helper()
	peer.Need(u, syscall.Kill(-p.Pid(), syscall.SIGINT))
	poll.Until(u, waitLimit, "the end after Ctrl-C", func() bool { return syscall.Kill(-p.Pid(), 0) != nil })
}

// run runs a command that must succeed, and returns its output.
func (u *user) run(command string) string {
	u.Helper()
	out, err := u.shell(command).CombinedOutput()
	if err != nil {
		u.Fatalf("%s: got %v; want success:\n%s", command, err, out)
	}
	return string(out)
}

// runUntilOutput repeats a command until it prints all of want.
func (u *user) runUntilOutput(command string, want ...string) {
	u.Helper()
	poll.UntilNil(u, waitLimit, command, func() error { return checkContains(u.run(command), want...) })
}

// checkContains returns an error unless text contains all of want, ignoring line breaks.
func checkContains(text string, want ...string) error {
	flat := strings.Join(strings.Fields(text), " ")
	if slices.ContainsFunc(want, func(part string) bool { return !strings.Contains(flat, part) }) {
		return fmt.Errorf("got\n%s\nwant %q", text, want)
	}
	return nil
}

// findAll returns the first group of each match of a pattern. It fails the test if there is no match.
func (u *user) findAll(pattern, text string) (all []string) {
	u.Helper()
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	if all == nil {
		u.Fatalf("got\n%s\nwant a match of %s", text, pattern)
	}
	return all
}

// dashboardShows waits until one of the dashboards on the demo's screen shows all of want.
func (u *user) dashboardShows(want ...string) {
	u.Helper()
	dial := func(_ context.Context, _, address string) (net.Conn, error) { return u.machine.Dial(address) }
	browser := &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: waitLimit}
	tags := regexp.MustCompile(`<[^>]*>`)
	look := func(url string) error {
		response, err := browser.Get(url)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		page, err := io.ReadAll(response.Body)
		if err != nil {
			return err
		}
		return checkContains(html.UnescapeString(tags.ReplaceAllString(string(page), " ")), want...)
	}
	poll.UntilNil(u, waitLimit, "the dashboard", func() (err error) {
		for _, url := range u.findAll(`(http://\S+)`, u.screen) {
			err = look(url)
			if err == nil {
				break
			}
		}
		return err
	})
}

// processes returns the folders in /proc of the processes that the user has started, and of their descendants.
func (u *user) processes() (all []string) {
	holder := "/proc/" + u.machine.Enter[len(u.machine.Enter)-1]
	network, err := os.Readlink(holder + "/ns/net")
	peer.Need(u, err)
	folders, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, folder := range folders {
		its, _ := os.Readlink(folder + "/ns/net") // it may have ended
		if its == network && folder != holder {
			all = append(all, folder)
		}
	}
	return all
}

// memory returns the megabytes that the user's processes take together.
func (u *user) memory() int {
	total := 0
	for _, folder := range u.processes() {
		text, err := os.ReadFile(folder + "/smaps_rollup")
		peer.Need(u, err)
		kilobytes, err := strconv.Atoi(u.findAll(`Pss:\s+(\d+)`, string(text))[0])
		peer.Need(u, err)
		total += kilobytes
	}
	return total * 1024 / 1e6
}

// readFile returns a file of the checkout.
func (u *user) readFile(name string) string {
	text, err := os.ReadFile(filepath.Join(checkout, name))
	peer.Need(u, err)
	return string(text)
}
