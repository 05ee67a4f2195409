package schema

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/rs/zerolog"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/shim/znode"
)

// Options of a Store. Etcd must be set.
type Options struct {
	// Etcd is the etcd, or PD, that the quorum keeps its state in.
	Etcd *clientv3.Client
	// Prefix is hquorum's, of all its keys: "/hquorum/" if empty.
	Prefix string
	// Parent is the cluster's (zookeeper.znode.parent): "/hbase" if empty.
	Parent string
	// Versions is how many earlier versions of each table are kept: 16 if 0, none
	// if negative.
	Versions int
	// Timeout bounds each question to etcd: 5 s if 0. A change that ends with it is
	// ErrUnknown.
	Timeout time.Duration
	// Away, if set, says why etcd is not to be reached for the moment, as
	// shim.Server.Health knows it: what is asked then fails at once, with
	// ErrUnavailable.
	Away func() error
	// Now is the clock of Created and Changed: time.Now if nil.
	Now func() time.Time
	Log zerolog.Logger
}

const (
	defaultPrefix   = "/hquorum/"
	defaultVersions = 16
	defaultTimeout  = 5 * time.Second
)

// Store is the schema of one cluster.
type Store struct {
	o    Options
	keys keys
}

// Term is a master's time in office; election.Term is one.
type Term interface {
	// Epoch is higher than that of any term before.
	Epoch() int64
	// Fence is what holds during the term only.
	Fence() ([]clientv3.Cmp, error)
}

// New returns the Store of a cluster. It sends nothing. The error matches
// ErrOptions.
func New(o Options) (*Store, error) {
	o.Prefix = cmp.Or(o.Prefix, defaultPrefix)
	o.Parent = znodepaths.Parent(o.Parent)
	o.Versions = max(cmp.Or(o.Versions, defaultVersions), 0)
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Away == nil {
		o.Away = func() error { return nil }
	}
	switch {
	case o.Etcd == nil:
		return nil, fmt.Errorf("schema: %w: no Etcd", ErrOptions)
	case o.Timeout < 0:
		return nil, fmt.Errorf("schema: %w: a timeout of %v", ErrOptions, o.Timeout)
	}
	if err := etcd.CheckPrefix(o.Prefix); err != nil {
		return nil, fmt.Errorf("schema: %w: %w", ErrOptions, err)
	}
	if err := znode.Path(o.Parent).Validate(); err != nil {
		return nil, fmt.Errorf("schema: %w: parent %q: %w", ErrOptions, o.Parent, err)
	}
	return &Store{o: o, keys: keysOf(o.Prefix, o.Parent)}, nil
}

// call begins and bounds a question to etcd. After an error nothing must be sent.
func (s *Store) call(ctx context.Context) (context.Context, context.CancelFunc, error) {
	err := ctx.Err()
	if err == nil {
		err = s.o.Away()
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	return ctx, cancel, nil
}

// ask is one transaction that only reads.
func (s *Store) ask(ctx context.Context, ops ...clientv3.Op) (*clientv3.TxnResponse, error) {
	ctx, cancel, err := s.call(ctx)
	if err != nil {
		return nil, err
	}
	defer cancel()
	resp, err := s.o.Etcd.Txn(ctx).Then(ops...).Commit()
	if err != nil {
		return nil, s.fault(err, ErrUnavailable)
	}
	return resp, nil
}

// fault is an error of etcd's client, with why etcd is not to be reached if that is known
// by now, which is told as text: it would match ErrUnavailable, and the request may have
// been carried out. unsure is what to call an err that leaves that open.
func (s *Store) fault(err, unsure error) error {
	err = etcd.Classify(err, unsure)
	if why := s.o.Away(); why != nil {
		return fmt.Errorf("%w; %v", err, why)
	}
	return err
}

// now is to the millisecond, as it is stored.
func (s *Store) now() time.Time { return time.UnixMilli(s.o.Now().UnixMilli()) }

// named completes a name, and names what an error is about.
func named(name payload.TableName) payload.TableName {
	name.Namespace = cmp.Or(name.Namespace, DefaultNamespace)
	return name
}
