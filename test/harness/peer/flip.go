package peer

import (
	"bytes"
	"errors"
	"os"
	"syscall"
)

// FlipBits damages a file that the process has open. In each copy of value, it flips the bits of mask in the byte at
// the given index. It pauses the process meanwhile, because etcd could otherwise reuse the page for other data.
func (p *Process) FlipBits(path, value string, index int, mask byte) (err error) {
	if err := p.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.Signal(syscall.SIGCONT)) }()
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	for {
		at := bytes.Index(content, []byte(value))
		if at < 0 {
			return nil
		}
		at += index
		content[at] ^= mask
		if _, err := file.WriteAt(content[at:at+1], int64(at)); err != nil {
			return err
		}
	}
}
