package server

import (
	"context"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// StandIn opens the data of a stopped single server, such as the one that Survive leaves, and takes orders there until
// end is called. It serves no clients. For a member of a larger quorum, the error matches backend.ErrCluster.
func StandIn(ctx context.Context, o config.Options) (end func() error, err error) {
	file, err := readZxidFile(o)
	if err != nil {
		return nil, err
	}
	log := zerolog.Nop()
	s, err := instance.Open(ctx, instance.Options{
		Backend: o.Backend(log), Prefix: o.External.Prefix, ID: strconv.Itoa(os.Getpid()),
		Configure: func(*instance.Instance) (zkserver.Config, error) {
			return zkserver.Config{Log: log, ZxidFloor: file.zxid, RequireData: true, AwaitListener: true}, nil
		},
	})
	if err != nil {
		return nil, err
	}
	alone := &progress{
		server:  s.Server,
		members: func() *membership.Membership { return &membership.Membership{} },
		waits:   func() bool { return false },
	}
	takeOrders(s, &wayBack{
		progress: alone, keys: s.Store,
		paused: func(string, time.Time, time.Time) {},
		ask:    func(context.Context, string, func(io.Reader) error) error { return nil },
	}, o, log)
	return func() error {
		leftFileOf(o).set(s.Left())
		return s.Close()
	}, nil
}
