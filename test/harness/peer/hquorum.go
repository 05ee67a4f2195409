package peer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"
)

// HquorumOptions configure StartHquorum. The zero value is embedded etcd in a temporary directory.
type HquorumOptions struct {
	Dir           string   // holds the data directory and the log, kept by Stop; "" is temporary, removed by Stop
	Addr          string   // host:port to serve at; "" is a free port of Host
	Host          string   // an IP address of this machine; "" is 127.0.0.1
	Join          []string // host:port of a ZooKeeper's servers: it copies them, and serves at Addr after a Move
	Copies        bool     // set this if Args make the server copy a ZooKeeper, as Join does
	EtcdEndpoints []string // host:port of an etcd to use instead of the embedded one
	Admin         bool     // also serve the admin address, on a free port unless AdminAddr is set
	AdminAddr     string   // host:port
	ZooCfg        string   // text of a zoo.cfg to pass with --zoo-cfg; "" is none
	Secret        []byte   // content of a file to pass with --secret-file; nil is none
	Static        bool     // form a cluster with --initial-cluster and no TLS; needs a Binary up to 1.7.0
	Args          []string // further arguments of "hquorum serve"
	Env           []string // further environment, KEY=value
	Enter         []string // a prefix of the command, such as that of a lab.Machine
	Places        []Place  // where a cluster's members run; nil means Host and Enter for all
	Binary        string   // a binary to run, such as a ReleasedHquorum, instead of building
	Progress      Progress
	// Each changes the options of the i-th server of several.
	Each func(i int, own *HquorumOptions)
}

// Hquorum is a running "hquorum serve", built from this checkout or taken from the environment variable HQUORUM_BIN.
type Hquorum struct {
	*Process
	Dir     string // data directory (Dir/data), log and the binary that runs
	Panics  bool   // the test makes observers panic; otherwise Stop returns an error for that
	admin   string
	addr    string
	keep    bool
	env     []string
	enter   []string
	command []string
	joins   bool
}

var _ Quorum = (*Hquorum)(nil)

// StartHquorum builds the server, starts it on a free port of 127.0.0.1 and waits until it serves. ctx bounds the
// build and the start only.
func StartHquorum(ctx context.Context, options HquorumOptions) (*Hquorum, error) {
	h := &Hquorum{Dir: options.Dir, keep: options.Dir != "", addr: options.Addr, env: options.Env, enter: options.Enter}
	var err error
	if h.addr == "" {
		port, err := FreePort()
		if err != nil {
			return nil, err
		}
		h.addr = net.JoinHostPort(cmp.Or(options.Host, "127.0.0.1"), strconv.Itoa(port))
	}
	if h.Dir == "" {
		if h.Dir, err = os.MkdirTemp("", "hquorum-server-"); err != nil {
			return nil, err
		}
	}
	binary := options.Binary
	if binary == "" {
		if binary, err = CurrentHquorum(ctx, filepath.Join(h.Dir, "bin"), options.Progress); err != nil {
			return nil, err
		}
	}
	h.command = []string{binary, "serve", "--listen", h.addr, "--data-dir", h.DataDir()}
	if h.joins = options.Copies || len(options.Join) > 0; len(options.Join) > 0 {
		h.command = append(h.command, "--zk", strings.Join(options.Join, ","))
		h.command[1] = "join"
	}
	if len(options.EtcdEndpoints) > 0 {
		h.command = append(h.command, "--etcd-endpoints", strings.Join(options.EtcdEndpoints, ","))
	}
	if options.Admin {
		adminPort, err := FreePort()
		if err != nil {
			return nil, err
		}
		h.admin = cmp.Or(options.AdminAddr, loopback(adminPort))
		h.command = append(h.command, "--admin-listen", h.admin)
	}
	if options.ZooCfg != "" {
		file := filepath.Join(h.Dir, "zoo.cfg")
		if err := os.WriteFile(file, []byte(options.ZooCfg), 0o644); err != nil {
			return nil, err
		}
		h.command = append(h.command, "--zoo-cfg", file)
	}
	if options.Secret != nil {
		file := filepath.Join(h.Dir, "secret")
		if err := errors.Join(os.MkdirAll(h.Dir, 0o755), os.WriteFile(file, options.Secret, 0o600)); err != nil {
			return nil, err
		}
		h.command = append(h.command, "--secret-file", file)
	}
	h.command = append(h.command, options.Args...)
	if err := h.start(ctx); err != nil {
		return nil, err
	}
	return h, nil
}

