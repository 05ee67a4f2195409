//go:build !unix

package conn

import "errors"

// canCallSockets is false where there is no call that does not wait: then each
// connection that has something to send waits in a goroutine of its own.
const canCallSockets = false

func receive(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }

func send(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }
