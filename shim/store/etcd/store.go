package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/shim/store"
)

// callTimeout bounds a call whose context does not: a little more than etcd
// itself takes to give up (7 s, 11 s with PD's settings).
const callTimeout = 15 * time.Second

// maxCallTimeout is the longest deadline that counts as the call's own. A read of slow disks may need that long.
const maxCallTimeout = time.Minute

// fences holds the keys that Watch writes where it cannot ask for progress.
const fences = "m/fence/"

// Conn is an etcd cluster as a Store needs it.
type Conn struct {
	Client *clientv3.Client // watches
	KV     pb.KVClient      // everything else on keys
	Lease  pb.LeaseClient   // leases with ids of our own

	MaxTxnOps       int    // the server's --max-txn-ops
	MaxRequestBytes int    // the server's --max-request-bytes
	ClusterID       uint64 // what every answer must carry
	ProgressTrusted bool   // a progress notification never overtakes an event: etcd >= 3.4.25, >= 3.5.8
}

// Options configures a Store.
type Options struct {
	Prefix string // of every key; it starts and ends with "/", such as "/hquorum/"
	ID     string // of this process; names its fence key
}

// Store is a store.Store in etcd.
type Store struct {
	conn   Conn
	prefix string
	end    []byte // first key after the prefix
	fence  []byte
	limits store.Limits

	ctx    context.Context // ends with Close
	cancel context.CancelFunc

	wanted    atomic.Int64  // the Watch must reach this revision
	delivered atomic.Int64  // the Watch has reached this revision
	nudge     chan struct{} // tells the Watch that wanted was raised; 1, further ones merge
	watching  atomic.Bool

	renewals renewals
}

var _ store.Store = (*Store)(nil)

// CheckPrefix returns an error that says what is wrong with a prefix, if something is: all that share
// a tree must write its prefix in the same way, with a slash at either end.
func CheckPrefix(prefix string) error {
	if !strings.HasPrefix(prefix, "/") || !strings.HasSuffix(prefix, "/") {
		return fmt.Errorf("the prefix %q must start and end with /, such as /hquorum/", prefix)
	}
	return nil
}

