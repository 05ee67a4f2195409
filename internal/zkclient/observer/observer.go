package observer

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file implements the learner's side of ZooKeeper's quorum protocol: the handshake, the synchronization with the
// leader, and the stream of committed transactions.

const (
	// readTimeout is how long the leader may be silent. It sends a ping twice per tick.
	readTimeout     = 15 * time.Second
	protocolVersion = 0x10000
	// signature marks the end of a tree that a leader sends.
	signature = "BenWasHere"
	// serverID is higher than the ids of voting servers, which an observer must not use. It is the same on
	// every connection, because leaders before 3.4.13 and 3.5.5 count each observer's id among their
	// supporters.
	serverID = 1 << 20
)

// ErrAhead means that the ensemble does not know the zxid that was passed to Join. Join again from 0.
var ErrAhead = errors.New("the ensemble does not know the last transaction of the copy")

// ErrHandshakeRefused means that the leader closed the connection during the handshake. It may require TLS or a login
// from the ensemble's members.
var ErrHandshakeRefused = errors.New("the leader ends the connection at once")

// ErrChanged is returned by Next after the ensemble's configuration has changed. Join again.
var ErrChanged = errors.New("the ensemble's configuration has changed")

// Observer is a connection to the leader.
type Observer struct {
	conn          net.Conn
	in            *jute.Reader
	epoch         znode.Zxid // the first zxid of the leader's epoch
	config        string     // see Config
	configChanged bool       // the configuration has changed since Join
	queries       leaderQueries
	proposed      []*datatree.Txn // proposed, but not committed yet
	committed     []*datatree.Txn // committed, but not yet returned by Next
}

// Join joins the ensemble whose leader is at the other end of conn. last is the caller's last transaction, or 0
// if it has no tree. If the leader can continue from last, the returned tree is nil and Next returns the
// changes since then. Join closes conn if it fails.
func Join(conn net.Conn, last znode.Zxid) (*Observer, *datatree.Tree, error) {
	o := &Observer{conn: conn, in: jute.NewReader(bufio.NewReaderSize(deadlineConn{conn}, 1<<20))}
	t, err := o.join(last)
	if err != nil {
		return nil, nil, errors.Join(err, conn.Close())
	}
	return o, t, nil
}

// Config returns the ensemble's configuration in the format of /zookeeper/config. ZooKeeper 3.4 does not send
// it. When it changes, Next returns ErrChanged.
func (o *Observer) Config() string { return o.config }

// Close leaves the ensemble.
func (o *Observer) Close() error { return o.conn.Close() }

func (o *Observer) join(last znode.Zxid) (*datatree.Tree, error) {
	p, err := o.handshake(last)
	if err != nil {
		return nil, err
	}
	var t *datatree.Tree
	switch {
	case p.kind == kindSnap:
		t, err = o.readTree(p.zxid)
	case p.kind == kindDiff && last == 0: // the ensemble has no transactions yet
		t = datatree.New()
	case p.kind == kindDiff:
	case p.kind == kindTrunc:
		return nil, ErrAhead
	default:
		return nil, unexpected(p)
	}
	for err == nil {
		if p, err = o.read(); err != nil {
			break
		}
		if err = o.handle(p); p.kind == kindUpToDate {
			break
		}
	}
	if err != nil || t == nil {
		return nil, err
	}
	// The tree may contain some of the changes that were committed while it was sent. All of those have arrived
	// by now: ZooKeeper 3.4 sends them after kindNewLeader.
	for _, txn := range o.committed {
		t.Apply(txn)
	}
	o.committed = nil
	return t, nil
}

// handshake exchanges epochs with the leader, and returns the packet that starts the synchronization.
func (o *Observer) handshake(last znode.Zxid) (packet, error) {
	const counter = 1<<32 - 1
	lastEpoch := last &^ counter // the epoch of last; claiming one that no leader announced would raise the ensemble's
	info := jute.AppendLong(jute.AppendInt(jute.AppendLong(nil, serverID), protocolVersion), 0)
	if err := o.write(packet{kindObserverInfo, lastEpoch, info}); err != nil {
		return packet{}, err
	}
	p, err := o.read()
	switch {
	case err != nil:
		return packet{}, fmt.Errorf("%w: %w", ErrHandshakeRefused, err)
	case p.kind != kindLeaderInfo:
		return packet{}, unexpected(p)
	case p.zxid < lastEpoch:
		return packet{}, fmt.Errorf("%w: its epoch is %d, and was %d", ErrAhead, p.zxid>>32, lastEpoch>>32)
	}
	o.epoch = p.zxid
	former := int32(-1)
	if lastEpoch < o.epoch {
		former = int32(lastEpoch >> 32)
	}
	if err := o.write(packet{kindAckEpoch, last, jute.AppendInt(nil, former)}); err != nil {
		return packet{}, err
	}
	return o.read()
}

