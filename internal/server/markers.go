package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/rollback"
	"github.com/hquorum/hquorum/shim/znode"
)

// lastSeen is the content of the file SEEN, in which a server on an external etcd remembers the last state of the
// tree, so that it recognises a restored or emptied etcd at its next start.
type lastSeen struct {
	Prefix string `json:"prefix"`
	// Endpoints is where the server has seen that state. Releases before 1.8.0 leave it out.
	Endpoints []string `json:"endpoints,omitempty"`
	rollback.Mark
	// Disputed means that other servers have served without that state.
	Disputed bool `json:"disputed,omitempty"`
}

// elsewhere reports whether the state was seen at none of these endpoints, and so perhaps in another etcd.
func (s lastSeen) elsewhere(endpoints []string) bool {
	return s.Endpoints != nil && !slices.ContainsFunc(endpoints, func(e string) bool {
		return slices.Contains(s.Endpoints, e)
	})
}

func seenFile(dir string) string { return filepath.Join(dir, "SEEN") }

// readSeen returns the zero value if there is no file that can be read.
func readSeen(dir string) (seen lastSeen) {
	text, _ := os.ReadFile(seenFile(dir))
	if err := json.Unmarshal(text, &seen); err != nil {
		return lastSeen{}
	}
	return seen
}

func (p *process) seenFile() string { return seenFile(p.Config.DataDir) }

// readSeen returns the zero value if the server remembers nothing about its prefix.
func (p *process) readSeen() lastSeen {
	if seen := readSeen(p.Config.DataDir); seen.Prefix == p.Config.External.Prefix {
		return seen
	}
	return lastSeen{}
}

func (p *process) writeSeen(seen lastSeen) error {
	text, _ := json.Marshal(seen) // plain data
	return overwrite(p.seenFile(), text)
}

// keepSeen updates the file every second. It ignores errors, because a stale file only weakens the check.
func (p *process) keepSeen(ctx context.Context) {
	if p.Config.Embedded() {
		return
	}
	at, written := p.Config.External, znode.Zxid(-1)
	eachSecond(ctx, func() {
		now := time.Now().Truncate(time.Second).Add(time.Second) // without a fraction, the file keeps its length
		mark := rollback.MarkOf(p.server.Replica(), now)
		seen := lastSeen{Prefix: at.Prefix, Endpoints: at.Endpoints, Mark: mark}
		if seen.Zxid == written {
			return
		}
		if err := p.writeSeen(seen); err == nil {
			written = seen.Zxid
		}
	})
}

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
	case p.needless || p.Config.Embedded():
		p.leftover = "the last two starts both had --restored"
	}
	if p.leftover != "" {
		p.Log.Warn().Msg(p.leftover + "; remove that option")
	}
}

// zxidFile stores the last zxid next to the embedded etcd's directory, so that the server can detect an older copy of
// that directory. There is no such file with an external etcd.
type zxidFile struct {
	path string
	zxid znode.Zxid
}

func readZxidFile(o config.Options) (*zxidFile, error) {
	if !o.Embedded() {
		return &zxidFile{}, nil
	}
	f := &zxidFile{path: filepath.Join(o.DataDir, "ZXID")}
	text, err := os.ReadFile(f.path)
	blank := strings.Trim(string(text), "\x00") == "" // a power cut can leave zeros
	if errors.Is(err, fs.ErrNotExist) || err == nil && blank {
		return f, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w; the server's user must own everything in %s (chown -R)", err, o.DataDir)
	}
	zxid, err := strconv.ParseInt(strings.TrimSpace(string(text)), 0, 64)
	if err != nil || zxid < 0 {
		return nil, fmt.Errorf("%s does not hold a zxid: remove it and start once with --restored", f.path)
	}
	f.zxid = znode.Zxid(zxid)
	return f, nil
}

// follow writes the server's zxid every second until ctx ends, and then one last time.
func (f *zxidFile) follow(ctx context.Context, server *zkserver.Server) error {
	if f.path == "" {
		return nil
	}
	eachSecond(ctx, func() { f.write(server.Zxid()) })
	return nil
}

// write stores zxid if it is higher than the last one. It ignores errors, because a stale file only weakens the
// check.
func (f *zxidFile) write(zxid znode.Zxid) {
	if zxid > f.zxid && overwrite(f.path, zxidText(zxid)) == nil {
		f.zxid = zxid
	}
}

func zxidText(zxid znode.Zxid) []byte { return fmt.Appendf(nil, "0x%x\n", int64(zxid)) }

// overwrite changes a small file so that a power cut leaves either the old or the new text. If the length stays the
// same, it needs no sync, which would delay clients.
func overwrite(name string, text []byte) error {
	if info, err := os.Stat(name); err != nil || info.Size() != int64(len(text)) {
		return disk.Replace(name, text)
	}
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	return errors.Join(err, file.Close())
}
