package election

import (
	"fmt"
	"path"
	"strconv"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/shim/znode"
)

// Options says who campaigns, where. Client and Server must be set.
type Options struct {
	// Client is the candidate's session. It outlives the Election, and should
	// serve no other candidate of the same parent.
	Client Client
	// Parent is the znode under which candidates compete: a job's own, such as "/my-job", or a cluster's
	// zookeeper.znode.parent. If it is empty, the candidate uses "/hbase", but only while no Java server has: see
	// ErrHBase. To compete with HBase's masters, name their parent.
	Parent string
	// Server is the candidate: what others are told to talk to. Its StartCode
	// tells it from earlier processes at the same address.
	Server payload.ServerName
	// InfoPort is the port of its web page, 0 if there is none.
	InfoPort int32
	// ACL is that of the new znodes. If it is empty, each is as protected as its nearest ancestor.
	ACL []zk.ACL

	// Etcd is the etcd, or PD, that the quorum keeps its state in. With it
	// candidates queue, and terms have fences. Nil: neither.
	Etcd *clientv3.Client
	// Prefix is hquorum's, of all its keys: "/hquorum/" if empty.
	Prefix string

	// Margin is the time that the holder needs to stop: a term in doubt ends that
	// long before the session may. A tenth of the granted session timeout if 0, half of
	// it at most; on a ZooKeeper ensemble it should be a tick (2 s) at least, since a
	// follower tells its leader late whom it heard.
	Margin time.Duration
	// WaitForPredecessor makes a cluster's master leave the znode of an earlier process at the same address alone
	// until its session ends. HBase's masters delete it at once. A job always waits.
	WaitForPredecessor bool

	Log zerolog.Logger
}

const (
	defaultPrefix = "/hquorum/"
	// queuePrefix is that of the queues' keys, below the prefix: e/hbase/master/….
	queuePrefix = "e"
)

func (o Options) withDefaults() (Options, error) {
	o.Parent = znodepaths.Parent(o.Parent)
	if o.Prefix == "" {
		o.Prefix = defaultPrefix
	}
	switch {
	case o.Client == nil:
		return o, fmt.Errorf("election: %w: no Client", ErrOptions)
	case o.Margin < 0:
		return o, fmt.Errorf("election: %w: a margin of %v", ErrOptions, o.Margin)
	}
	if err := etcd.CheckPrefix(o.Prefix); err != nil {
		return o, fmt.Errorf("election: %w: %w", ErrOptions, err)
	}
	if err := znode.Path(o.Parent).Validate(); err != nil {
		return o, fmt.Errorf("election: %w: parent %q: %w", ErrOptions, o.Parent, err)
	}
	if _, err := payload.ParseServerName(o.Server.String()); err != nil {
		return o, fmt.Errorf("election: %w: %w", ErrOptions, err)
	}
	return o, nil
}

// margin is how long before the session may end a term in doubt does.
func (o Options) margin() time.Duration {
	timeout := o.Client.Timeout()
	if o.Margin > 0 {
		return min(o.Margin, timeout/2)
	}
	return timeout / 10
}

func (o Options) master() string  { return path.Join(o.Parent, "master") }
func (o Options) backups() string { return path.Join(o.Parent, "backup-masters") }
func (o Options) backup() string  { return o.backups() + "/" + o.Server.String() }

// officeKey is the key that etcd has while the master's znode of that epoch is there.
func (o Options) officeKey(epoch int64) string {
	return o.Prefix + record.RegistrationKey(znode.Path(o.master()), znode.Zxid(epoch))
}

// data is what the candidate's znodes hold. Its salt tells one campaign's znode
// from another's.
func (o Options) data() []byte {
	body := payload.Master{Server: o.Server, InfoPort: o.InfoPort}.AppendBody(nil)
	return payload.SealSalted("master:"+strconv.Itoa(int(o.Server.Port)), body, znodes.CandidateSalt())
}
