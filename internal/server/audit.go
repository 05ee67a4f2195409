package server

import (
	"cmp"
	"fmt"
	"os"
	"os/user"
	"strconv"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zkserver/audit"
	"github.com/hquorum/hquorum/sasl"
)

// openAudit opens the audit log; nil if there is to be none. Its lines name the server
// by its Kerberos principal, or else by who runs it, as ZooKeeper's do.
func openAudit(path string, login *sasl.Server, log zerolog.Logger) (*audit.Log, error) {
	if path == "" {
		return nil, nil
	}
	name := strconv.Itoa(os.Getuid()) // as in a container without a list of users
	if u, err := user.Current(); err == nil {
		name = cmp.Or(u.Username, name)
	}
	if login != nil {
		name = cmp.Or(login.Principal(), name)
	}
	log = log.With().Str("part", "audit").Logger()
	if path == "-" {
		return audit.New(os.Stdout, name, log), nil
	}
	file := &followed{path: path}
	if err := file.follow(); err != nil {
		return nil, fmt.Errorf("--audit-log: %w", err)
	}
	return audit.New(file, name, log), nil
}

// followed is a file that is appended to, and made anew when its name no longer stands
// for it: logrotate need not tell anybody.
type followed struct {
	path string
	file *os.File
}

// Write implements io.Writer.
func (f *followed) Write(b []byte) (int, error) {
	if err := f.follow(); err != nil {
		return 0, err
	}
	return f.file.Write(b)
}

func (f *followed) follow() error {
	if f.file != nil {
		own, err := f.file.Stat()
		if named, e := os.Stat(f.path); err == nil && e == nil && os.SameFile(own, named) {
			return nil
		}
	}
	next, err := os.OpenFile(f.path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o640)
	if err != nil {
		return err
	}
	if f.file != nil {
		f.file.Close()
	}
	f.file = next
	return nil
}
