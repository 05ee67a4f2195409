//go:build !unix

package conn

import "errors"

// canCallSockets is false on systems without non-blocking calls. There, each connection with data to send
// waits in its own goroutine.
const canCallSockets = false

func receive(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }

func send(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }
