package files

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"syscall"

	"golang.org/x/sys/unix"
)

// mappedFiles holds memory-mapped files. Copying them would slow the start down too much.
type mappedFiles struct{ all [][]byte }

// withMappedFiles calls read, and unmaps its files afterwards. A block that the disk cannot read becomes an error.
func withMappedFiles(read func(*mappedFiles) error) (err error) {
	var m mappedFiles
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		for _, data := range m.all {
			_ = unix.Munmap(data) // fails only for memory that is not mapped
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

// open maps a file and returns its content. data[written:] is a hole, and contains only zeros.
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
			return data, len(data), nil //nolint:nilerr // this file system does not report holes
		}
	}
}
