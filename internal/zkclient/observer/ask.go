package observer

import (
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// Answers is what the leader's answers to Ask have proved.
type Answers struct {
	// Led is when Ask sent the latest request that the leader has committed. A majority followed the leader at
	// least until then.
	Led time.Time
	// Answered is when Ask sent the latest question that the leader has answered. Everything that the leader had
	// committed by then has arrived.
	Answered time.Time
}

// asking tracks the questions that wait for an answer.
type asking struct {
	mu      sync.Mutex
	answers Answers
	commit  time.Time // when the pending request was sent; zero if there is none
	number  int32     // the xid of that request
	answer  time.Time
}

// Ask asks the leader to commit a transaction that changes nothing, and sends a question whose answer follows
// everything that the leader has committed. It does not wait for either, and does not repeat one that is still
// pending. It is safe to call concurrently.
func (o *Observer) Ask() error {
	o.asking.mu.Lock()
	defer o.asking.mu.Unlock()
	if o.asking.answer.IsZero() {
		o.asking.answer = time.Now()
		// Ask whether a session is valid. No session has this id.
		question := jute.AppendInt(jute.AppendLong(nil, nobody), 0)
		if err := o.write(packet{kindRevalidate, 0, question}); err != nil {
			return err
		}
	}
	if o.asking.commit.IsZero() {
		o.asking.commit = time.Now()
		o.asking.number++
		// Deleting the root always fails, but the attempt is still a transaction.
		request := jute.AppendInt(jute.AppendInt(jute.AppendLong(nil, nobody), o.asking.number), int32(proto.OpDelete))
		return o.write(packet{kindRequest, 0, jute.AppendInt(jute.AppendString(request, "/"), -1)})
	}
	return nil
}

// nobody is the session id that Ask uses.
const nobody = 0

// Answers returns what the leader has answered so far. It is safe to call concurrently.
func (o *Observer) Answers() Answers {
	o.asking.mu.Lock()
	defer o.asking.mu.Unlock()
	return o.asking.answers
}

// answered records that the leader has answered the pending question.
func (a *asking) answered() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.answers.Answered, a.answer = a.answer, time.Time{}
}

// committed records that the leader has committed the pending request, if txn is that request.
func (a *asking) committed(txn *datatree.Txn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if txn.Op == proto.OpError && txn.Session == nobody && txn.Request == a.number {
		a.answers.Led, a.commit = a.commit, time.Time{}
	}
}