// New returns a Store under o.Prefix. It sends nothing.
func New(conn Conn, o Options) (*Store, error) {
	if err := CheckPrefix(o.Prefix); err != nil {
		return nil, fmt.Errorf("store: %w", err)
	}
	s := &Store{
		conn: conn, prefix: o.Prefix, end: []byte(clientv3.GetPrefixRangeEnd(o.Prefix)), fence: []byte(o.Prefix + fences + o.ID),
		limits: limits(conn, o.Prefix), nudge: make(chan struct{}, 1), renewals: make(renewals, 1),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s, nil
}

// limits are such that every Txn within them is small enough for the server,
// whatever its shape: a quarter of a request is set aside for the prefix and for
// the protocol's own bytes, about 40 around each op and each compare.
func limits(conn Conn, prefix string) store.Limits {
	overhead := conn.MaxRequestBytes / 4
	items := min(conn.MaxTxnOps, overhead/(2*(len(prefix)+40)))
	return store.Limits{Ops: items, Compares: items, Bytes: conn.MaxRequestBytes - overhead}
}

// Limits implements store.Store.
func (s *Store) Limits() store.Limits { return s.limits }

// ClusterID implements store.Store. A cluster that was restored from a snapshot
// with its old name, token and peer URLs keeps its id; Sync notices that the
// revision went back.
func (s *Store) ClusterID() uint64 { return s.conn.ClusterID }

// Close implements store.Store. The Conn stays open.
func (s *Store) Close() error {
	s.cancel()
	return nil
}

// call bounds ctx by the life of the Store and by callTimeout.
func (s *Store) call(ctx context.Context) (context.Context, context.CancelFunc, error) {
	if s.ctx.Err() != nil {
		return nil, nil, store.ErrClosed
	}
	if err := ctx.Err(); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	limit := callTimeout
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= maxCallTimeout {
		limit = maxCallTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	stop := context.AfterFunc(s.ctx, cancel)
	return ctx, func() { stop(); cancel() }, nil
}

// ask makes a call, again and again while etcd refuses it, unseen, for being too busy. unsure is
// what to call an error that leaves open whether the request took effect.
func ask[Q any, A interface{ GetHeader() *pb.ResponseHeader }](
	ctx context.Context, s *Store, unsure error, call func(context.Context, Q, ...grpc.CallOption) (A, error), request Q,
) (answer A, err error) {
	ctx, cancel, err := s.call(ctx)
	if err != nil {
		return answer, err
	}
	defer cancel()
	for wait := 5 * time.Millisecond; ; wait = min(2*wait, 200*time.Millisecond) {
		if answer, err = call(ctx, request); err == nil {
			return answer, Classify(s.check(answer.GetHeader()), unsure)
		}
		if !errors.Is(fromGRPC(err), errBusy) || timeouts.Sleep(ctx, wait) != nil {
			break
		}
	}
	if s.ctx.Err() != nil && !errors.Is(unsure, store.ErrUnknown) {
		return answer, store.ErrClosed
	}
	return answer, Classify(err, unsure)
}

// check refuses answers of a cluster that is not ours.
func (s *Store) check(h *pb.ResponseHeader) error {
	if h.GetClusterId() != s.conn.ClusterID {
		return fmt.Errorf("etcd cluster %x answered instead of %x: was it replaced?", h.GetClusterId(), s.conn.ClusterID)
	}
	return nil
}

// bare strips the prefix; false for what the server must not see.
func (s *Store) bare(key []byte) (store.Key, bool) {
	k, found := strings.CutPrefix(string(key), s.prefix)
	return store.Key(k), found && !strings.HasPrefix(k, fences)
}

// Sync implements store.Store.
func (s *Store) Sync(ctx context.Context) (store.Revision, error) {
	before := s.delivered.Load()
	resp, err := ask(ctx, s, store.ErrUnavailable, s.conn.KV.Range, &pb.RangeRequest{Key: []byte(s.prefix), CountOnly: true})
	if err != nil {
		return 0, s.at(err)
	}
	rev := store.Revision(resp.Header.Revision)
	if int64(rev) < before {
		return 0, fmt.Errorf("%w: etcd's revision went back from %d to %d: was it restored? "+
			"Then restart this server", store.ErrUnavailable, before, rev)
	}
	s.want(rev)
	return rev, nil
}

// at names the etcd that an error is about.
func (s *Store) at(err error) error {
	if endpoints := s.conn.Client.Endpoints(); len(endpoints) > 0 {
		return &locatedError{"etcd at " + strings.Join(endpoints, ","), err}
	}
	return &locatedError{"etcd in this process", err}
}

// want makes the running, or the next, Watch reach rev.
func (s *Store) want(rev store.Revision) {
	for {
		old := s.wanted.Load()
		if int64(rev) <= old || s.wanted.CompareAndSwap(old, int64(rev)) {
			break
		}
	}
	select {
	case s.nudge <- struct{}{}:
	default:
	}
}

// Get returns what key holds; its ModRevision is 0 if there is no such key.
func (s *Store) Get(ctx context.Context, key store.Key) (store.KV, error) {
	resp, err := ask(ctx, s, store.ErrUnavailable, s.conn.KV.Range, &pb.RangeRequest{Key: []byte(s.prefix + string(key))})
	if err != nil || len(resp.Kvs) == 0 {
		return store.KV{Key: key}, err
	}
	return toKV(key, resp.Kvs[0]), nil
}

// toKV returns what etcd has of a key.
func toKV(key store.Key, kv *mvccpb.KeyValue) store.KV {
	return store.KV{Key: key, Value: kv.Value, ModRevision: store.Revision(kv.ModRevision), Lease: store.LeaseID(kv.Lease)}
}

// Load implements store.Store. It reads pages of a few MiB at one revision.
func (s *Store) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
	const small, large, most = 1 << 20, 8 << 20, 1 << 14
	req := &pb.RangeRequest{Key: []byte(s.prefix), RangeEnd: s.end, Limit: 1024}
	for {
		resp, err := ask(ctx, s, store.ErrUnavailable, s.conn.KV.Range, req)
		if err != nil {
			return 0, err
		}
		for _, kv := range resp.Kvs {
			key, ours := s.bare(kv.Key)
			if !ours {
				continue
			}
			if err := each(toKV(key, kv)); err != nil {
				return 0, err
			}
		}
		if req.Revision == 0 {
			req.Revision = resp.Header.Revision
		}
		if !resp.More {
			return store.Revision(req.Revision), nil
		}
		req.Key = slices.Concat(resp.Kvs[len(resp.Kvs)-1].Key, []byte{0})
		switch size := proto.Size(resp); {
		case size < small:
			req.Limit = min(2*req.Limit, most)
		case size > large:
			req.Limit = max(req.Limit/2, 16)
		}
	}
}
