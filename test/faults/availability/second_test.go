//go:build linux

package availability

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// value is the state of one register; the znode is absent if version is -1.
type value struct {
	version int32
	data    string
}

// told is what a client was told of an operation on a register.
type told struct {
	known   bool
	err     wire.Err
	version int32
	data    string
}

// model is one register as clients see it: a znode with data and a version.
var model = porcupine.Model{
	Init: func() any { return value{version: -1} },
	Step: func(state, input, output any) (bool, any) {
		s, op, out := state.(value), input.(wire.Op), output.(told)
		next, err := s, wire.OK
		exists, fits := s.version >= 0, op.Version < 0 || op.Version == s.version
		switch {
		case op.Code == wire.Create && exists:
			err = wire.NodeExists
		case op.Code == wire.Create:
			next = value{0, string(op.Data)}
		case !exists:
			err = wire.NoNode
		case op.Code == wire.GetData:
			return !out.known || out.err == wire.OK && out.version == s.version && out.data == s.data, s
		case !fits:
			err = wire.BadVersion
		case op.Code == wire.Delete:
			next = value{version: -1}
		case op.Code == wire.SetData:
			next = value{s.version + 1, string(op.Data)}
		}
		if !out.known {
			return true, next
		}
		if out.err != err {
			return false, s
		}
		return op.Code != wire.SetData || err != wire.OK || out.version == next.version, next
	},
	DescribeOperation: func(input, output any) string {
		op := input.(wire.Op)
		return fmt.Sprintf("%v %q v%d → %+v", op.Code, op.Data, op.Version, output)
	},
}

// second is a second opinion, of porcupine: are the registers linearizable, given only what clients have sent and were
// told?
func second(h *judge.History, out *Result) (violations []judge.Violation) {
	ops := map[string][]porcupine.Operation{}
	for id, c := range h.Conns {
		if !strings.HasPrefix(c.Client, "w") {
			continue
		}
		for _, op := range operations(id, c.Log) {
			out.Second++
			path := op.Input.(wire.Op).Path
			ops[path] = append(ops[path], op)
		}
	}
	for path, list := range ops {
		switch porcupine.CheckOperationsTimeout(model, list, 5*time.Second) {
		case porcupine.Ok:
		case porcupine.Unknown:
			out.Invalid = "porcupine has no opinion on " + path
		case porcupine.Illegal:
			violations = append(violations, judge.Violation{Property: "P3", Path: path, Text: fmt.Sprintf("%d operations on %s are not linearizable", len(list), path)})
		}
	}
	return violations
}

// operations are a client's on registers. A read counts from its sync on.
func operations(client int, log []judge.Entry) (ops []porcupine.Operation) {
	var waiting []porcupine.Operation // for their replies
	synced := int64(0)
	for _, e := range log {
		switch {
		case e.Kind == judge.Sent:
			from := int64(e.Seq)
			switch e.Op.Code {
			case wire.Sync:
				synced = from
			case wire.GetData:
				from = synced
			}
			waiting = append(waiting, porcupine.Operation{ClientId: client, Input: e.Op, Call: from, Output: told{}, Return: math.MaxInt64})
		case e.Kind == judge.Got && e.Frame.Xid != wire.XidEvent && len(waiting) > 0:
			op := waiting[0]
			waiting = waiting[1:]
			if e.Frame.Err == wire.SessionExpired || !onRegister(op.Input.(wire.Op)) {
				continue
			}
			op.Output, op.Return = toldBy(op.Input.(wire.Op), e.Frame), int64(e.Seq)
			ops = append(ops, op)
		}
	}
	for _, op := range waiting {
		if asked := op.Input.(wire.Op); onRegister(asked) && asked.Code != wire.GetData {
			ops = append(ops, op)
		}
	}
	return ops
}

func onRegister(op wire.Op) bool {
	return strings.HasPrefix(op.Path, "/r") && slices.Contains([]wire.OpCode{wire.Create, wire.SetData, wire.Delete, wire.GetData}, op.Code)
}

func toldBy(op wire.Op, f wire.Frame) told {
	t := told{known: true, err: f.Err}
	if r, err := wire.DecodeReply(op.Code, f.Body); err == nil && t.err == wire.OK {
		t.data = string(r.Data)
		if r.Stat != nil {
			t.version = r.Stat.Version
		}
	}
	return t
}
