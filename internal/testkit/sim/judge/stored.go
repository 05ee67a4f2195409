package judge

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// This file decodes the records and pages that the servers store, without using their code, and summarizes them for
// tests and reports.

var errStored = errors.New("a stored record cannot be read")

// logFormat is the first byte of a stored record or page, and valueFormat is the first byte of each value inside.
const (
	logFormat   = 2
	valueFormat = 1
)

// stored is the decoded record and pages of one revision.
type stored struct {
	log   *logRecord // nil: no record
	pages []*page
}

// logRecord is a record of the log.
type logRecord struct {
	zxid, before int64 // the last zxid of this record, and of the previous one
	txns         []txn
}

// txn is a transaction of the log.
type txn struct {
	zxid, time, session int64
	refused             bool
	steps               []step
}

// kind is the type of a step.
type kind byte

const (
	created kind = 1 + iota
	deleted
	dataSet
	aclSet
	sessionSet
	sessionEnded
	arrivalSet
	departureSet
	departureForgotten
)

// step is one change of a transaction.
type step struct {
	kind  kind
	path  string
	data  []byte
	acl   []wire.ACL
	owner int64 // a znode's ephemeral owner, or the session that the step is about
	// These are set for sessionSet.
	epoch, timeout int64
	cause          byte // set for departureSet
}

// page is a part of the tree as it was at some zxid.
type page struct {
	at       int64 // the last zxid that it reflects
	from, to string
	nodes    map[string]*node
	sessions map[int64]int64 // their epochs
}

func decodeChange(c Change) (*stored, error) {
	s := &stored{}
	for _, e := range c.Events {
		r := reader{rest: e.Value}
		switch {
		case e.Delete:
		case strings.HasPrefix(e.Key, "l/"):
			s.log = r.log()
		case strings.HasPrefix(e.Key, "p/"):
			s.pages = append(s.pages, r.page())
		default:
			r.rest = nil
		}
		if r.failed || len(r.rest) > 0 {
			return nil, errStored
		}
	}
	return s, nil
}

// reader decodes stored values. The format omits repeated paths, times, sessions and servers, so
// the reader remembers them.
type reader struct {
	rest   []byte
	failed bool

	path          string
	time, session int64
	servers       int // how many have been named so far
}

