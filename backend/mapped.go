package backend

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"syscall"

	"golang.org/x/sys/unix"
)

// mappedFiles are files that are read in place, since a start has no time to copy them.
type mappedFiles struct{ all [][]byte }

// withMappedFiles calls read, and unmaps its files afterwards. A block that the disk cannot read becomes an error.
func withMappedFiles(read func(*mappedFiles) error) (err error) {
	var m mappedFiles
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		for _, data := range m.all {
			_ = unix.Munmap(data) // it fails only for what is not mapped
		}
		switch broken := recover().(type) {
		case nil:
		case interface{ Addr() uintptr }:
			err = fmt.Errorf("a file cannot be read: %w", syscall.EIO)
		default:
			panic(broken)
		}
	}()
	return read(&m)
}

// open returns the content of a file, which has only zeros from written on.
func (m *mappedFiles) open(name string) (data []byte, written int, err error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, 0, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.Size() == 0 {
		return nil, 0, err
	}
	if data, err = unix.Mmap(int(file.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED); err != nil {
		return nil, 0, fmt.Errorf("map %s: %w", name, err)
	}
	m.all = append(m.all, data)
	for end := int64(0); ; {
		at, err := file.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, syscall.ENXIO) {
			return data, min(int(end), len(data)), nil
		}
		if err == nil {
			end, err = file.Seek(at, unix.SEEK_HOLE)
		}
		if err != nil || end <= at {
			return data, len(data), nil //nolint:nilerr // this file system does not tell where its holes are
		}
	}
}
