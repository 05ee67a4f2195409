package drill

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// The units of each machine.
const (
	hquorum   = "hquorum"
	zookeeper = "zookeeper"
)

// limit is how long the drill waits for anything that has to happen.
const limit = 2 * time.Minute

// site is three machines. Each has an address, a disk at the same path, and stand-ins for ssh and systemctl.
type site struct {
	*testing.T
	root, disk string
	hosts      []string
	gateway    string           // the test's own address
	units      map[string]*unit // by host and name
	logDir     bool             // the ZooKeepers have a dataLogDir
}

const (
	// enterScript runs a command on a machine, with the same process id.
	enterScript = `#!/bin/sh
unset HQUORUM_BIN
export PATH=%[1]s/bin:$PATH MACHINE=%[1]s/%[2]s GOMAXPROCS=1 GOGC=400
exec %[3]s unshare --mount sh -c 'mount --bind $MACHINE %[1]s/disk && cd %[1]s/disk && exec "$@"' - "$@"
`
	sshScript = `#!/bin/sh
host=$1; shift
exec %s/$host/enter sh -c "$*"
`
	systemctlScript = `#!/bin/sh
case "$1 $2" in
"enable --now") : > $MACHINE/$3.enabled;;
"disable --now") rm -f $MACHINE/$3.enabled; while [ -e $MACHINE/$3.active ]; do sleep 0.2; done;;
*) exit 1;;
esac
`
)

func newSite(t *testing.T, binary string, java []string) *site {
	network, root := lab.For(t), peer.Folder(t)
	s := &site{T: t, root: root, disk: root + "/disk", gateway: network.IP, units: map[string]*unit{}}
	s.write("bin/ssh", fmt.Sprintf(sshScript, root))
	s.write("bin/systemctl", systemctlScript)
	peer.Need(t, errors.Join(os.Symlink(binary, root+"/bin/hquorum"), os.Mkdir(s.disk, 0o755)))
	java = slices.Insert(slices.Clone(java), 1, "-Dzookeeper.datadir.autocreate=false")
	var supervising sync.WaitGroup
	t.Cleanup(supervising.Wait)
	for range 3 {
		m, err := network.Add()
		peer.Need(t, err)
		s.hosts = append(s.hosts, m.IP)
		s.write(m.IP+"/enter", fmt.Sprintf(enterScript, root, m.IP, strings.Join(m.Enter, " ")))
		for name, command := range map[string][]string{
			hquorum:   {binary, "serve", "--config", "hquorum.yaml"},
			zookeeper: append(slices.Clip(java), s.disk+"/zoo.cfg"),
		} {
			u := &unit{path: filepath.Join(root, m.IP, name), command: slices.Concat(s.enter(m.IP), command)}
			s.units[m.IP+name] = u
			supervising.Go(func() { u.supervise(t) })
		}
	}
	return s
}

func (s *site) enter(host string) []string {
	return []string{"sh", filepath.Join(s.root, host, "enter")}
}

func (s *site) write(name, text string) {
	name = filepath.Join(s.root, name)
	peer.Need(s, errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o700)))
}

func (s *site) logStep(format string, args ...any) {
	s.Helper()
	s.Log(time.Now().Format("15:04:05.000"), fmt.Sprintf(format, args...))
}

// screen is a command that runs in a terminal, and its output.
type screen struct{ *peer.Process }

func (s screen) text() string {
	text, _ := os.ReadFile(s.LogFile) // it exists from the start
	return string(text)
}

// contains reports whether the screen shows a text, ignoring line breaks.
func (s screen) contains(text string) bool {
	return strings.Contains(strings.Join(strings.Fields(s.text()), " "), text)
}

func (s screen) succeeded() bool { return s.Wait(limit) == nil }

