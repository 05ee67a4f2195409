package kerberos

import (
	"sync/atomic"
	"time"

	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// ticket is one of a client's for a service, with the key that the KDC gave both.
type ticket struct {
	client, service principal
	ticket          messages.Ticket
	key             types.EncryptionKey
	end             time.Time

	asked    time.Time   // when the KDC was last asked for it, or for a replacement
	unproven atomic.Bool // it was sent, and no server has accepted it since
	inCache  []byte      // the credentials cache's ticket for the service when this one was first used
}

// replaceInterval is the shortest time between two attempts to replace a refused ticket.
const replaceInterval = 20 * time.Second

// replaceable reports whether the KDC may be asked for another ticket in place of this one.
func (t *ticket) replaceable(now time.Time) bool { return now.Sub(t.asked) >= replaceInterval }

// good says that the ticket may be used now, and for a while.
func (t *ticket) good(now time.Time) bool {
	return now.Before(t.end.Add(-spare))
}

// find gives a good ticket for a service, nil if there is none.
func find(all []*ticket, to principal, now time.Time) *ticket {
	for _, t := range all {
		if t.service.is(to) && t.good(now) {
			return t
		}
	}
	return nil
}
