package liveness

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// Event is what happened to region servers: Online, Restarted, Offline, Explained,
// DrainStarted, DrainStopped or BackendStall. ViewLost and ViewRestored say when that cannot be known.
type Event interface {
	// When is the time of the event; of a BackendStall, of the first departure.
	When() time.Time
	// String is a sentence for people.
	fmt.Stringer
	// about is the server that must not be told of out of order.
	about() payload.ServerName
}

// Occurrence is part of every event.
type Occurrence struct {
	// Time is when the quorum made the change; where a znode is gone and it does not
	// tell, when that was learned.
	Time time.Time
	// Zxid is the transaction, 0 where it is not known.
	Zxid int64
	// Late: found by comparing, after the quorum was away or the reader too slow.
	// What lay between is not known.
	Late bool
	// Before: it was so when the watch began.
	Before bool
}

// When implements Event.
func (o Occurrence) When() time.Time { return o.Time }

// Online: a server registered.
type Online struct {
	Occurrence
	Server payload.ServerName
}

func (e Online) String() string {
	if e.Before {
		return e.Server.String() + " is online"
	}
	return e.Server.String() + " came online"
}

// Restarted: a server registered where an earlier incarnation had been, which may
// be listed still: its own Offline comes before or after.
type Restarted struct {
	Occurrence
	Old, New payload.ServerName
}

func (e Restarted) String() string {
	return e.New.String() + " came online, restarted from " + e.Old.String()
}

// Offline: a server is gone.
type Offline struct {
	Occurrence
	Server payload.ServerName
	// Cause is CauseUnknown where the quorum does not tell, as ZooKeeper never does.
	Cause hbasemodel.Cause
	// Explanation is a sentence for people, with the figures.
	Explanation string
	// Departure is all that is known: sessions, addresses, silences.
	Departure hbasemodel.Departure
}

func (e Offline) String() string { return e.Server.String() + " went offline: " + e.Explanation }

// Explained follows an Offline if the cause becomes known later, or if the server turns out to have aborted.
type Explained struct{ Offline }

func (e Explained) String() string { return e.Server.String() + " had gone offline: " + e.Explanation }

// DrainStarted: a server, up or not, takes no more regions.
type DrainStarted struct {
	Occurrence
	Server payload.ServerName
}

func (e DrainStarted) String() string { return e.Server.String() + " is draining" }

// DrainStopped: it takes regions again, or is gone.
type DrainStopped struct {
	Occurrence
	Server payload.ServerName
}

func (e DrainStopped) String() string { return e.Server.String() + " is not draining any more" }

// BackendStall: many servers went at once because their sessions expired, or died
// with the server of the quorum that kept them. That is told instead of their
// Offline. Suspect what they share before the servers: the quorum's backend, its
// machines, the network. Recovering them all at once may kill more.
type BackendStall struct {
	Occurrence
	// Servers are those that are gone now, in the order in which they went. It is
	// empty where all were told before, without the cause that is known now.
	Servers []Offline
	// Earlier are those that went within the same session timeout and were told to
	// have gone before, by themselves or in another stall.
	Earlier []Offline
	// Of is how many servers there were before.
	Of int
	// Within is the time from the first departure to the last, Earlier included.
	Within      time.Duration
	Explanation string
}

func (e BackendStall) String() string { return e.Explanation }

// ViewLost means that the quorum cannot be reached. Servers may come and go unnoticed until ViewRestored.
type ViewLost struct {
	Occurrence
	// Explanation says what keeps the quorum away.
	Explanation string
}

func (e ViewLost) String() string { return "cannot see the region servers: " + e.Explanation }

// ViewRestored ends an outage. It follows the Late events that say what has changed meanwhile.
type ViewRestored struct{ Occurrence }

func (e ViewRestored) String() string { return "can see the region servers again" }

func (e ViewLost) about() payload.ServerName     { return payload.ServerName{} }
func (e ViewRestored) about() payload.ServerName { return payload.ServerName{} }
func (e Online) about() payload.ServerName       { return e.Server }
func (e Restarted) about() payload.ServerName    { return e.New }
func (e Offline) about() payload.ServerName      { return e.Server }
func (e DrainStarted) about() payload.ServerName { return e.Server }
func (e DrainStopped) about() payload.ServerName { return e.Server }
func (e BackendStall) about() payload.ServerName { return payload.ServerName{} }

// mostNamed bounds how many servers a sentence names.
const mostNamed = 3

var separators = [...]string{"", "; "}

func (e *BackendStall) explain() string {
	var b strings.Builder
	all, died := slices.Concat(e.Servers, e.Earlier), 0
	fmt.Fprintf(&b, "%d of %d region servers lost their sessions within %v of each other: ", len(all), e.Of, e.Within.Round(time.Millisecond))
	for i, o := range all {
		if o.Cause == hbasemodel.CauseShimDied {
			died++
		}
		if i < mostNamed {
			b.WriteString(separators[min(i, 1)] + o.Server.String())
		}
	}
	if more := len(all) - mostNamed; more > 0 {
		fmt.Fprintf(&b, " and %d more", more)
	}
	b.WriteString(". ")
	if died > 0 {
		fmt.Fprintf(&b, "%d of the sessions were kept by hquorum servers that died. ", died)
	}
	b.WriteString("Suspect a stall of the quorum's backend or of the network, not the servers.")
	return b.String()
}
