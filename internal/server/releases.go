package server

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/server/peerstatus"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// awaitOldServers waits while another server runs a release that is too old for this one. This server has not touched
// the tree yet, but its etcd votes, so the others go on serving.
func (p *process) awaitOldServers(ctx context.Context, b *backend.Backend, members *relay.Members) error {
	if b.Kind == backend.KindEmbedded {
		return nil
	}
	meta, err := etcd.New(b.Conn, etcd.Options{Prefix: p.Config.External.Prefix + record.MetaPrefix})
	if err != nil {
		return err
	}
	defer meta.Close()
	for logged := ""; ; {
		var reason string
		_ = replica.Retry(ctx, func() (err error) { // if etcd keeps failing, the load of the tree says why
			reason, err = peerstatus.TooOld(ctx, meta, cmp.Or(b.Name(), p.configuredName()), members)
			return err
		})
		if reason == "" {
			return ctx.Err()
		}
		if reason != logged {
			logged = reason
			p.starting.setReason(reason)
			p.Log.Error().Msg("waiting: " + reason)
		}
		if err := timeouts.Sleep(ctx, time.Second); err != nil {
			return fmt.Errorf("%s: %w", reason, err)
		}
	}
}