// begin starts a command on a machine.
func (s *site) begin(host, command string) screen {
	s.Helper()
	s.logStep("%s# %s", host, command)
	log := fmt.Sprint(s.root, "/screens/", time.Now().UnixNano())
	p, err := peer.Start(log, append(s.enter(host), "sh", "-c", command)...)
	peer.Need(s, err)
	peer.EndWith(s, p.Kill)
	return screen{p}
}

// finish waits for a command to end.
func (s *site) finish(c screen) screen {
	s.Helper()
	err := c.Wait(limit)
	s.logStep("%v\n%s", err, c.text())
	if errors.Is(err, peer.ErrStillRunning) {
		s.Fatal("no way out: the command hangs; want it to end")
	}
	return c
}

func (s *site) run(host, command string) screen {
	s.Helper()
	return s.finish(s.begin(host, command))
}

// must runs a command on some machines at once, and expects it to succeed.
func (s *site) must(command string, hosts ...string) {
	s.Helper()
	var all []screen
	for _, host := range hosts {
		all = append(all, s.begin(host, command))
	}
	for _, c := range all {
		if !c.succeeded() {
			s.Fatalf("%s: got %s; want success", command, c.Death())
		}
	}
}

// until repeats a command until good accepts its screen.
func (s *site) until(host, command, want string, good func(screen) bool) screen {
	s.Helper()
	for began := time.Now(); time.Since(began) < limit; time.Sleep(time.Second + time.Since(began)/5) {
		c := s.run(host, command)
		if good(c) {
			return c
		}
	}
	s.Fatalf("no way out: %s shows the screens above; want %s", command, want)
	return screen{}
}

// start and stop do what systemctlScript does, without the cost of a shell.
func (s *site) start(unit string, hosts ...string) {
	s.logStep("start %s on %v", unit, hosts)
	for _, host := range hosts {
		s.write(host+"/"+unit+".enabled", "")
	}
}

func (s *site) stop(unit string, hosts ...string) {
	s.logStep("stop %s on %v", unit, hosts)
	for _, host := range hosts {
		peer.Need(s, os.RemoveAll(s.units[host+unit].path+".enabled"))
	}
	for _, host := range hosts {
		poll.Until(s, limit, unit+" to stop", func() bool { return s.units[host+unit].running() == nil })
	}
}

// unit is a service. It runs while the file path.enabled exists, and restarts a second after it has ended.
type unit struct {
	path    string
	command []string

	mu       sync.Mutex
	process  *peer.Process // nil while it does not run
	ended    time.Time
	blocked  bool // a fault keeps it from starting
	stopping bool // it has been asked to stop
}

func (u *unit) supervise(t *testing.T) {
	for ; t.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
		if err := u.adjust(); err != nil {
			t.Error(err)
		}
	}
	if u.process != nil {
		_ = u.process.Kill() // it may have ended
	}
}

func (u *unit) adjust() (err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	_, disabled := os.Stat(u.path + ".enabled")
	switch {
	case u.process == nil && disabled == nil && !u.blocked && time.Since(u.ended) > time.Second:
		marked := os.WriteFile(u.path+".active", nil, 0o600)
		u.process, err = peer.Start(u.path+".log", u.command...)
		return errors.Join(marked, err)
	case u.process == nil:
	case !u.process.Alive():
		u.process, u.ended, u.stopping = nil, time.Now(), false
		return os.Remove(u.path + ".active")
	case disabled != nil && !u.stopping:
		u.stopping = true
		_ = errors.Join(u.process.Signal(syscall.SIGTERM), u.process.Signal(syscall.SIGCONT)) // it may have ended
	}
	return nil
}

// signal signals the process. Any signal but SIGCONT also keeps the unit from starting.
func (u *unit) signal(signal syscall.Signal) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.blocked = signal != syscall.SIGCONT
	if u.process != nil && !u.stopping {
		_ = u.process.Signal(signal) // it may have ended
	}
}

func (u *unit) running() *peer.Process {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.process
}

// endedSince reports whether the unit's process has ended after a time.
func (u *unit) endedSince(t time.Time) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.ended.After(t)
}
