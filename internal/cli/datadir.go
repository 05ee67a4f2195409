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

// This file finds the data directory for a command that was not given one: that of the server running on this machine,
// or else of the installed systemd service, or else serve's default. It also gives files that root creates to the
// service's user.

// dataDirHelp is the help for --data-dir in all commands that start no server.
const dataDirHelp = "data directory of a server (default: that of the running server, or else of the installed " +
	"service, or else " + config.DefaultDataDir + ")"

// defaultDir is the data directory that a command uses if no flag or variable names one.
type defaultDir struct {
	dir     string
	origin  string            // whose directory it is, for messages
	running bool              // a server runs in it
	storage map[string]string // see config.Service; nil unless the directory is the service's
}

// findDefaultDir returns the directory of the running server, or else of the service, or else serve's default.
func (m machine) findDefaultDir(service config.Service) (defaultDir, error) {
	storage, unknown := service.Storage()
	serviceDir := storage["data-dir"]
	dirs := m.runningDirs(serviceDir)
	switch {
	case len(dirs) == 1 && dirs[0] != "":
		if !sameDir(dirs[0], serviceDir) {
			storage = nil
		}
		return defaultDir{dirs[0], "the running server's", true, storage}, nil
	case unknown != nil:
		return defaultDir{}, fmt.Errorf("cannot tell where the installed service keeps its data: %w", unknown)
	case storage != nil:
		return defaultDir{serviceDir, "the installed service's", false, storage}, nil
	case slices.Contains(dirs, ""):
		return defaultDir{}, fmt.Errorf("a server on this machine has not answered for %v", localTimeout)
	case len(dirs) > 1:
		return defaultDir{}, fmt.Errorf("several servers run on this machine, in %s", strings.Join(dirs, " and "))
	}
	fallback := defaultDir{dir: config.DefaultDataDir, origin: "the default of serve"}
	return fallback, local.CheckFile(fallback.dir)
}

// runningDirs returns the data directories of the servers on this machine that the user most likely means. A server
// that does not respond yields "".
func (m machine) runningDirs(serviceDir string) (dirs []string) {
	var all []localServer
	for _, s := range slices.Concat(m.servers(), m.waitingServers()) {
		ctx, cancel := context.WithTimeout(context.Background(), localTimeout)
		if about, err := s.About(ctx); err == nil || ctx.Err() != nil {
			all = append(all, localServer{s, about})
		}
		cancel()
	}
	for _, unlikely := range []func(localServer) bool{
		func(s localServer) bool { return !sameDir(s.DataDir, serviceDir) },
		func(s localServer) bool { return !slices.ContainsFunc(resolve(m.defaultAddress), s.Server.Serves) },
		func(s localServer) bool { return !m.hasDefaultPort(s.Server) },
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

// localDefaultDir returns the default data directory on this machine. Its error includes advice.
func localDefaultDir() (defaultDir, error) {
	h, err := thisMachine.findDefaultDir(installedService)
	if err != nil {
		return h, fmt.Errorf("%w; name the directory with --data-dir", err)
	}
	return h, nil
}

// announce prints which location the command has chosen.
func (h defaultDir) announce(cmd *cobra.Command, location string) {
	cmd.PrintErrf("hquorum: using %s (%s)\n", location, h.origin)
}

// registerDataDir adds the flag that dataDir reads.
func registerDataDir(flags *pflag.FlagSet) { flags.String("data-dir", "", dataDirHelp) }

// dataDir returns the directory that --data-dir or its variable names, or else the default on this machine.
func dataDir(cmd *cobra.Command) (string, error) {
	variable, _ := input.LookupEnv(input.EnvName("data-dir"))
	named := cmp.Or(cmd.Flag("data-dir").Value.String(), variable)
	if named == "" {
		h, err := localDefaultDir()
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

// installedService is the service that the packages and the archive install.
var installedService = config.Service{
	File: "/etc/hquorum/hquorum.yaml", EnvFile: "/etc/hquorum/hquorum.env",
	Dir: local.ServiceDir, User: local.ServiceUser,
}

// serviceStorageIn returns the installed service's storage options if dir is known to be its data directory, or else
// nil.
func serviceStorageIn(dir string) map[string]string {
	storage, _ := installedService.Storage()
	if absolute, _ := filepath.Abs(dir); !sameDir(absolute, storage["data-dir"]) {
		return nil
	}
	return storage
}

// chownToService makes the service's user the owner of a file that root has created. It does nothing unless this
// process runs as root and that user exists.
func chownToService(chown func(uid, gid int) error) error {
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

// prepareServiceDir makes the service's user the owner of dir, if it is the service's directory and would otherwise
// belong to root. Files that root writes there later are given to that user too.
func prepareServiceDir(dir string) error {
	info, err := os.Stat(dir)
	if serviceStorageIn(dir) == nil || err == nil && info.Sys().(*syscall.Stat_t).Uid != 0 {
		return nil
	}
	return chownToService(func(uid, gid int) error {
		above := os.MkdirAll(filepath.Dir(filepath.Clean(dir)), 0o755) // that user must be able to traverse it
		return errors.Join(above, disk.MakeDir(dir), os.Chown(dir, uid, gid))
	})
}
