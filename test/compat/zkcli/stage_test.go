package zkcli

import (
	"bytes"
	"context"
	"errors"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// patience bounds a run of either command line.
const patience = 2 * time.Minute

// stage is a ZooKeeper, an hquorum, and the two command lines.
type stage struct {
	zookeeper *peer.ZooKeeper
	hquorum   *peer.Hquorum
	classpath string
}

func set(t *testing.T) *stage {
	t.Helper()
	ctx := t.Context()
	progress := func(line string) { t.Log(line) }
	s := &stage{}
	var err error
	if s.zookeeper, err = peer.StartZooKeeper(ctx, peer.ZooKeeperOptions{
		Properties: map[string]string{"zookeeper.enforceQuota": "true"}, Progress: progress,
	}); err != nil {
		t.Fatal(err)
	}
	peer.Own(t, s.zookeeper)
	if s.hquorum, err = peer.StartHquorum(ctx, peer.HquorumOptions{Args: []string{"--enforce-quota"}, Progress: progress}); err != nil {
		t.Fatal(err)
	}
	peer.Own(t, s.hquorum)
	if s.classpath, err = peer.Classpath(ctx, "zookeeper", progress); err != nil {
		t.Fatal(err)
	}
	return s
}

// said is what a command line has printed, and its exit code.
type said struct {
	out, err []string
	code     int
}

func run(t *testing.T, stdin string, command ...string) said {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	var out, errs bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &out, &errs
	var exit *exec.ExitError
	if err := cmd.Run(); err != nil && !errors.As(err, &exit) {
		t.Fatalf("%q: %v", command, err)
	}
	return said{lines(out.String()), lines(errs.String()), cmd.ProcessState.ExitCode()}
}

func lines(text string) []string {
	if text == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(text, "\n"), "\n")
}

// theirs runs zkCli, with the commands on stdin or one as arguments.
func (s *stage) theirs(t *testing.T, stdin string, command ...string) said {
	t.Helper()
	return s.theirsAt(t, s.zookeeper.Addr(), stdin, command...)
}

// theirsAt runs it at addr.
func (s *stage) theirsAt(t *testing.T, addr, stdin string, command ...string) said {
	t.Helper()
	r := run(t, stdin, append([]string{
		"java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
		"-cp", s.classpath, "org.apache.zookeeper.ZooKeeperMain", "-server", addr, "-waitforconnection",
	}, command...)...)
	r.out = without(r.out, "Connecting to ", "Welcome to ZooKeeper!", "JLine support is ")
	return r
}

// ours runs hquorum zk at addr.
func (s *stage) ours(t *testing.T, addr, stdin string, command ...string) said {
	t.Helper()
	return run(t, stdin, append([]string{s.hquorum.Binary(), "zk", "--zk", addr, "--keep-going"}, command...)...)
}

// without leaves out lines that begin so.
func without(all []string, prefixes ...string) (rest []string) {
next:
	for _, line := range all {
		for _, p := range prefixes {
			if strings.HasPrefix(line, p) {
				continue next
			}
		}
		rest = append(rest, line)
	}
	return rest
}

// beginning gives the lines that begin so.
func beginning(all []string, prefix string) (some []string) {
	for _, line := range all {
		if strings.HasPrefix(line, prefix) {
			some = append(some, line)
		}
	}
	return some
}

var moments = regexp.MustCompile(`^([cmp]Zxid = 0x|[cm]time = ).*$|^(ephemeralOwner = 0x)[1-9a-f].*$|( zxid: )-?\d+$`)

// masked hides what differs between two runs: zxids, dates and sessions.
func masked(all []string) (same []string) {
	for _, line := range all {
		same = append(same, moments.ReplaceAllString(line, "$1$2$3…"))
	}
	return same
}

// events takes WatchedEvents out of what was printed: zkCli prints them when its other
// thread comes to it.
func events(all []string) (heard, rest []string) {
	for _, line := range all {
		switch {
		case strings.Contains(line, "type:None"), strings.Contains(line, "WatchRemoved"):
		case strings.HasPrefix(line, "WatchedEvent "):
			heard = append(heard, line)
		case line != "" && line != "WATCHER::":
			rest = append(rest, line)
		}
	}
	return heard, rest
}

func equal(t *testing.T, what string, ours, theirs []string) {
	t.Helper()
	for i := range max(len(ours), len(theirs)) {
		a, b := "(nothing)", "(nothing)"
		if i < len(ours) {
			a = ours[i]
		}
		if i < len(theirs) {
			b = theirs[i]
		}
		if a != b {
			t.Errorf("%s, line %d: %q, want %q\nours:\n%s\ntheirs:\n%s", what, i+1, a, b, strings.Join(ours, "\n"), strings.Join(theirs, "\n"))
			return
		}
	}
}