// CurrentHquorum builds this checkout's binary in a folder, and returns it. HQUORUM_BIN names one to use instead.
func CurrentHquorum(ctx context.Context, dir string, progress Progress) (string, error) {
	if named := os.Getenv("HQUORUM_BIN"); named != "" {
		return named, nil
	}
	target := filepath.Join(dir, "hquorum")
	if err := os.Remove(target); err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	progress.say("building hquorum")
	var flags []string
	if raceEnabled() {
		flags = []string{"-race"}
	}
	return target, buildTool(ctx, progress, "", "github.com/hquorum/hquorum/cmd/hquorum", target, flags...)
}

// raceEnabled reports whether this program runs under the race detector. Its servers then do so, too.
func raceEnabled() bool {
	info, known := debug.ReadBuildInfo()
	return known && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// Addr implements Quorum.
func (h *Hquorum) Addr() string { return h.addr }

// AdminAddr returns the admin address as host:port, or "" if the options enabled none.
func (h *Hquorum) AdminAddr() string { return h.admin }

// Binary is the program that runs.
func (h *Hquorum) Binary() string { return h.command[0] }

// DataDir is the directory that the server was given for its data.
func (h *Hquorum) DataDir() string { return filepath.Join(h.Dir, "data") }

// Replace makes later restarts use another binary, and adds args to their arguments.
func (h *Hquorum) Replace(binary string, args ...string) {
	h.command[0] = binary
	h.command = append(h.command, args...)
}

// Option returns the value of one of the server's flags, or "".
func (h *Hquorum) Option(flag string) string {
	if i := slices.Index(h.command, flag); i >= 0 {
		return h.command[i+1]
	}
	return ""
}

// Drop removes a flag and its value from the arguments of later restarts.
func (h *Hquorum) Drop(flag string) {
	if i := slices.Index(h.command, flag); i >= 0 {
		h.command = slices.Delete(h.command, i, i+2)
	}
}

// MoveTo makes later restarts serve clients at addr.
func (h *Hquorum) MoveTo(addr string) {
	h.addr, h.command[slices.Index(h.command, h.addr)] = addr, addr
}

// Restart implements Quorum.
func (h *Hquorum) Restart() error {
	if err := h.Kill(); err != nil {
		return err
	}
	return h.start(context.Background())
}

// Launch is like Restart, but does not wait until the server serves. Call Ready for that.
func (h *Hquorum) Launch() error {
	if err := h.Kill(); err != nil {
		return err
	}
	return h.launch()
}

// Ready waits up to limit until the server serves.
func (h *Hquorum) Ready(ctx context.Context, limit time.Duration) error {
	return h.awaitReady(ctx, limit, func() bool {
		if h.joins {
			return h.follows()
		}
		return h.Serves()
	})
}

// Serves reports whether the server accepts clients.
func (h *Hquorum) Serves() bool { return serves(h.addr) }

// Stop implements Quorum. A server that does not answer SIGTERM with exit code 0 within 20 s is an error.
func (h *Hquorum) Stop() error {
	if h.Alive() {
		if err := h.Terminate(20 * time.Second); err != nil {
			return err
		}
	}
	log, _ := os.ReadFile(h.LogFile) // some tests remove it
	if _, race, found := bytes.Cut(log, []byte("WARNING: DATA RACE")); found {
		return fmt.Errorf("%s has a data race:%s", h.Name, firstLines(race, 80))
	}
	if h.Said("an observer has panicked") && !h.Panics {
		return errors.New("hquorum has recovered from a panic: see " + h.LogFile)
	}
	if h.keep {
		return nil
	}
	return os.RemoveAll(h.Dir)
}

func (h *Hquorum) start(ctx context.Context) error {
	if err := h.launch(); err != nil {
		return err
	}
	if err := h.Ready(ctx, time.Minute); err != nil {
		return errors.Join(err, h.Kill())
	}
	return nil
}

func (h *Hquorum) launch() (err error) {
	h.Process, err = startProcess("hquorum on "+h.addr, filepath.Join(h.Dir, "hquorum.log"), h.Dir, h.env,
		slices.Concat(h.enter, h.command)...)
	return err
}

// SetEnv sets the variables (KEY=value) that later restarts add to this process's environment.
func (h *Hquorum) SetEnv(env ...string) { h.env = env }

// SetEnter sets the command prefix for later restarts, such as that of a lab.Disk.
func (h *Hquorum) SetEnter(prefix ...string) { h.enter = prefix }
