package admin

import (
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Source is the server that is told about.
type Source interface {
	// Serving is nil while clients are served, else why not.
	Serving() error
	// ReadOnly reports whether clients that allow it are served all the same, for
	// reading only. It is false while Serving is nil.
	ReadOnly() bool
	// Aside is why clients should prefer the other servers, or nil.
	Aside() error
	// Trouble is what an operator has to know of where the data is kept, such as that
	// it takes no writes for want of space; nil is the ordinary answer.
	Trouble() error
	// Damage is what the last check has found wrong with the stored data, or nil.
	Damage() error
	// Warnings are other problems that do not keep clients from being served.
	Warnings() []error
	Figures() Figures
	Settings() Settings
	Connections() []conn.Info
	Sessions() []session.Info
	// Ephemerals returns the sessions that have ephemeral znodes, sorted.
	Ephemerals() []Owner
	// Protected reports whether a client without a login may not read the znode at p, or one of its ancestors. A
	// missing znode counts as protected, because it may have been until its deletion.
	Protected(p znode.Path) bool
	Watches() *watch.Manager
	ResetConnections()
	ResetFigures()
}

// Figures are a server's counters and gauges.
type Figures struct {
	Traffic     conn.Stats
	Commits     commit.Stats
	Connections int
	Outstanding int // requests that wait for the store
	Zxid        znode.Zxid
	Nodes       int
	Ephemerals  int
	DataSize    int64 // bytes
	Sessions    int
	Uptime      time.Duration

	// Owned are the sessions that this server keeps, NearExpiry those of them that
	// were silent for two thirds of their timeout, Silent the longest such part.
	Owned, NearExpiry int
	Silent            float64
	Lives             session.Counts
	// Mistakes counts the wrong verdicts that keep crash detection paused.
	Mistakes int

	// Quotas are sorted by namespace; Softly counts the writes that went beyond a soft
	// limit.
	Quotas []Quota
	Softly int64

	// WritesHere says that this server writes for all, or alone, WriterAddress who
	// does otherwise; empty: each for itself.
	WritesHere    bool
	WriterAddress string
	// Followers hand their writes to this server, and Synced are those of them that say
	// that they serve.
	Followers, Synced int

	Revision store.Revision
	// Lag is how long the replica took to show what the store had when that was asked
	// last, Silence the time since the store answered.
	Lag, Silence time.Duration
	Store        []metrics.StoreReport
	// Batches are the writes in a batch, Away the nanoseconds for which no client was
	// served.
	Batches, Away metrics.Snapshot
}

// call is what was measured of a call to the store.
func (f Figures) call(c metrics.Call) metrics.Snapshot {
	for _, r := range f.Store {
		if r.Call == c {
			return r.Times
		}
	}
	return metrics.Snapshot{}
}

// Settings are what conf prints.
type Settings struct {
	Version           string // of hquorum
	ClientPort        int    // 0: there is none
	SecureClientPort  int    // 0: there is none
	DataDir           string // "" if the data is elsewhere
	TickTime          time.Duration
	MaxClientCnxns    int
	MinSessionTimeout time.Duration
	MaxSessionTimeout time.Duration
	HandshakeTimeout  time.Duration
	// Member says that this server may be one of several, Leads that it serves and
	// writes for all of them: what ZooKeeper calls a follower and the leader.
	Member, Leads bool
}

// Owner is a session with its ephemeral znodes.
type Owner struct {
	Session znode.SessionID
	Paths   []znode.Path
}
