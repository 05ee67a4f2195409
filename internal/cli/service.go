package cli

import (
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/server/local"
)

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
