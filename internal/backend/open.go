package backend

import (
	"context"
)

// Options say which backend to open, and how.
type Options struct {
	// External is used if it names endpoints: an etcd cluster, or TiKV's PD,
	// which is recognised.
	External ExternalConfig
	// Embedded is used else: alone, or as a member of a cluster if its Member
	// says so.
	Embedded EmbeddedConfig
}

// Open opens the backend that o names. ctx bounds the start.
func Open(ctx context.Context, o Options) (*Backend, error) {
	if len(o.External.Endpoints) > 0 {
		return External(ctx, o.External)
	}
	return Embedded(ctx, o.Embedded)
}

// Verify says what of o would keep Open from starting, as far as that can be told
// without writing anything and without a connection.
func (o Options) Verify() error {
	if len(o.External.Endpoints) > 0 {
		return o.External.clientConfig().ReadFiles()
	}
	c := o.Embedded.memberConfig()
	if err := c.Dir.CheckUsable(); err != nil || c.Member.Alone() {
		return err
	}
	return c.Member.Check(c.Log)
}
