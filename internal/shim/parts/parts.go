// Package parts exposes the parts of a running server to hquorum's own code in the same process, such as a tool
// that updates the server's tree from another source.
package parts

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/shim/admin"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/internal/shim/rollback"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Parts holds the parts of a server. Each has its own rules for concurrent use.
type Parts struct {
	// Store holds the tree. The server measures its calls, and accepts no more writes once a later version
	// has converted the tree.
	Store store.Store
	// Replica shows what the Store holds.
	Replica *replica.Replica
	// Noted selects the ephemeral znodes for which the server records why they were deleted. Nil selects none.
	Noted func(znode.Path) bool
	// Lost returns an error if the Store has lost data that the Replica still has.
	Lost func() error
	// Losses returns the times at which the Store is known to have gone back.
	Losses func() []rollback.Loss
	// Disputants names the servers that have seen writes that the Store lacks, and wait for the operator.
	Disputants func() []string
	// Retired returns why the server will never serve again. It is nil while the server still has a loss to report.
	Retired func() error
	// HistoryProblem returns why the history cannot be written now, or nil.
	HistoryProblem func() error
	// Words answers the four-letter words.
	Words *admin.Words
	// Withhold keeps clients away for a reason, until it is called with nil.
	Withhold func(error)
	// StepAside asks the clients to move to faster servers, until it is called with nil. Aside returns its reason.
	StepAside func(error)
	Aside     func() error
	// Delays returns for how long the process has paused lately, and for how long the store has been slow.
	Delays func() (process, store time.Duration)
	// FollowEtcd tells the server how long its embedded etcd needs for a flush, and for a round trip to a majority.
	FollowEtcd func(flush, distance func() time.Duration)
	// Posted reports whether the server has a note on a topic.
	Posted func(topic string) bool
	// Suspended returns why the server has disconnected its clients. It is nil while they only have to wait.
	Suspended func() error
	Log       zerolog.Logger
}