func (r *reader) bytes(n int) []byte {
	if n < 0 || n > len(r.rest) {
		r.failed, r.rest = true, nil
		return nil
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) byte() byte {
	if b := r.bytes(1); b != nil {
		return b[0]
	}
	return 0
}

func (r *reader) expect(b byte) {
	if r.byte() != b {
		r.failed = true
	}
}

func (r *reader) varint() int64 {
	v, n := binary.Varint(r.rest)
	r.bytes(max(n, -1))
	return v
}

func (r *reader) uvarint() int64 {
	v, n := binary.Uvarint(r.rest)
	r.bytes(max(n, -1))
	return int64(v)
}

func (r *reader) count() int {
	n := r.uvarint()
	if n < 0 || n > int64(len(r.rest)) {
		r.failed = true
		return 0
	}
	return int(n)
}

func (r *reader) string() string { return string(r.bytes(r.count())) }

// within reads a length-prefixed value.
func (r *reader) within(read func(*reader)) {
	inner := reader{rest: r.bytes(r.count())}
	inner.expect(valueFormat)
	read(&inner)
	r.failed = r.failed || inner.failed
}

func (r *reader) prefixedPath() string {
	n := r.uvarint()
	if n < 0 || n > int64(len(r.path)) {
		r.failed = true
		return ""
	}
	r.path = r.path[:n] + r.string()
	return r.path
}

func (r *reader) acl() []wire.ACL {
	var acl []wire.ACL
	for range r.count() {
		acl = append(acl, wire.ACL{Perms: int32(r.varint()), Scheme: r.string(), ID: r.string()})
	}
	return acl
}

func (r *reader) aclOrOpen() []wire.ACL {
	if r.byte() == 0 {
		return open
	}
	return r.acl()
}

func (r *reader) data() []byte {
	n := r.uvarint()
	if n == 0 {
		return nil
	}
	return append([]byte{}, r.bytes(int(n-1))...)
}

func (r *reader) node() node {
	const hasData, openACL = 1, 2
	flags := r.byte()
	n := node{
		czxid: r.varint(), mzxid: r.varint(), ctime: r.varint(), mtime: r.varint(),
		version: int32(r.varint()), aversion: int32(r.varint()), owner: r.varint(),
	}
	n.acl = open
	if flags&openACL == 0 {
		n.acl = r.acl()
	}
	if flags&hasData != 0 {
		n.data = append([]byte{}, r.bytes(len(r.rest))...)
	}
	return n
}

func (r *reader) log() *logRecord {
	r.expect(logFormat)
	l := &logRecord{zxid: r.uvarint()}
	r.uvarint() // the writer's term
	r.uvarint() // the writer's number for the record
	r.string()  // the writer's id
	r.string()  // the writer's address
	l.before = r.uvarint()
	n := r.count()
	for i := range n {
		t := r.txn()
		t.zxid = l.zxid - int64(n-1-i)
		l.txns = append(l.txns, t)
	}
	return l
}

func (r *reader) txn() txn {
	const hasSession, hasAsker, refused = 1, 2, 4
	flags := r.byte()
	r.time += r.varint()
	if flags&hasSession != 0 {
		r.session = r.varint()
	}
	if flags&hasAsker != 0 {
		if int(r.uvarint()) == r.servers {
			r.string()
			r.servers++
		}
		r.uvarint()
	}
	t := txn{time: r.time, session: r.session, refused: flags&refused != 0}
	if t.refused {
		r.byte()
		r.string()
		return t
	}
	for range r.count() {
		t.steps = append(t.steps, r.step())
	}
	return t
}

func (r *reader) step() step {
	s := step{kind: kind(r.byte())}
	switch s.kind {
	case created:
		s.path, s.owner, s.acl = r.prefixedPath(), r.varint(), r.aclOrOpen()
		s.data = r.data()
	case deleted:
		s.path = r.prefixedPath()
	case dataSet:
		s.path, s.data = r.prefixedPath(), r.data()
	case aclSet:
		s.path, s.acl = r.prefixedPath(), r.aclOrOpen()
	case sessionSet:
		s.owner = r.varint()
		s.timeout, s.epoch = r.sessionRecord()
	case sessionEnded:
		s.owner = r.varint()
	case arrivalSet, departureSet, departureForgotten:
		s.owner = r.varint()
		r.varint() // since when
		s.path = r.prefixedPath()
		if s.kind != departureForgotten {
			r.within(func(in *reader) { s.cause = in.byte() & 0xf })
		}
	default:
		r.failed = true
	}
	return s
}

func (r *reader) sessionRecord() (timeout, epoch int64) {
	const named = 2
	has := r.byte()
	r.within(func(in *reader) { timeout, epoch = in.varint(), in.varint() })
	if has&named != 0 { // the client's identity
		r.string()
		r.string()
	}
	return timeout, epoch
}

func (r *reader) page() *page {
	r.expect(logFormat)
	p := &page{
		at: r.uvarint(), from: r.string(), to: r.string(), nodes: map[string]*node{}, sessions: map[int64]int64{},
	}
	for len(r.rest) > 0 {
		switch r.byte() {
		case 1:
			path, creates, pzxid := r.prefixedPath(), r.varint(), r.varint()
			r.within(func(in *reader) {
				n := in.node()
				n.creates, n.pzxid = int32(creates), pzxid
				p.nodes[path] = &n
			})
		case 2:
			id := r.varint()
			_, p.sessions[id] = r.sessionRecord()
		case 3, 4: // arrivals and departures
			r.varint()
			r.varint()
			r.prefixedPath()
			r.string()
		default:
			r.failed = true
			return p
		}
	}
	return p
}

// Describe returns a one-line summary of what a revision changed.
func Describe(c Change) string {
	var b strings.Builder
	fmt.Fprintf(&b, "revision %d:", c.Revision)
	s, err := decodeChange(c)
	for _, e := range c.Events {
		if !strings.HasPrefix(e.Key, "l/") && e.Key != "m/head" {
			fmt.Fprintf(&b, " %s", e.Key)
		}
		if e.Delete {
			b.WriteString(" deleted")
		}
	}
	if err != nil || s.log == nil {
		return b.String()
	}
	for _, t := range s.log.txns {
		fmt.Fprintf(&b, " [%#x", t.zxid)
		if t.session != 0 {
			fmt.Fprintf(&b, " by %#x", t.session)
		}
		if t.refused {
			b.WriteString(" refused")
		}
		for _, x := range t.steps {
			fmt.Fprintf(&b, "; %v", x)
		}
		b.WriteByte(']')
	}
	return b.String()
}

// Version is the state of a znode after a transaction.
type Version struct {
	Seq   Seq
	At    time.Duration
	Zxid  int64
	Owner int64 // the session of an ephemeral znode; 0 for other znodes and after a delete
	Data  []byte
}

// Versions returns all versions of the znode at path in the log. It skips unreadable records.
func Versions(h *History, path string) []Version {
	var out []Version
	owner := int64(0)
	for _, c := range h.Changes {
		s, err := decodeChange(c)
		if err != nil || s.log == nil {
			continue
		}
		for _, t := range s.log.txns {
			for _, x := range t.steps {
				if x.path != path {
					continue
				}
				switch x.kind {
				case created, deleted:
					owner = x.owner
				case dataSet:
				default:
					continue
				}
				out = append(out, Version{Seq: c.Seq, At: c.At, Zxid: t.zxid, Owner: owner, Data: x.data})
			}
		}
	}
	return out
}

// RecordEnd is the last zxid of a record, with the revision and the time at which it was stored.
type RecordEnd struct {
	Revision, Zxid int64
	At             time.Duration
}

// Records returns the end of each record in the log. It skips unreadable records.
func Records(h *History) []RecordEnd {
	var out []RecordEnd
	for _, c := range h.Changes {
		if s, err := decodeChange(c); err == nil && s.log != nil {
			out = append(out, RecordEnd{c.Revision, s.log.zxid, c.At})
		}
	}
	return out
}
