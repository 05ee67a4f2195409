package embedded

import (
	"cmp"
	"crypto/rand"
	"net/url"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/embed"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

const (
	embeddedQuota  = 8 << 30  // bytes; etcd advises against more
	embeddedTxnOps = 16384    // far above any batch
	embeddedBytes  = 10 << 20 // a request; etcd warns about more

	// raft keeps this many applied entries for members that lag, of which there
	// are none; 0 would mean etcd's default. It drops the others a hundred at a
	// time, each of them one batch.
	catchUpEntries = 1
	// entriesOnDisk is how many entries a start reads back at most, into memory.
	entriesOnDisk = 1000
	// clusterEntries are both, where there are others: one that was away for a
	// few seconds goes on with the log, after that with the whole database.
	clusterEntries = 1000

	// heartbeatsPerElection is how many heartbeats fit into the election timeout. etcd requires five.
	heartbeatsPerElection = 8
)

// Config says how to run an etcd.
type Config struct {
	Dir string // etcd's own directory
	// Quota, MaxBuffer and UnsafeNoSync are as in backend.EmbeddedConfig.
	Quota        int64
	MaxBuffer    int
	UnsafeNoSync bool
	// Journal means that writes arrive in bulk, from a journal.
	Journal bool
	// Cluster is nil for an etcd that is alone, and has no port.
	Cluster *Cluster
	// Flush, if set, returns how long a flush of Dir's disk takes now. It decides how often the database is committed.
	Flush func() time.Duration
	// Survive makes this member the only one of its cluster.
	Survive bool
	// MaySend, if set, is asked before a raft snapshot is completed. If it says no, the receiver installs nothing.
	// The database then stays locked against closing and defragmenting, so only a server that stops may say no.
	MaySend func(*Server) bool
	Log     zerolog.Logger
}

// Cluster is a member's place among the others. Members, Token and Join count only if Config.Dir is new.
type Cluster struct {
	Name    string
	URLs    types.URLs
	TLS     transport.TLSInfo
	Members types.URLsMap
	Token   string
	// Join means that the cluster exists, and expects this member.
	Join bool
}

// etcdConfig returns the configuration of an etcd without listeners.
func (c Config) etcdConfig() *embed.Config {
	cfg := embed.NewConfig()
	cfg.Dir = c.Dir
	cfg.ListenClientUrls, cfg.AdvertiseClientUrls, cfg.ListenPeerUrls = nil, nil, nil
	cfg.AutoCompactionRetention = "0" // never: Maintenance does it
	cfg.CompactionBatchLimit, cfg.CompactionSleepInterval = compactionKeys(c), compactionDelay
	cfg.QuotaBackendBytes = cmp.Or(c.Quota, embeddedQuota)
	cfg.MaxTxnOps = embeddedTxnOps
	cfg.MaxRequestBytes = uint(max(embeddedBytes, 2*c.MaxBuffer))
	cfg.UnsafeNoFsync = c.UnsafeNoSync
	cfg.ForceNewCluster = c.Survive
	if c.Flush != nil {
		cfg.BackendBatchInterval = maxCommitInterval
	}
	if c.Cluster == nil {
		configureAlone(cfg)
	} else {
		c.Cluster.configure(cfg)
	}
	return cfg
}

func (c *Cluster) configure(cfg *embed.Config) {
	cfg.Name, cfg.AdvertisePeerUrls, cfg.PeerTLSInfo = c.Name, c.URLs, c.TLS
	// Nothing listens on these URLs. But etcd treats a member that has published client URLs as started, so a member
	// that has lost its directory cannot come back as a new one and vote again.
	cfg.AdvertiseClientUrls = c.URLs
	cfg.InitialCluster, cfg.InitialClusterToken = c.Members.String(), c.Token
	if c.Join {
		cfg.ClusterState = embed.ClusterStateFlagExisting
	}
	// With the strict check, etcd refuses membership changes for 5 s after any member connects. The check is not
	// needed: a learner is harmless, and package reconfig asks the others whether they would still be a majority.
	cfg.StrictReconfigCheck = false
	cfg.ElectionMs = uint(timeouts.Election.Milliseconds())
	cfg.TickMs = cfg.ElectionMs / heartbeatsPerElection
	// The advance can make a new leader step down. Package succession hurries the first election instead.
	cfg.InitialElectionTickAdvance = false
	cfg.SnapshotCount, cfg.SnapshotCatchUpEntries = clusterEntries, clusterEntries
}

// configureAlone makes cfg that of a member without a port.
func configureAlone(cfg *embed.Config) {
	cfg.Name = bootstrap.DefaultName
	// A member has a peer URL by which others would know it; alone it needs no
	// listener there.
	peer := url.URL{Scheme: "http", Host: bootstrap.NoAddress}
	cfg.AdvertisePeerUrls = []url.URL{peer}
	cfg.InitialCluster = cfg.Name + "=" + peer.String()
	// Only looked at when the directory is new: a new one is a new cluster id.
	cfg.InitialClusterToken = rand.Text()
	cfg.SnapshotCount, cfg.SnapshotCatchUpEntries = entriesOnDisk, catchUpEntries
}
