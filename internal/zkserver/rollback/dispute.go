package rollback

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/storage/notes"
)

// ErrDisputed means that other servers keep serving a store that one server takes for a restored one.
var ErrDisputed = errors.New("this server has seen writes that etcd lacks, but other servers serve that etcd")

// Dispute is ErrDisputed with the Loss that the server claims. Only the operator can decide it.
type Dispute struct{ Loss }

func (Dispute) Error() string { return ErrDisputed.Error() }
func (Dispute) Unwrap() error { return ErrDisputed }

// Disputes holds a note for each Dispute, under the name of the server that claims the loss.
const Disputes notes.Topic[Dispute] = "dispute"

// disputeLife is how long a Dispute is reported after its server's last attempt to start. That server may be gone.
const disputeLife = 24 * time.Hour

// Disputants returns the sorted names of the servers whose disputes are open. An accepted loss closes all earlier
// disputes, because it ends their sessions.
func Disputants(disputes map[string]Dispute, accepted []Loss, now time.Time) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(disputes)), func(name string) bool {
		d := disputes[name]
		return now.Sub(d.Noticed) > disputeLife ||
			slices.ContainsFunc(accepted, func(l Loss) bool { return l.After >= d.After })
	})
}
