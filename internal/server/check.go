package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/member/peers"
)

// Check reads and validates everything that Run reads before it opens the data. It opens no port and writes nothing.
func Check(o config.Options, log zerolog.Logger) error {
	if _, err := readCredentials(o, log); err != nil {
		return err
	}
	if err := checkMembers(o, log); err != nil {
		return err
	}
	if err := checkOwner(o); err != nil {
		return err
	}
	if err := o.Backend(log).Verify(); err != nil {
		return err
	}
	if err := checkDataDir(o); err != nil {
		return err
	}
	if o.Embedded() {
		if dir := journalDir(o); dir != "" {
			if err := writable(dir); err != nil {
				return fmt.Errorf("--journal-dir: %w", err)
			}
		}
		if _, err := readZxidFile(o); err != nil {
			return err
		}
		warnOfMemory(o, log)
		warnOfSecret(o, log)
	}
	if o.AuditLog != "" && o.AuditLog != "-" {
		if _, err := os.Stat(filepath.Dir(o.AuditLog)); err != nil {
			return fmt.Errorf("--audit-log: %w", err)
		}
		if err := writable(o.AuditLog); err != nil {
			return fmt.Errorf("--audit-log: %w", err)
		}
	}
	return nil
}

// checkDataDir refuses a data directory that the server cannot write to.
func checkDataDir(o config.Options) error {
	err := writable(o.DataDir)
	switch {
	case err == nil:
		return nil
	case o.Embedded():
		return fmt.Errorf("--data-dir: %w", err)
	}
	return fmt.Errorf("--data-dir: %w; give the server a directory that it can write to, or it could not recognise "+
		"a restored or rebuilt etcd", err)
}

// checkMembers refuses a list of members that cannot work, and warns about one that looks wrong. A server that has data
// starts whenever it can, because its data names the members, and it may have run with this list for a long time.
func checkMembers(o config.Options, log zerolog.Logger) error {
	empty := !datadir.Dir{Path: o.DataDir}.HasEtcd()
	for _, finding := range o.ReviewMembers(peers.ThisMachine()) {
		if finding.Severity == peers.NoStart || finding.Severity == peers.WrongList && empty {
			return errors.New(finding.Message)
		}
		log.Warn().Msg(finding.Message)
	}
	return nil
}

// journalDir returns the directory of --journal-dir if the server uses it, and otherwise "".
func journalDir(o config.Options) string {
	if o.Journal == backend.NoJournal || !o.Alone() {
		return ""
	}
	return o.Journal
}

// warnOfMemory logs a warning for each directory on tmpfs, where a reboot loses acknowledged writes.
func warnOfMemory(o config.Options, log zerolog.Logger) {
	for _, dir := range []string{o.DataDir, journalDir(o)} {
		if o.Embedded() && dir != "" && disk.InMemory(dir) {
			log.Warn().Str("dir", dir).Msg("this directory is in memory (tmpfs), so a reboot loses its data: use a disk")
		}
	}
}

// writable returns an error unless the process may write to path, or create it.
func writable(path string) error {
	const write = 2 // W_OK
	err := syscall.Access(path, write)
	if errors.Is(err, fs.ErrNotExist) && filepath.Dir(path) != path {
		return writable(filepath.Dir(path))
	}
	if err != nil {
		return disk.Explain(&fs.PathError{Op: "write to", Path: path, Err: err})
	}
	return nil
}

// secretWeaknesses reads the members' secret, and returns a function that describes why outsiders might know it, or
// returns "". The function evaluates the secret as it was read here, because a member keeps using it until it restarts.
func secretWeaknesses(o config.Options) func() string {
	secrets, _ := peers.ReadSecrets(o.Member.SecretFile) // there may be none, and the backend reports any other error
	return func() string { return strings.Join(secrets.Weaknesses(o.Member.SecretFile), ", and ") }
}

func warnOfSecret(o config.Options, log zerolog.Logger) {
	if weaknesses := secretWeaknesses(o)(); weaknesses != "" {
		log.Warn().Msg(weaknesses + ": " + peers.WeakSecretAdvice)
	}
}
