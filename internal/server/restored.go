package server

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hquorum/hquorum/internal/base/disk"
)

// restoredFile returns the path of a marker file, which exists if the server's last start had --restored.
func (p *process) restoredFile() string { return filepath.Join(p.Config.DataDir, "RESTORED") }

// restoredAgain reports whether both this start and the last one have --restored.
func (p *process) restoredAgain() bool {
	_, err := os.Stat(p.restoredFile())
	return p.Config.Restored && err == nil
}

// rememberRestored updates the marker, and sets p.leftover. Call it once the option has had its effect.
func (p *process) rememberRestored() {
	switch name := p.restoredFile(); {
	case !p.Config.Restored:
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			p.Log.Warn().Err(err).Msg("the next start with --restored may take that option for a leftover")
		}
	case !p.restoredAgain():
		if err := disk.Replace(name, []byte("The last start had --restored.\n")); err != nil {
			p.leftover = "the server cannot remember its start with --restored: " + err.Error()
		}
	case !p.foundLoss:
		p.leftover = "the last two starts both had --restored"
	}
	if p.leftover != "" {
		p.Log.Warn().Msg(p.leftover + "; remove that option")
	}
}
