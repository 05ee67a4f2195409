package record

import (
	"encoding/binary"
	"slices"

	"github.com/hquorum/hquorum/shim/znode"
)

// Head names a record of the log, and says who wrote it. No two records ever written have
// the same.
type Head struct {
	// Zxid is that of the record's last transaction.
	Zxid znode.Zxid
	// Term is the zxid of the first transaction since its writer took over from another one.
	Term znode.Zxid
	// Number counts what that writer has tried to write.
	Number uint64
	Writer Writer
}

// Append encodes h behind dst.
func (h Head) Append(dst []byte) []byte {
	dst = append(dst, Format)
	dst = binary.AppendUvarint(dst, uint64(h.Zxid))
	dst = binary.AppendUvarint(dst, uint64(h.Term))
	dst = binary.AppendUvarint(dst, h.Number)
	dst = appendString(dst, h.Writer.ID)
	return appendString(dst, h.Writer.Address)
}

func (c *cursor) head() Head {
	return Head{
		Zxid: znode.Zxid(c.uvarint()), Term: znode.Zxid(c.uvarint()), Number: c.uvarint(),
		Writer: Writer{ID: c.string(), Address: c.string()},
	}
}

// DecodeHead decodes what Append made.
func DecodeHead(b []byte) (Head, error) {
	c := openFormat(b)
	h := c.head()
	return decoded(&c, h)
}

// Digest is a hash of all znodes as they are after the record with that zxid.
type Digest struct {
	Zxid znode.Zxid
	Sum  uint64
}

// Record is a batch of transactions, one behind the other: what the log consists of. It has
// one at least.
type Record struct {
	Head
	// Before is the zxid of the record before.
	Before znode.Zxid
	Txns   []Txn
}

// First returns the zxid of the first transaction. The others follow without a gap.
func (r *Record) First() znode.Zxid { return r.Zxid - znode.Zxid(len(r.Txns)-1) }

// Txn is what a request has changed, or how one has failed that another server had handed
// to the writer.
type Txn struct {
	// Session is whose request it was, 0: a server's own.
	Session znode.SessionID
	// Time is that of the request, in milliseconds since the Unix epoch.
	Time int64
	// ForwardedBy says who waits for the outcome, if not the writer itself.
	ForwardedBy Forwarder
	// Error is the code of why it has failed, 0: it has not. Errors are those of the ops of a
	// multi.
	Error  byte
	Errors []byte
	// Changes are in the order in which they were made.
	Changes []Change
}

// Forwarder is a server that has handed a request over, and the number that it gave it.
type Forwarder struct {
	Server string // Writer.ID; empty: nobody has
	Number uint64
}

// The flags of an encoded Txn.
const (
	txnSession = 1 << iota // another one than the transaction before
	txnForwarder
	txnFailed
	txnFlags = txnSession | txnForwarder | txnFailed
)

// coder remembers what was written last: much of it comes again.
type coder struct {
	path       string
	time       int64
	session    znode.SessionID
	forwarders []string
}

// Append encodes r behind dst.
func (r *Record) Append(dst []byte) []byte {
	dst = appendStart(dst, r.Head, r.Before, len(r.Txns))
	var x coder
	for i := range r.Txns {
		dst = x.txn(dst, &r.Txns[i])
	}
	return dst
}

func appendStart(dst []byte, h Head, before znode.Zxid, txns int) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(h.Append(dst), uint64(before)), uint64(txns))
}

// Joined is one record made of several, which it keeps encoded. The zero value has none.
type Joined struct {
	Head
	before znode.Zxid
	txns   int
	coder  coder
	body   []byte
}

// Add adds the record behind those that j has. It returns false if they cannot be one.
func (j *Joined) Add(r *Record) bool {
	switch {
	case j.txns == 0:
		j.before = r.Before
	case r.Term != j.Term || r.First() != j.Zxid+1:
		return false
	}
	j.Head = r.Head
	j.txns += len(r.Txns)
	for i := range r.Txns {
		j.body = j.coder.txn(j.body, &r.Txns[i])
	}
	return true
}

// Reset takes all out of j, whose memory serves again.
func (j *Joined) Reset() { *j = Joined{body: j.body[:0]} }

// Len returns how many transactions j has.
func (j *Joined) Len() int { return j.txns }

// Size returns how many bytes these take.
func (j *Joined) Size() int { return len(j.body) }

// Append encodes j behind dst, as a Record.
func (j *Joined) Append(dst []byte) []byte {
	return append(appendStart(dst, j.Head, j.before, j.txns), j.body...)
}

