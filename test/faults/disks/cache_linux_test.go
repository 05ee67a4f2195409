package disks

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	diskSize = 2 << 30
	sector   = 512
)

// cachedDisk is a disk with a volatile write cache. It is a file in a FUSE file system, which a loop device turns
// into a block device. The test process itself must not use files on it, or it would deadlock when it exits.
type cachedDisk struct {
	fs.Inode
	device string // the FUSE file
	dir    string // where its file system is mounted
	kind   string // the type of that file system

	mu        sync.Mutex
	image     *os.File
	powerCuts int         // a file handle that was opened before the last power cut fails
	unflushed []overwrite // the writes since the last flush, in order
	onFlush   func()      // if set, the next flush with pending writes calls it first
}

// overwrite holds a sector's content from before a write.
type overwrite struct {
	at     int64
	before []byte
}

// newCachedDisk creates a disk with a file system of the given kind, and mounts it at dir.
func newCachedDisk(t *testing.T, kind, dir string) *cachedDisk {
	t.Helper()
	image, err := os.Create(filepath.Join(t.TempDir(), "image"))
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, image.Close)
	if err := errors.Join(image.Truncate(diskSize), os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	if _, err := run("mkfs."+kind, "-q", image.Name()); err != nil {
		t.Fatal(err)
	}
	place, root := t.TempDir(), &fs.Inode{}
	d := &cachedDisk{device: filepath.Join(place, "disk"), dir: dir, kind: kind, image: image}
	server, err := fs.Mount(place, root, &fs.Options{
		MountOptions: fuse.MountOptions{DirectMount: true, MaxWrite: 1 << 20},
		OnAdd: func(ctx context.Context) {
			root.AddChild("disk", root.NewPersistentInode(ctx, d, fs.StableAttr{}), false)
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, server.Unmount)
	if err := d.mount(); err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, d.unmount)
	return d
}

func (d *cachedDisk) mount() error {
	_, err := run("mount", "-t", d.kind, "-o", "loop", d.device, d.dir)
	return err
}

// unmount unmounts the disk, and waits for the kernel to remove the loop device a moment later.
func (d *cachedDisk) unmount() error {
	if _, err := run("umount", d.dir); err != nil {
		return err
	}
	return poll.For(context.Background(), waitLimit, "the end of the loop device", func(context.Context) error {
		devices, err := run("losetup", "--associated", d.device)
		if devices != "" {
			return errors.New(devices)
		}
		return err
	})
}

// powerOn makes the file system usable again after a power cut. None of its files may be open.
func (d *cachedDisk) powerOn() error {
	if err := d.unmount(); err != nil {
		return err
	}
	return d.mount()
}

// cutPower cuts the power during the next flush, or after a short wait if none comes. Each sector
// written since the last flush keeps a random one of its versions.
func (d *cachedDisk) cutPower(seed uint64) (err error) {
	done := make(chan struct{})
	fail := sync.OnceFunc(func() {
		random := rand.New(rand.NewPCG(seed, 0))
		lost := pick(random, []float64{0.02, 0.5, 1})
		for _, w := range slices.Backward(d.unflushed) {
			if random.Float64() < lost && err == nil {
				_, err = d.image.WriteAt(w.before, w.at)
			}
		}
		d.powerCuts, d.unflushed, d.onFlush = d.powerCuts+1, nil, nil
		close(done)
	})
	d.mu.Lock()
	d.onFlush = fail
	d.mu.Unlock()
	select {
	case <-done:
	case <-time.After(100 * time.Millisecond):
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	fail()
	return err
}

// Getattr implements fs.NodeGetattrer.
func (d *cachedDisk) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode, out.Size = 0o600, diskSize
	return 0
}

// Open implements fs.NodeOpener.
func (d *cachedDisk) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &diskHandle{d, d.powerCuts}, fuse.FOPEN_DIRECT_IO, 0
}

// diskHandle is an open file handle of the disk.
type diskHandle struct {
	disk      *cachedDisk
	powerCuts int
}

// use calls do unless the power has failed.
func (c *diskHandle) use(do func(d *cachedDisk) error) syscall.Errno {
	c.disk.mu.Lock()
	defer c.disk.mu.Unlock()
	if c.powerCuts != c.disk.powerCuts || do(c.disk) != nil || c.powerCuts != c.disk.powerCuts {
		return syscall.EIO
	}
	return 0
}

// Read implements fs.FileReader.
func (c *diskHandle) Read(_ context.Context, b []byte, at int64) (fuse.ReadResult, syscall.Errno) {
	b = b[:max(min(int64(len(b)), diskSize-at), 0)]
	return fuse.ReadResultData(b), c.use(func(d *cachedDisk) error {
		_, err := d.image.ReadAt(b, at)
		return err
	})
}

// Write implements fs.FileWriter.
func (c *diskHandle) Write(_ context.Context, b []byte, at int64) (uint32, syscall.Errno) {
	return uint32(len(b)), c.use(func(d *cachedDisk) error {
		before := make([]byte, len(b))
		if _, err := d.image.ReadAt(before, at); err != nil {
			return err
		}
		for i := 0; i < len(b); i += sector {
			d.unflushed = append(d.unflushed, overwrite{at + int64(i), before[i:min(i+sector, len(b))]})
		}
		_, err := d.image.WriteAt(b, at)
		return err
	})
}

// Fsync implements fs.FileFsyncer. The loop device calls it to flush the cache.
func (c *diskHandle) Fsync(context.Context, uint32) syscall.Errno {
	return c.use(func(d *cachedDisk) error {
		if d.onFlush != nil && len(d.unflushed) > 0 {
			d.onFlush()
		}
		d.unflushed = nil
		return nil
	})
}
