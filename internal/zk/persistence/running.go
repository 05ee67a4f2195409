package persistence

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/magiconair/properties"
)

// ErrRunning means that a server is using the directory. Writing there would take away its log, and it would restart
// with the written tree.
var ErrRunning = errors.New("a ZooKeeper is running")

// checkStopped returns ErrRunning if a process keeps its files in one of the version-2 directories. It sees only the
// processes that Linux's /proc shows to this user.
func checkStopped(versions []string) error {
	all, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, name := range all {
		p := process(name)
		for _, used := range slices.Concat(p.openLogDirs(), p.configuredDirs()) {
			if i := slices.IndexFunc(versions, func(v string) bool { return sameFile(v, p.path(used)) }); i >= 0 {
				return fmt.Errorf("%w in %s (process %s): stop it first, or name another directory",
					ErrRunning, filepath.Dir(versions[i]), filepath.Base(name))
			}
		}
	}
	return nil
}

// process is a process's directory in /proc. Whatever cannot be read there is ignored.
type process string

// path returns the name by which we reach a file of p, which may run in a container.
func (p process) path(name string) string {
	if filepath.IsAbs(name) {
		return string(p) + "/root" + name
	}
	return string(p) + "/cwd/" + name
}

// openLogDirs returns the version-2 directories in which p has a log open for writing.
func (p process) openLogDirs() (versions []string) {
	links, _ := filepath.Glob(string(p) + "/fd/*")
	for _, link := range links {
		name, _ := os.Readlink(link)
		if !strings.HasPrefix(filepath.Base(name), logPrefix) || filepath.Base(filepath.Dir(name)) != versionDir {
			continue
		}
		if info, err := os.Lstat(link); err == nil && info.Mode()&0o200 != 0 { // a link has its descriptor's mode
			versions = append(versions, filepath.Dir(name))
		}
	}
	return versions
}

// configuredDirs returns the version-2 directories in p's configuration, if p is a ZooKeeper. This finds an idle
// server, which opens no log before its first write.
func (p process) configuredDirs() (versions []string) {
	line, _ := os.ReadFile(string(p) + "/cmdline")
	args := strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")
	class := slices.IndexFunc(args, func(arg string) bool {
		return arg == "org.apache.zookeeper.server.quorum.QuorumPeerMain" ||
			arg == "org.apache.zookeeper.server.ZooKeeperServerMain"
	})
	switch args = args[class+1:]; {
	case class < 0 || len(args) == 0:
		return nil
	case len(args) > 1: // port, dataDir and more
		return []string{filepath.Join(args[1], versionDir)}
	}
	text, _ := os.ReadFile(p.path(args[0]))
	cfg, err := (&properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}).LoadBytes(text)
	if err != nil {
		return nil
	}
	for _, key := range []string{"dataDir", "dataLogDir"} {
		if dir, found := cfg.Get(key); found {
			versions = append(versions, filepath.Join(strings.TrimSpace(dir), versionDir))
		}
	}
	return versions
}
