package observer

import (
	"bytes"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// leader fakes a leader. After the observer's handshake it sends answers, which are packets or plain bytes.
func leader(t *testing.T, answers ...any) net.Conn {
	t.Helper()
	mine, theirs := net.Pipe()
	go func() {
		defer mine.Close()
		o := &Observer{conn: mine, in: jute.NewReader(mine)}
		for _, kind := range []kind{kindObserverInfo, kindAckEpoch} {
			if p, err := o.read(); err != nil || p.kind != kind {
				return
			}
			if kind == kindObserverInfo && o.write(packet{kindLeaderInfo, 7 << 32, nil}) != nil {
				return
			}
		}
		go func() { _, _ = io.Copy(io.Discard, mine) }() // discard the observer's replies
		for _, a := range answers {
			var err error
			switch a := a.(type) {
			case packet:
				err = o.write(a)
			case []byte:
				_, err = mine.Write(a)
			}
			if err != nil {
				return
			}
		}
	}()
	return theirs
}

func txn(zxid int64) []byte {
	b := jute.AppendLong(jute.AppendLong(jute.AppendInt(jute.AppendLong(nil, 1), 1), zxid), 5)
	return jute.AppendInt(jute.AppendInt(b, int32(proto.OpError)), -101)
}

// A transaction that was proposed during the join is delivered when it is committed.
func TestDiffDeliversProposalsOnceCommitted(t *testing.T) {
	o, tree, err := Join(leader(t,
		packet{kindDiff, 7<<32 | 9, nil},
		packet{kindProposal, 7<<32 | 8, txn(7<<32 | 8)}, packet{kindProposal, 7<<32 | 9, txn(7<<32 | 9)},
		packet{kindCommit, 7<<32 | 8, nil},
		packet{kindNewLeader, 7 << 32, nil}, packet{kindUpToDate, -1, nil}, packet{kindPing, 7<<32 | 9, nil},
		packet{kindCommit, 7<<32 | 9, nil},
		packet{kindInformAndActivate, 7<<32 | 10, append(make([]byte, 8), txn(7<<32|10)...)},
	), 7<<32|7)
	if err != nil || tree != nil {
		t.Fatal(tree, err)
	}
	for _, want := range []int64{8, 9, 10} {
		if txn, err := o.Next(); err != nil || int64(txn.Zxid) != 7<<32|want {
			t.Fatalf("%+v, %v, want %d", txn, err, want)
		}
	}
	if txn, err := o.Next(); !errors.Is(err, ErrChanged) {
		t.Errorf("after a change of the configuration: %+v, %v", txn, err)
	}
}

func TestCommitWithoutProposalIsDamage(t *testing.T) {
	o, _, err := Join(leader(t, packet{kindDiff, 7 << 32, nil}, packet{kindUpToDate, -1, nil},
		packet{kindCommit, 7<<32 | 1, nil}), 7<<32)
	if err != nil {
		t.Fatal(err)
	}
	if txn, err := o.Next(); !errors.Is(err, datatree.ErrDamaged) {
		t.Errorf("a commit of what was never proposed: %+v, %v", txn, err)
	}
}

// Answers holds the times of the questions, and ignores transactions that Ask did not request.
func TestAskRecordsOnlyAnswersToItsOwnQueries(t *testing.T) {
	header := jute.AppendLong(jute.AppendLong(jute.AppendInt(jute.AppendLong(nil, noSession), 1), 7<<32|2), 5)
	made := jute.AppendInt(jute.AppendInt(header, int32(proto.OpError)), -112)
	o, _, err := Join(leader(t,
		packet{kindDiff, 7 << 32, nil}, packet{kindNewLeader, 7 << 32, []byte("server.1=a:1:2")},
		packet{kindUpToDate, -1, nil},
		packet{kindInform, 7<<32 | 1, txn(7<<32 | 1)}, packet{kindInform, 7<<32 | 2, made},
		packet{kindRevalidate, 0, make([]byte, 9)}, packet{kindInform, 7<<32 | 3, txn(7<<32 | 3)},
	), 7<<32)
	if err != nil || o.Config() != "server.1=a:1:2" {
		t.Fatal(o.Config(), err)
	}
	before := time.Now()
	if err := o.Ask(); err != nil {
		t.Fatal(err)
	}
	asked := time.Now()
	for _, want := range []Answers{{}, {Led: asked}, {Led: asked, Answered: asked}} {
		if _, err := o.Next(); err != nil {
			t.Fatal(err)
		}
		got := o.Answers()
		for _, times := range [][2]time.Time{{got.Led, want.Led}, {got.Answered, want.Answered}} {
			if times[0].IsZero() != times[1].IsZero() ||
				!times[0].IsZero() && (times[0].Before(before) || times[0].After(asked)) {
				t.Errorf("%+v, want %+v", got, want)
			}
		}
	}
}

// ZooKeeper 3.4 sends the transactions that were committed during the transfer of its tree after kindNewLeader.
// The tree may contain them already, so Join applies them and Next does not return them.
func TestTreeThatChanges(t *testing.T) {
	var tree bytes.Buffer
	if err := datatree.New().Write(&tree); err != nil {
		t.Fatal(err)
	}
	o, got, err := Join(leader(t,
		packet{kindSnap, 7<<32 | 9, nil}, jute.AppendString(tree.Bytes(), signature),
		packet{kindNewLeader, 7 << 32, nil}, packet{kindInform, 7<<32 | 10, txn(7<<32 | 10)},
		packet{kindUpToDate, -1, nil}, packet{kindInform, 7<<32 | 11, txn(7<<32 | 11)},
	), 0)
	if err != nil || got.Zxid != 7<<32|10 {
		t.Fatalf("%+v, %v", got, err)
	}
	if txn, err := o.Next(); err != nil || txn.Zxid != 7<<32|11 {
		t.Errorf("%+v, %v", txn, err)
	}
}

func TestJoinFails(t *testing.T) {
	for name, c := range map[string]struct {
		answer packet
		last   znode.Zxid
		want   error
	}{
		"more than the ensemble has": {packet{kindTrunc, 7 << 32, nil}, 7<<32 | 5, ErrAhead},
		"a later epoch":              {packet{kindDiff, 0, nil}, 8 << 32, ErrAhead},
		"a tree that is cut":         {packet{kindSnap, 7 << 32, nil}, 0, io.EOF},
	} {
		if o, _, err := Join(leader(t, c.answer), c.last); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, %v", name, o, err)
		}
	}
}