func unexpected(p packet) error {
	return fmt.Errorf("this is not the leader of a supported ZooKeeper version: it sent a packet of type %d", p.kind)
}

// readTree reads the tree that the leader sends. The leader keeps changing it meanwhile.
func (o *Observer) readTree(zxid znode.Zxid) (*datatree.Tree, error) {
	t, err := datatree.Read(o.in)
	if err != nil {
		return nil, fmt.Errorf("the leader's tree: %w", err)
	}
	if end := o.in.String(); end != signature {
		return nil, fmt.Errorf("the leader's tree ends with %q: %w", end, errors.Join(datatree.ErrDamaged, o.in.Err()))
	}
	t.Zxid = zxid
	return t, nil
}

// Next returns the next transaction as soon as it is committed.
func (o *Observer) Next() (*datatree.Txn, error) {
	for len(o.committed) == 0 {
		if o.configChanged {
			return nil, ErrChanged
		}
		p, err := o.read()
		if err == nil {
			err = o.handle(p)
		}
		if err != nil {
			return nil, err
		}
	}
	txn := o.committed[0]
	o.committed[0], o.committed = nil, o.committed[1:]
	return txn, nil
}

// handle processes a packet from the leader.
func (o *Observer) handle(p packet) error {
	switch p.kind {
	case kindPing:
		return o.write(packet{kindPing, p.zxid, []byte{}}) // no sessions to report
	case kindRevalidate:
		o.queries.recordAnswer()
	case kindNewLeader:
		o.config = string(p.data)
		return o.write(packet{kindAck, p.zxid, nil})
	case kindUpToDate:
		return o.write(packet{kindAck, o.epoch, nil})
	case kindCommit, kindCommitAndActivate:
		if len(o.proposed) == 0 || o.proposed[0].Zxid != p.zxid {
			return fmt.Errorf("%w: 0x%x was committed without being proposed", datatree.ErrDamaged, int64(p.zxid))
		}
		o.committed, o.proposed = append(o.committed, o.proposed[0]), o.proposed[1:]
		o.configChanged = o.configChanged || p.kind == kindCommitAndActivate
		return nil
	case kindInformAndActivate:
		o.configChanged = true
		suggested := min(8, len(p.data)) // skip the id of the suggested leader
		return o.decodeInto(&o.committed, p.data[suggested:])
	case kindInform:
		return o.decodeInto(&o.committed, p.data)
	case kindProposal:
		return o.decodeInto(&o.proposed, p.data)
	}
	return nil
}

func (o *Observer) decodeInto(to *[]*datatree.Txn, data []byte) error {
	txn, err := datatree.Decode(data)
	if err == nil {
		*to = append(*to, txn)
		o.queries.recordCommit(txn)
	}
	return err
}

// deadlineConn is a connection whose reads fail after readTimeout of silence.
type deadlineConn struct{ net.Conn }

func (p deadlineConn) Read(b []byte) (int, error) {
	_ = p.SetReadDeadline(time.Now().Add(readTimeout)) // if the connection is closed, the read fails
	return p.Conn.Read(b)
}

// kind is the type of a packet. The names are those in ZooKeeper's class Leader.
type kind int32

const (
	kindRequest           kind = 1
	kindProposal          kind = 2
	kindAck               kind = 3
	kindCommit            kind = 4
	kindPing              kind = 5
	kindRevalidate        kind = 6
	kindInform            kind = 8
	kindCommitAndActivate kind = 9
	kindNewLeader         kind = 10
	kindUpToDate          kind = 12
	kindDiff              kind = 13
	kindTrunc             kind = 14
	kindSnap              kind = 15
	kindObserverInfo      kind = 16
	kindLeaderInfo        kind = 17
	kindAckEpoch          kind = 18
	kindInformAndActivate kind = 19
)

// packet is a message between the servers of an ensemble (QuorumPacket).
type packet struct {
	kind kind
	zxid znode.Zxid
	data []byte
}

func (o *Observer) read() (packet, error) {
	p := packet{kind: kind(o.in.Int()), zxid: znode.Zxid(o.in.Long()), data: o.in.Buffer()}
	for n := o.in.Int(); n > 0 && o.in.Err() == nil; n-- { // skip the sender's identities
		_, _ = o.in.String(), o.in.String()
	}
	if err := o.in.Err(); err != nil {
		return packet{}, fmt.Errorf("the leader's connection: %w", err)
	}
	return p, nil
}

func (o *Observer) write(p packet) error {
	b := jute.AppendBuffer(jute.AppendLong(jute.AppendInt(nil, int32(p.kind)), int64(p.zxid)), p.data)
	_, err := o.conn.Write(jute.AppendVectorLen(b, -1))
	return err
}
