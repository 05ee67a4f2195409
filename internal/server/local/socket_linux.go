package local

import (
	"bufio"
	"errors"
	"fmt"
	"iter"
	"net"
	"os"
	"os/user"
	"strconv"
	"strings"
	"syscall"
)

func listen(name string) (net.Listener, error) { return net.Listen("unix", name) }

// sockets returns the names of the Unix sockets in this network namespace.
func sockets() (names []string) {
	const name = 7
	for row := range table("/proc/net/unix") {
		if len(row) > name {
			names = append(names, row[name])
		}
	}
	return names
}

// listeners returns the users who listen on a TCP port, at any address.
func listeners(port uint16) (users []int) {
	const address, state, owner, listening = 1, 3, 7, "0A"
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		for row := range table(file) {
			if len(row) <= owner || row[state] != listening {
				break // listeners come first
			}
			uid, err := strconv.Atoi(row[owner])
			if err == nil && strings.HasSuffix(row[address], fmt.Sprintf(":%04X", port)) {
				users = append(users, uid)
			}
		}
	}
	return users
}

// table yields the rows of a file in /proc, without the heading. A file that cannot be read has no rows.
func table(path string) iter.Seq[[]string] {
	return func(yield func([]string) bool) {
		file, err := os.Open(path)
		if err != nil {
			return
		}
		defer file.Close()
		lines := bufio.NewScanner(file)
		for lines.Scan(); lines.Scan(); {
			if !yield(strings.Fields(lines.Text())) {
				return
			}
		}
	}
}

// peer returns the id of the user at the other end of a Unix socket.
func peer(c net.Conn) (int, error) {
	raw, err := c.(*net.UnixConn).SyscallConn()
	if err != nil {
		return 0, err
	}
	var who *syscall.Ucred
	closed := raw.Control(func(fd uintptr) {
		who, err = syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	})
	if err := errors.Join(closed, err); err != nil {
		return 0, err
	}
	return int(who.Uid), nil
}

// trusted reports whether a user is root, the user of this process, or the service's user.
func trusted(uid int) bool {
	if uid == 0 || uid == os.Geteuid() {
		return true
	}
	if service, err := user.Lookup(ServiceUser); err == nil && service.Uid == strconv.Itoa(uid) {
		return true
	}
	dir, err := os.Stat(ServiceDir)
	return err == nil && int(dir.Sys().(*syscall.Stat_t).Uid) == uid
}
