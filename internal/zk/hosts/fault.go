package hosts

import (
	"errors"
	"fmt"
	"net"
	"strings"
)

// What a server did.
var (
	// ErrSilent means that a server has not answered the greeting so far.
	ErrSilent = errors.New("it accepts connections, but opens no session")
	// ErrHungUp means that a server has closed the connection instead. That often passes, as in an election.
	ErrHungUp = errors.New("it closes the connection, and opens no session")
	// ErrLost means that an established connection has ended.
	ErrLost = errors.New("the connection to the quorum was lost")

	errDialing     = errors.New("it has not accepted the connection")
	errCredentials = errors.New("it accepts connections, but the client is still waiting for its KDC")
)

// Fault is what a server did in its last attempt.
type Fault struct {
	Server Server
	Err    error
}

// Faults is an error that names each server that was tried.
type Faults []Fault

// Error implements error.
func (all Faults) Error() string {
	texts := make([]string, len(all))
	for i, f := range all {
		// A dialer's own error repeats the address. One that is wrapped may be about another host, such as the KDC.
		var op *net.OpError
		if errors.As(f.Err, &op) && op.Op == "dial" && op.Error() == f.Err.Error() {
			f.Err = op.Err
		}
		texts[i] = fmt.Sprintf("%v: %v", f.Server, f.Err)
	}
	return strings.Join(texts, "; ")
}

// Unwrap returns the error of each server.
func (all Faults) Unwrap() (errs []error) {
	for _, f := range all {
		errs = append(errs, f.Err)
	}
	return errs
}

// Conclusive reports whether no server is likely to accept the client in a moment.
func (all Faults) Conclusive() bool {
	return !errors.Is(all, ErrSilent) && !errors.Is(all, ErrHungUp) && !errors.Is(all, errDialing) &&
		!errors.Is(all, errCredentials)
}

// Cause returns the Faults in err, or else err.
func Cause(err error) error {
	if faults, has := errors.AsType[Faults](err); has {
		return faults
	}
	return err
}
