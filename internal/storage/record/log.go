package record

import (
	"encoding/binary"
	"slices"

	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file defines the records of the log and their encoding, which leaves out what a transaction has in common with
// the previous one.

// Head identifies a record of the log, and names its writer. No two records ever have the same Head.
type Head struct {
	// Zxid is the zxid of the record's last transaction.
	Zxid znode.Zxid
	// Term is the zxid of the writer's first transaction since it took over.
	Term znode.Zxid
	// Number counts the writer's attempts to write a record.
	Number uint64
	Writer Writer
}

// Append appends the encoding of h to dst.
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

// DecodeHead decodes the output of Head.Append.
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

// Record is one entry of the log: a batch of one or more consecutive transactions.
type Record struct {
	Head
	// Before is the zxid of the previous record.
	Before znode.Zxid
	Txns   []Txn
}

// First returns the zxid of the first transaction. The others follow without a gap.
func (r *Record) First() znode.Zxid { return r.Zxid - znode.Zxid(len(r.Txns)-1) }

// Txn holds the changes that a request made, or the error of a request that another server forwarded to the writer.
type Txn struct {
	// Session is the session that made the request, or 0 for a server's own request.
	Session znode.SessionID
	// Time is the time of the request, in milliseconds since the Unix epoch.
	Time int64
	// ForwardedBy names the server that waits for the outcome, unless that is the writer.
	ForwardedBy Forwarder
	// Error is the code of the request's error, or 0 if it succeeded. Errors holds the codes for the ops of a
	// multi.
	Error  byte
	Errors []byte
	// Changes are in the order in which they were made.
	Changes []Change
}

// Forwarder names the server that forwarded a request, and the number that it gave the request.
type Forwarder struct {
	Server string // its Writer.ID; empty if the request was not forwarded
	Number uint64
}

// The flags of an encoded Txn.
const (
	txnSession = 1 << iota // the session differs from the previous transaction's
	txnForwarder
	txnFailed
	txnFlags = txnSession | txnForwarder | txnFailed
)

// coder remembers the values that it wrote last, so that it can leave out repetitions.
type coder struct {
	path       string
	time       int64
	session    znode.SessionID
	forwarders []string
}

// Append appends the encoding of r to dst.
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

// Joined merges consecutive records into one, which it keeps in encoded form. The zero value is empty.
type Joined struct {
	Head
	before znode.Zxid
	txns   int
	coder  coder
	body   []byte
}

// Add appends r to j. It returns false, and adds nothing, if r is of another term or does not follow directly.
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

// Reset empties j, and keeps its memory for reuse.
func (j *Joined) Reset() { *j = Joined{body: j.body[:0]} }

// Len returns the number of transactions in j.
func (j *Joined) Len() int { return j.txns }

// Size returns the encoded size of the transactions in j.
func (j *Joined) Size() int { return len(j.body) }

// Append appends the encoding of j, as a Record, to dst.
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

// forwarder writes a server's name the first time, and only its index after that.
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

// appendPath appends p, leaving out the prefix that it shares with the previous path.
func (x *coder) appendPath(dst []byte, p znode.Path) []byte {
	shared, most := 0, min(len(p), len(x.path))
	for shared < most && p[shared] == x.path[shared] {
		shared++
	}
	x.path = string(p)
	return appendString(binary.AppendUvarint(dst, uint64(shared)), x.path[shared:])
}

// DecodeRecord decodes the output of Record.Append. The result does not alias b.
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
	// The encoding is not canonical if the paths share a longer prefix than it declares.
	more := len(rest) > 0 && shared < uint64(len(x.path)) && rest[0] == x.path[shared]
	if more || shared > uint64(len(x.path)) {
		x.fail()
		return ""
	}
	x.path = x.path[:shared] + string(rest)
	return znode.Path(x.path)
}

// Ops returns the operations that append r to the log and make it the head.
func (r *Record) Ops() []store.Op { return appendOps(r.Head, r.Append(nil)) }

// Ops returns the operations that append j to the log as one record and make it the head.
func (j *Joined) Ops() []store.Op { return appendOps(j.Head, j.Append(nil)) }

func appendOps(h Head, encoded []byte) []store.Op {
	return []store.Op{
		{Key: HeadKey, Value: h.Append(nil)},
		{Key: store.Key(LogKey(h.Zxid)), Value: encoded},
	}
}

// Writer names the committer that has written a Record. Writer.Append produces the value of WriterKey in format 1. A
// Head encodes its Writer differently.
type Writer struct {
	// ID is unique to one commit.Committer, and is never reused.
	ID string
	// Address is the host:port at which it accepts forwarded writes, or empty if it accepts none.
	Address string
}

// addressSeparator is the byte between the ID, which never contains it, and the Address.
const addressSeparator = 0

// Append appends the encoding of w to dst.
func (w Writer) Append(dst []byte) []byte {
	dst = append(append(dst, version), w.ID...)
	if w.Address != "" {
		dst = append(append(dst, addressSeparator), w.Address...)
	}
	return dst
}
