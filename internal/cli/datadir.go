package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/server/local"
)

// dataDirHelp is the help for --data-dir in all commands that start no server.
const dataDirHelp = "data directory of a server (default: that of the running server, or else of the installed " +
	"service, or else " + config.DefaultDataDir + ")"

// home is the data directory that a command uses if nothing names one.
type home struct {
	dir     string
	whose   string
	running bool
	storage map[string]string // see config.Service; nil unless the directory is the service's
}

// home returns the directory of the running server, or else of the service, or else serve's default.
func (m machine) home(service config.Service) (home, error) {
	storage, unknown := service.Storage()
	serviceDir := storage["data-dir"]
	dirs := m.runningDirs(serviceDir)
	switch {
	case len(dirs) == 1 && dirs[0] != "":
		if !sameDir(dirs[0], serviceDir) {
			storage = nil
		}
		return home{dirs[0], "the running server's", true, storage}, nil
	case unknown != nil:
		return home{}, fmt.Errorf("cannot tell where the installed service keeps its data: %w", unknown)
	case storage != nil:
		return home{serviceDir, "the installed service's", false, storage}, nil
	case slices.Contains(dirs, ""):
		return home{}, fmt.Errorf("a server on this machine has not answered for %v", nearbyTimeout)
	case len(dirs) > 1:
		return home{}, fmt.Errorf("several servers run on this machine, in %s", strings.Join(dirs, " and "))
	}
	return home{dir: config.DefaultDataDir, whose: "the default of serve"}, local.CheckFile(config.DefaultDataDir)
}

// runningDirs returns the data directories of the servers on this machine that a command most likely means. That of a
// server which does not answer is "".
func (m machine) runningDirs(serviceDir string) (dirs []string) {
	var all []localServer
	for _, s := range slices.Concat(m.servers(), m.waiters()) {
		ctx, cancel := context.WithTimeout(context.Background(), nearbyTimeout)
		if about, err := s.About(ctx); err == nil || ctx.Err() != nil {
			all = append(all, localServer{s, about})
		}
		cancel()
	}
	for _, unlikely := range []func(localServer) bool{
		func(s localServer) bool { return !sameDir(s.DataDir, serviceDir) },
		func(s localServer) bool { return !slices.ContainsFunc(resolve(m.usual), s.Server.Serves) },
		func(s localServer) bool { return !m.hasUsualPort(s.Server) },
		func(s localServer) bool { return !sameDir(s.DataDir, config.DefaultDataDir) },
	} {
		if likely := slices.DeleteFunc(slices.Clone(all), unlikely); len(likely) > 0 {
			all = likely
		}
	}
	for _, s := range all {
		dirs = append(dirs, s.DataDir)
	}
	return slices.Compact(dirs) // for a moment, a server both waits for its port and has it
}

// sameDir reports whether two paths name the same directory, which need not exist.
func sameDir(a, b string) bool {
	one, err := os.Stat(a)
	other, failed := os.Stat(b)
	return a != "" && filepath.Clean(a) == b || err == nil && failed == nil && os.SameFile(one, other)
}

// findHome returns the home on this machine, with advice in its error.
func findHome() (home, error) {
	h, err := thisMachine.home(installed)
	if err != nil {
		return h, fmt.Errorf("%w; name the directory with --data-dir", err)
	}
	return h, nil
}

// announce tells the user where a command has chosen to work.
func (h home) announce(cmd *cobra.Command, location string) {
	cmd.PrintErrf("hquorum: using %s (%s)\n", location, h.whose)
}

// registerDataDir adds the flag that dataDir reads.
func registerDataDir(flags *pflag.FlagSet) { flags.String("data-dir", "", dataDirHelp) }

// dataDir returns the directory that --data-dir or its variable names, or else the home on this machine.
func dataDir(cmd *cobra.Command) (string, error) {
	variable, _ := input.LookupEnv(input.EnvName("data-dir"))
	named := cmp.Or(cmd.Flag("data-dir").Value.String(), variable)
	if named == "" {
		h, err := findHome()
		if err == nil {
			h.announce(cmd, h.dir)
		}
		return h.dir, err
	}
	dir, err := config.Path(named)
	if err != nil {
		return "", fmt.Errorf("--data-dir: %w", err)
	}
	return dir, nil
}

// installed is the service that the packages and the archive install.
var installed = config.Service{
	File: "/etc/hquorum/hquorum.yaml", EnvFile: "/etc/hquorum/hquorum.env",
	Dir: local.ServiceDir, User: local.ServiceUser,
}

// serviceIn returns the installed service's storage options if dir is known to be its data directory, or else nil.
func serviceIn(dir string) map[string]string {
	storage, _ := installed.Storage()
	if absolute, _ := filepath.Abs(dir); !sameDir(absolute, storage["data-dir"]) {
		return nil
	}
	return storage
}

// giveToService makes the service's user the owner of something that root has made, if there is such a user.
func giveToService(chown func(uid, gid int) error) error {
	owner, _ := user.Lookup(local.ServiceUser)
	if owner == nil || os.Geteuid() != 0 {
		return nil
	}
	uid, err := strconv.Atoi(owner.Uid)
	if err != nil {
		return err
	}
	return chown(uid, -1)
}

// prepareServiceDir gives dir to the service's user, if it is the service's directory and would otherwise be root's.
// What root then writes there goes to that user, too.
func prepareServiceDir(dir string) error {
	info, err := os.Stat(dir)
	if serviceIn(dir) == nil || err == nil && info.Sys().(*syscall.Stat_t).Uid != 0 {
		return nil
	}
	return giveToService(func(uid, gid int) error {
		above := os.MkdirAll(filepath.Dir(filepath.Clean(dir)), 0o755) // that user must be able to pass
		return errors.Join(above, disk.MakeDir(dir), os.Chown(dir, uid, gid))
	})
}
