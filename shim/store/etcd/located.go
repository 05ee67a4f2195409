package etcd

import (
	"context"
	"errors"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/shim/store"
)

// locatedError is an error together with the address of the etcd that caused it.
type locatedError struct {
	etcd string
	err  error
}

func (e *locatedError) Error() string { return e.etcd + ": " + e.err.Error() }

func (e *locatedError) Unwrap() error { return e.err }

// Lasting returns a message for operators that the error has lasted for d. It omits the prefixes that gRPC and the
// store have added.
func (e *locatedError) Lasting(d time.Duration) string {
	detail := strings.TrimPrefix(e.err.Error(), store.ErrUnavailable.Error()+": ")
	if at := strings.LastIndex(detail, "desc = "); at >= 0 { // gRPC keeps the network's error only as text
		detail = strings.Trim(detail[at+len("desc = "):], `"`)
	}
	switch {
	case strings.Contains(detail, "connection refused"):
		return e.etcd + " has refused connections for " + textfmt.Duration(d)
	case errors.Is(e.err, context.DeadlineExceeded),
		status.Code(e.err) == codes.DeadlineExceeded && !strings.Contains(detail, "transport: "):
		return e.etcd + " has not answered for " + textfmt.Duration(d)
	}
	return e.etcd + " has been out of reach for " + textfmt.Duration(d) + ": " + detail
}
