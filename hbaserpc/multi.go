package hbaserpc

import (
	"cmp"

	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Action is Client.proto's Action: a Mutation or a Get.
type Action struct {
	Index    uint32 // by which the answer names it
	Mutation *Mutation
	Get      *Get
}

func (m *Action) message() *pb.Action {
	return &pb.Action{Index: &m.Index, Mutation: optional(m.Mutation, (*Mutation).message), Get: optional(m.Get, (*Get).message)}
}

func (m *Action) read(p *pb.Action) error {
	m.Index = p.GetIndex()
	return cmp.Or(readOptional(&m.Mutation, p.Mutation, (*Mutation).read), readOptional(&m.Get, p.Get, (*Get).read))
}

// RegionAction is Client.proto's RegionAction: what is to be done in one region.
type RegionAction struct {
	Region    RegionSpecifier
	Atomic    *bool // all or nothing, as for mutations of one row
	Actions   []Action
	Condition *Condition // 2.4 and later
}

func (m *RegionAction) message() *pb.RegionAction {
	return &pb.RegionAction{
		Region: m.Region.message(), Atomic: m.Atomic, Action: all(m.Actions, (*Action).message),
		Condition: optional(m.Condition, (*Condition).message),
	}
}

func (m *RegionAction) read(p *pb.RegionAction) error {
	m.Atomic = p.Atomic
	return cmp.Or(
		m.Region.read(p.Region), readAll(&m.Actions, p.Action, (*Action).read), readOptional(&m.Condition, p.Condition, (*Condition).read),
	)
}

// MultiRequest is the parameter of ClientService.Multi.
type MultiRequest struct {
	Regions    []RegionAction
	NonceGroup uint64
	Condition  *Condition // before 2.4, for the one region there is
}

// Append implements Message.
func (m *MultiRequest) Append(dst []byte) []byte {
	return encode(dst, &pb.MultiRequest{
		RegionAction: all(m.Regions, (*RegionAction).message), NonceGroup: unlessZero(&m.NonceGroup),
		Condition: optional(m.Condition, (*Condition).message),
	})
}

// Decode implements Message.
func (m *MultiRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.MultiRequest) error {
		m.NonceGroup = p.GetNonceGroup()
		return cmp.Or(readAll(&m.Regions, p.RegionAction, (*RegionAction).read), readOptional(&m.Condition, p.Condition, (*Condition).read))
	})
}

// ResultOrException is Client.proto's ResultOrException, the outcome of one Action.
type ResultOrException struct {
	Index     uint32
	Result    *Result
	Exception *NamedBytes // the class, and the trace as bytes
}

func (m *ResultOrException) message() *pb.ResultOrException {
	return &pb.ResultOrException{
		Index: &m.Index, Result: optional(m.Result, (*Result).message), Exception: optional(m.Exception, (*NamedBytes).message),
	}
}

func (m *ResultOrException) read(p *pb.ResultOrException) error {
	m.Index = p.GetIndex()
	return cmp.Or(readOptional(&m.Result, p.Result, (*Result).read), readOptional(&m.Exception, p.Exception, (*NamedBytes).read))
}

// RegionActionResult is Client.proto's RegionActionResult.
type RegionActionResult struct {
	Results   []ResultOrException
	Exception *NamedBytes // of the region as a whole
	Processed *bool       // whether the region's Condition held (2.4 and later)
}

func (m *RegionActionResult) message() *pb.RegionActionResult {
	return &pb.RegionActionResult{
		ResultOrException: all(m.Results, (*ResultOrException).message),
		Exception:         optional(m.Exception, (*NamedBytes).message), Processed: m.Processed,
	}
}

func (m *RegionActionResult) read(p *pb.RegionActionResult) error {
	m.Processed = p.Processed
	return cmp.Or(
		readAll(&m.Results, p.ResultOrException, (*ResultOrException).read), readOptional(&m.Exception, p.Exception, (*NamedBytes).read),
	)
}

// MultiResponse is the answer of ClientService.Multi, regions in the order asked.
type MultiResponse struct {
	Regions   []RegionActionResult
	Processed *bool // before 2.4
}

// Append implements Message.
func (m *MultiResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.MultiResponse{RegionActionResult: all(m.Regions, (*RegionActionResult).message), Processed: m.Processed})
}

// Decode implements Message.
func (m *MultiResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.MultiResponse) error {
		m.Processed = p.Processed
		return readAll(&m.Regions, p.RegionActionResult, (*RegionActionResult).read)
	})
}
