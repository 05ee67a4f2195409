package peer

import (
	"context"
	"fmt"
	"os"
	"time"
)

// Quorum is a ZooKeeper-protocol server under test that can be killed and started again with the same data on the
// same address. A Group acts as one such server.
type Quorum interface {
	// Addr is host:port of the client port; it stays the same over restarts.
	Addr() string
	// Kill ends the server as kill -9 does.
	Kill() error
	// Restart starts the server again, ending it with Kill first if it still runs, and waits until it serves.
	Restart() error
	// Stop ends the server in order and removes its temporary data. Stopping a stopped server is not an error.
	Stop() error
	// LogTail returns the last lines of the server's log.
	LogTail(lines int) string
}

// QuorumKind names what stands behind a Quorum.
type QuorumKind string

const (
	KindCluster   QuorumKind = "cluster"   // three members, as the manual installs them; the usual choice
	KindHquorum   QuorumKind = "hquorum"   // a single server
	KindEtcd      QuorumKind = "etcd"      // three servers on three etcd processes
	KindPD        QuorumKind = "pd"        // hquorum on TiKV's PD, or what stands in for it, with three members
	KindZooKeeper QuorumKind = "zookeeper" // Apache ZooKeeper: shows that a test is right itself
)

// KindFromEnv is the kind that the environment variable HQUORUM_TEST_QUORUM asks for, or otherwise.
func KindFromEnv(otherwise QuorumKind) QuorumKind {
	if kind := os.Getenv("HQUORUM_TEST_QUORUM"); kind != "" {
		return QuorumKind(kind)
	}
	return otherwise
}

// QuorumOptions are the settings that every kind understands. Zero values are ZooKeeper's defaults.
type QuorumOptions struct {
	TickTime               time.Duration // the shortest session is two ticks, the longest twenty
	ContainerCheckInterval time.Duration // how often container and TTL znodes are reaped
	ZooCfg                 string        // more lines of hquorum's zoo.cfg
	Admin                  bool          // hquorum also serves the admin address
	Progress               Progress
}

// StartQuorum starts a quorum of the given kind with a temporary data directory. ctx bounds the start only.
func StartQuorum(ctx context.Context, kind QuorumKind, options QuorumOptions) (Quorum, error) {
	own := HquorumOptions{ZooCfg: options.zooCfg(), Admin: options.Admin, Progress: options.Progress}
	switch kind {
	case KindCluster:
		return startMembers(ctx, own)
	case KindHquorum:
		return StartHquorum(ctx, own)
	case KindEtcd:
		etcds, err := StartEtcdCluster(ctx, 3, options.Progress)
		if err != nil {
			return nil, err
		}
		g := &Group{Etcds: etcds, stopStore: func() error { return each(etcds, (*Etcd).Stop) }}
		return g.serve(ctx, 3, own)
	case KindPD:
		pd, err := StartPD(ctx, PDOptions{Members: 3, Progress: options.Progress})
		if err != nil {
			return nil, err
		}
		g := &Group{Etcds: pd.Members, stopStore: pd.Stop}
		return g.serve(ctx, 1, own)
	case KindZooKeeper:
		return StartZooKeeper(ctx, ZooKeeperOptions{
			TickTime: options.TickTime, ContainerCheckInterval: options.ContainerCheckInterval, Progress: options.Progress,
		})
	default:
		return nil, fmt.Errorf("unknown quorum kind %q: want %s, %s, %s, %s or %s", kind, KindHquorum, KindCluster, KindEtcd, KindPD, KindZooKeeper)
	}
}

// zooCfg hands the options over as an operator who moves from ZooKeeper does.
func (o QuorumOptions) zooCfg() string {
	text := o.ZooCfg
	if o.TickTime > 0 {
		text += "tickTime=" + milliseconds(o.TickTime) + "\n"
	}
	if o.ContainerCheckInterval > 0 {
		text += "znode.container.checkIntervalMs=" + milliseconds(o.ContainerCheckInterval) + "\n"
	}
	return text
}
