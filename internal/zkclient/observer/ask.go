package observer

import (
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// This file lets a cutover find out whether the leader still has a majority, and whether all its commits have arrived.

// Answers is what the leader's responses to Ask have proved.
type Answers struct {
	// Led is when Ask sent the latest request that the leader has committed. A majority followed the leader at
	// least until then.
	Led time.Time
	// Answered is when Ask sent the latest question that the leader has answered. Everything that the leader had
	// committed by then has arrived.
	Answered time.Time
}

// leaderQueries tracks the request and the question of Ask that await a response. At most one of each is pending.
type leaderQueries struct {
	mu             sync.Mutex // guards all fields
	answers        Answers
	requestSentAt  time.Time // when the pending request was sent; zero if there is none
	requestXid     int32     // the xid of that request
	questionSentAt time.Time // when the pending question was sent; zero if there is none
}

// Ask asks the leader to commit a transaction that changes nothing, and sends a question whose answer follows
// everything that the leader has committed. It does not wait for either, and does not repeat one that is still
// pending. It is safe to call concurrently.
func (o *Observer) Ask() error {
	o.queries.mu.Lock()
	defer o.queries.mu.Unlock()
	if o.queries.questionSentAt.IsZero() {
		o.queries.questionSentAt = time.Now()
		// Ask whether a session is valid. No session has this id.
		question := jute.AppendInt(jute.AppendLong(nil, noSession), 0)
		if err := o.write(packet{kindRevalidate, 0, question}); err != nil {
			return err
		}
	}
	if o.queries.requestSentAt.IsZero() {
		o.queries.requestSentAt = time.Now()
		o.queries.requestXid++
		// Deleting the root always fails, but the attempt is still a transaction.
		request := jute.AppendInt(jute.AppendInt(jute.AppendLong(nil, noSession), o.queries.requestXid),
			int32(proto.OpDelete))
		return o.write(packet{kindRequest, 0, jute.AppendInt(jute.AppendString(request, "/"), -1)})
	}
	return nil
}

// noSession is the session id that Ask uses. No real session has it.
const noSession = 0

// Answers returns what the leader has answered so far. It is safe to call concurrently.
func (o *Observer) Answers() Answers {
	o.queries.mu.Lock()
	defer o.queries.mu.Unlock()
	return o.queries.answers
}

// recordAnswer records that the leader has answered the pending question.
func (a *leaderQueries) recordAnswer() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.answers.Answered, a.questionSentAt = a.questionSentAt, time.Time{}
}

// recordCommit records that the leader has committed the pending request, if txn is that request.
func (a *leaderQueries) recordCommit(txn *datatree.Txn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if txn.Op == proto.OpError && txn.Session == noSession && txn.Request == a.requestXid {
		a.answers.Led, a.requestSentAt = a.requestSentAt, time.Time{}
	}
}
