package backend

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"
)

// socket is the name of the socket in its directory.
const socket = "MEMBERS"

// controlServer serves the socket of one directory.
type controlServer struct {
	*http.ServeMux
	server  *http.Server
	running sync.WaitGroup
}

// serveControl serves the socket in dir until Close is called.
func serveControl(dir string, routes *http.ServeMux) (*controlServer, error) {
	path := filepath.Join(dir, socket)
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	// The directory has mode 0700, so no other user can connect before the Chmod below.
	name, done, err := socketName(dir)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("unix", name)
	if err != nil {
		done()
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		defer done()
		return nil, errors.Join(err, listener.Close())
	}
	d := &controlServer{ServeMux: routes}
	d.server = &http.Server{Handler: routes, ReadHeaderTimeout: 20 * time.Second}
	d.running.Go(func() {
		defer done() // closing the listener deletes the socket by that name
		_ = d.server.Serve(listener)
	})
	return d, nil
}

// socketName returns a name for the socket in dir, which is valid until done is called. The kernel takes names of
// about 100 bytes, so a longer one goes through a short symbolic link, or on Linux through /proc.
func socketName(dir string) (name string, done func(), err error) {
	const maxNameBytes = 100
	if name = filepath.Join(dir, socket); len(name) <= maxNameBytes {
		return name, func() {}, nil
	}
	if runtime.GOOS == "linux" {
		d, err := os.Open(dir)
		if err != nil {
			return "", nil, err
		}
		return fmt.Sprintf("/proc/self/fd/%d/%s", d.Fd(), socket), func() { _ = d.Close() }, nil
	}
	link := filepath.Join("/tmp", "hquorum-"+rand.Text())
	if dir, err = filepath.Abs(dir); err == nil {
		err = os.Symlink(dir, link)
	}
	return filepath.Join(link, socket), func() { _ = os.Remove(link) }, err
}

// Close closes the socket and its connections.
func (d *controlServer) Close() {
	_ = d.server.Close()
	d.running.Wait()
}

// dialControl connects to the socket in dir.
func dialControl(ctx context.Context, dir string) (net.Conn, error) {
	name, done, err := socketName(dir)
	if err != nil {
		return nil, err
	}
	defer done()
	return (&net.Dialer{}).DialContext(ctx, "unix", name)
}
