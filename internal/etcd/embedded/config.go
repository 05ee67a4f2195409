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
	embeddedBytes  = 10 << 20 // the size of a request; etcd warns about more

	// catchUpEntries is how many applied entries a standalone server's raft keeps for lagging members. It has no such
	// members, but 0 would mean etcd's default. Raft drops the other entries a hundred at a time, and each entry is one
	// batch.
	catchUpEntries = 1
	// entriesOnDisk is the most entries that a standalone server reads back into memory when it starts.
	entriesOnDisk = 1000
	// clusterEntries replaces both of these for a member of a cluster. A member that was down for a few seconds catches
	// up from the log. After a longer time, it receives the whole database.
	clusterEntries = 1000

	// heartbeatsPerElection is how many heartbeats fit into the election timeout. etcd requires five.
	heartbeatsPerElection = 8
)

// Config describes how to run an etcd.
type Config struct {
	Dir string // etcd's own directory
	// Quota, MaxBuffer and UnsafeNoSync are as in backend.EmbeddedConfig.
	Quota        int64
	MaxBuffer    int
	UnsafeNoSync bool
	// Journal means that writes arrive in bulk, from a journal.
	Journal bool
	// Cluster is nil for a standalone etcd, which has no port.
	Cluster *Cluster
	// Flush, if set, returns how long a flush of Dir's disk takes now. It decides how often the database is committed.
	Flush func() time.Duration
	// Survive makes this member the only one of its cluster.
	Survive bool
	// MaySend, if set, is called before a raft snapshot is completed. If it returns false, the receiver installs
	// nothing. The database then stays locked against closing and defragmenting, so only a server that is stopping may
	// return false.
	MaySend func(*Server) bool
	Log     zerolog.Logger
}

// Cluster describes a member and its peers. Members, Token and Join count only if Config.Dir is new.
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
		configureStandalone(cfg)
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
	// needed: a learner is harmless, and package member asks the others whether they would still be a majority.
	cfg.StrictReconfigCheck = false
	cfg.ElectionMs = uint(timeouts.Election.Milliseconds())
	cfg.TickMs = cfg.ElectionMs / heartbeatsPerElection
	// Advancing the election ticks can make a new leader step down. Package member hurries the first election instead.
	cfg.InitialElectionTickAdvance = false
	cfg.SnapshotCount, cfg.SnapshotCatchUpEntries = clusterEntries, clusterEntries
}

// configureStandalone configures cfg for a standalone server, which has no port.
func configureStandalone(cfg *embed.Config) {
	cfg.Name = bootstrap.DefaultName
	// etcd requires a peer URL, but a standalone server does not have to listen there.
	peer := url.URL{Scheme: "http", Host: bootstrap.NoAddress}
	cfg.AdvertisePeerUrls = []url.URL{peer}
	cfg.InitialCluster = cfg.Name + "=" + peer.String()
	// etcd reads the token only if the directory is new. So each new directory gets a new cluster ID.
	cfg.InitialClusterToken = rand.Text()
	cfg.SnapshotCount, cfg.SnapshotCatchUpEntries = entriesOnDisk, catchUpEntries
}
