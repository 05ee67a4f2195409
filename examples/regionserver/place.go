package main

import (
	"context"
	"strings"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/shimsource"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/quorum"
)

// place says how to reach the quorum, for a session and for watching.
type place struct {
	quorum quorum.Options
	source hbasemodel.Source
	close  func() error
}

func locate(ctx context.Context, o options) (p place, err error) {
	p.quorum.Timeout, p.close = o.timeout, func() error { return nil }
	if o.etcd != "" {
		return within(ctx, o, p)
	}
	p.quorum.Servers = strings.Split(o.quorum, ",")
	source, err := zksource.New(zksource.Options{Servers: p.quorum.Servers, Roots: []string{o.parent}})
	if err != nil {
		return p, err
	}
	p.source = source.WithoutQueues()
	return p, nil
}

// within runs a server of the quorum in this process, without a client port.
func within(ctx context.Context, o options, p place) (place, error) {
	q, err := hquorum.Open(ctx, hquorum.Options{Endpoints: strings.Split(o.etcd, ","), Prefix: o.prefix, Parent: o.parent})
	if err != nil {
		return p, err
	}
	p.quorum.Dial, p.close = q.Server().Dial, q.Close
	p.source, err = shimsource.New(q.Server(), o.parent)
	return p, err
}
