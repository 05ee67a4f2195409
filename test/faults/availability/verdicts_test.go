//go:build linux

package availability

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

func TestFences(t *testing.T) {
	suite.In(t, suite.Robust, suite.Sample)
	version := func(zxid, owner int64, data string) judge.Version {
		return judge.Version{Zxid: zxid, Owner: owner, Data: []byte(data)}
	}
	for name, c := range map[string]struct {
		master, ledger []judge.Version
		want           int
	}{
		"the master writes":           {[]judge.Version{version(1, 5, "m")}, []judge.Version{version(2, 0, "5 e1-1")}, 0},
		"another writes":              {[]judge.Version{version(1, 5, "m")}, []judge.Version{version(2, 0, "6 e2-1")}, 1},
		"one writes that was master":  {[]judge.Version{version(1, 5, "m"), version(2, 6, "n")}, []judge.Version{version(3, 0, "6 e2-1"), version(4, 0, "5 e1-1")}, 1},
		"somebody writes without any": {[]judge.Version{version(1, 5, "m"), version(2, 0, "")}, []judge.Version{version(4, 0, "5 e1-1")}, 1},
	} {
		if got := checkFencing(c.master, c.ledger); len(got) != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func asked(seq judge.Seq, at time.Duration, op wire.Op) judge.Entry {
	return judge.Entry{Seq: seq, At: at, Kind: judge.Sent, Xid: int32(seq), Op: op}
}

func answered(seq judge.Seq, zxid int64, err wire.Err, body []byte) judge.Entry {
	return judge.Entry{Seq: seq, Kind: judge.Got, Frame: wire.Frame{Xid: int32(seq), Zxid: zxid, Err: err, Body: body}}
}

func TestAges(t *testing.T) {
	suite.In(t, suite.Robust, suite.Sample)
	read := wire.Op{Code: wire.GetData, Path: "/x"}
	for name, c := range map[string]struct {
		asked   time.Duration
		zxid    int64
		trouble []judge.Span
		want    int
	}{
		"of now":                       {10 * time.Second, 2, nil, 0},
		"not old enough":               {3 * time.Second, 1, nil, 0},
		"too old":                      {10 * time.Second, 1, nil, 1},
		"too old, something is broken": {10 * time.Second, 1, []judge.Span{{From: 4 * time.Second, To: 5 * time.Second}}, 0},
	} {
		h := &judge.History{
			Trouble: c.trouble,
			Conns:   []*judge.Conn{{Log: []judge.Entry{asked(1, c.asked, read), answered(2, c.zxid, wire.OK, nil)}}},
		}
		records := []judge.RecordEnd{{Zxid: 1, At: time.Second}, {Zxid: 2, At: 2 * time.Second}}
		if got := checkReplyAges(h, records, &Result{}); len(got) != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// body is the answer to a getData.
func body(data string, version int32) []byte {
	b := append(binary.BigEndian.AppendUint32(nil, uint32(len(data))), data...)
	b = append(b, make([]byte, 32)...)
	b = binary.BigEndian.AppendUint32(b, uint32(version))
	return append(b, make([]byte, 32)...)
}

func TestSecondOpinion(t *testing.T) {
	suite.In(t, suite.Robust, suite.Sample)
	create := wire.Op{Code: wire.Create, Path: register(0), Data: []byte("a")}
	sync, read := wire.Op{Code: wire.Sync, Path: "/"}, wire.Op{Code: wire.GetData, Path: register(0)}
	set := wire.Op{Code: wire.SetData, Path: register(0), Data: []byte("b"), Version: 0}
	writer := []judge.Entry{asked(1, 0, create), answered(2, 1, wire.OK, []byte{0, 0, 0, 0}), asked(3, 0, set)}
	look := func(from judge.Seq, data string, version int32) []judge.Entry {
		return []judge.Entry{asked(from, 0, sync), asked(from+1, 0, read), answered(from+2, 1, wire.OK, []byte{0, 0, 0, 0}), answered(from+3, 1, wire.OK, body(data, version))}
	}
	for name, c := range map[string]struct {
		second, third []judge.Entry
		want          int
	}{
		"what was written":                      {look(10, "a", 0), look(20, "a", 0), 0},
		"what may have been":                    {look(10, "a", 0), look(20, "b", 1), 0},
		"what was never written":                {look(10, "c", 1), nil, 1},
		"what was, behind what came afterwards": {look(10, "b", 1), look(20, "a", 0), 1},
		"a refusal for a version that it has":   {[]judge.Entry{asked(10, 0, set), answered(11, 1, wire.NoNode, nil)}, nil, 1},
		"an absence behind what is there":       {[]judge.Entry{asked(10, 0, sync), asked(11, 0, read), answered(12, 1, wire.OK, nil), answered(13, 1, wire.NoNode, nil)}, nil, 1},
		"another one makes it, which cannot be": {[]judge.Entry{asked(10, 0, create), answered(11, 1, wire.OK, []byte{0, 0, 0, 0})}, nil, 1},
		"another one is told that it is there":  {[]judge.Entry{asked(10, 0, create), answered(11, 1, wire.NodeExists, nil)}, nil, 0},
	} {
		h := &judge.History{Conns: []*judge.Conn{{Client: "w1", Log: writer}, {Client: "w2", Log: c.second}, {Client: "w3", Log: c.third}}}
		if got := second(h, &Result{}); len(got) != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