func (x *coder) txn(dst []byte, t *Txn) []byte {
	var flags byte
	if t.Session != x.session {
		flags |= txnSession
	}
	if t.ForwardedBy.Server != "" {
		flags |= txnForwarder
	}
	if t.Error != 0 {
		flags |= txnFailed
	}
	dst = binary.AppendVarint(append(dst, flags), t.Time-x.time)
	x.time = t.Time
	if flags&txnSession != 0 {
		dst = binary.AppendVarint(dst, int64(t.Session))
		x.session = t.Session
	}
	if flags&txnForwarder != 0 {
		dst = x.forwarder(dst, t.ForwardedBy)
	}
	if flags&txnFailed != 0 {
		return append(binary.AppendUvarint(append(dst, t.Error), uint64(len(t.Errors))), t.Errors...)
	}
	dst = binary.AppendUvarint(dst, uint64(len(t.Changes)))
	for i := range t.Changes {
		dst = x.change(dst, &t.Changes[i])
	}
	return dst
}

// forwarder writes a server's name once, and its place among the names from then on.
func (x *coder) forwarder(dst []byte, a Forwarder) []byte {
	at := slices.Index(x.forwarders, a.Server)
	if at < 0 {
		dst = appendString(binary.AppendUvarint(dst, uint64(len(x.forwarders))), a.Server)
		x.forwarders = append(x.forwarders, a.Server)
	} else {
		dst = binary.AppendUvarint(dst, uint64(at))
	}
	return binary.AppendUvarint(dst, a.Number)
}

// appendPath writes what a path does not share with the one before.
func (x *coder) appendPath(dst []byte, p znode.Path) []byte {
	shared, most := 0, min(len(p), len(x.path))
	for shared < most && p[shared] == x.path[shared] {
		shared++
	}
	x.path = string(p)
	return appendString(binary.AppendUvarint(dst, uint64(shared)), x.path[shared:])
}

// DecodeRecord decodes what Append made. Nothing of the result aliases b.
func DecodeRecord(b []byte) (*Record, error) {
	c := openFormat(b)
	r := &Record{Head: c.head(), Before: znode.Zxid(c.uvarint())}
	n := c.count()
	if n == 0 {
		c.fail()
	}
	r.Txns = make([]Txn, 0, min(n, len(c.b)/3+1))
	x := decoder{cursor: &c}
	for range n {
		if c.err != nil {
			break
		}
		r.Txns = append(r.Txns, x.txn())
	}
	return decoded(&c, r)
}

// decoder reads what a coder wrote.
type decoder struct {
	*cursor
	coder
}

func (x *decoder) txn() Txn {
	flags := x.byte()
	if flags&^txnFlags != 0 {
		x.fail()
	}
	x.coder.time += x.int64()
	if flags&txnSession != 0 {
		id := znode.SessionID(x.int64())
		if id == x.coder.session {
			x.fail()
		}
		x.coder.session = id
	}
	t := Txn{Time: x.coder.time, Session: x.coder.session}
	if flags&txnForwarder != 0 {
		t.ForwardedBy = x.forwarder()
	}
	if flags&txnFailed != 0 {
		if t.Error = x.byte(); t.Error == 0 {
			x.fail()
		}
		t.Errors = append(t.Errors, x.take(x.count())...)
		return t
	}
	n := x.count()
	t.Changes = make([]Change, 0, min(n, len(x.b)/2+1))
	for range n {
		if x.err != nil {
			break
		}
		t.Changes = append(t.Changes, x.change())
	}
	return t
}

func (x *decoder) forwarder() Forwarder {
	at := x.uvarint()
	if at == uint64(len(x.forwarders)) {
		name := x.string()
		if name == "" || slices.Contains(x.forwarders, name) {
			x.fail()
		}
		x.forwarders = append(x.forwarders, name)
	}
	if at >= uint64(len(x.forwarders)) {
		x.fail()
		return Forwarder{}
	}
	return Forwarder{Server: x.forwarders[at], Number: x.uvarint()}
}

func (x *decoder) pathOf() znode.Path {
	shared := x.uvarint()
	rest := x.take(x.count())
	more := len(rest) > 0 && shared < uint64(len(x.path)) && rest[0] == x.path[shared] // than it says is shared
	if more || shared > uint64(len(x.path)) {
		x.fail()
		return ""
	}
	x.path = x.path[:shared] + string(rest)
	return znode.Path(x.path)
}
