package etcd

import (
	"context"
	"fmt"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/hquorum/hquorum/shim/store"
)

func TestLastingNamesTheCauseAndTheDuration(t *testing.T) {
	dialing := func(why string) error {
		return status.Errorf(codes.Unavailable, "connection error: desc = %q", "transport: "+why)
	}
	for want, cause := range map[string]error{
		"etcd at a:1 has refused connections for 5 s":                           dialing("connect: connection refused"),
		"etcd at a:1 has been out of reach for 5 s: transport: bad certificate": dialing("bad certificate"),
		"etcd at a:1 has not answered for 5 s":                                  context.DeadlineExceeded,
	} {
		err := &locatedError{"etcd at a:1", fmt.Errorf("%w: %w", store.ErrUnavailable, cause)}
		if got := err.Lasting(5 * time.Second); got != want {
			t.Errorf("Lasting(%v) = %q; want %q", err, got, want)
		}
	}
}
