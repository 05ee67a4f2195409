package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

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
