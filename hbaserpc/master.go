package hbaserpc

import (
	"cmp"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Empty is a message without fields: the parameters of MasterService's
// IsMasterRunning and ListNamespaceDescriptors.
type Empty struct{}

// Append implements Message.
func (*Empty) Append(dst []byte) []byte { return dst }

// Decode implements Message.
func (*Empty) Decode(b []byte) error { return decode(b, func(*pb.Empty) error { return nil }) }

// IsMasterRunningResponse is the answer of MasterService.IsMasterRunning.
type IsMasterRunningResponse struct{ Running bool }

// Append implements Message.
func (m *IsMasterRunningResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.IsMasterRunningResponse{IsMasterRunning: &m.Running})
}

// Decode implements Message.
func (m *IsMasterRunningResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.IsMasterRunningResponse) error {
		m.Running = p.GetIsMasterRunning()
		return nil
	})
}

// CreateTableRequest is the parameter of MasterService.CreateTable, which answers
// with a Procedure.
type CreateTableRequest struct {
	Schema            TableSchema
	SplitKeys         [][]byte
	NonceGroup, Nonce uint64
}

// Append implements Message.
func (m *CreateTableRequest) Append(dst []byte) []byte {
	return encode(dst, &pb.CreateTableRequest{
		TableSchema: m.Schema.message(), SplitKeys: m.SplitKeys, NonceGroup: unlessZero(&m.NonceGroup), Nonce: unlessZero(&m.Nonce),
	})
}

// Decode implements Message.
func (m *CreateTableRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.CreateTableRequest) error {
		m.SplitKeys, m.NonceGroup, m.Nonce = p.SplitKeys, p.GetNonceGroup(), p.GetNonce()
		return m.Schema.read(p.TableSchema)
	})
}

// TableRequest is the parameter of MasterService's DeleteTable, EnableTable and
// DisableTable, which answer with a Procedure, and of GetTableState.
type TableRequest struct {
	Table             payload.TableName
	NonceGroup, Nonce uint64 // not of GetTableState
}

// Append implements Message.
func (m *TableRequest) Append(dst []byte) []byte {
	return encode(dst, &pb.TableRequest{
		TableName: tableName(&m.Table), NonceGroup: unlessZero(&m.NonceGroup), Nonce: unlessZero(&m.Nonce),
	})
}

// Decode implements Message.
func (m *TableRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.TableRequest) error {
		m.NonceGroup, m.Nonce = p.GetNonceGroup(), p.GetNonce()
		return readTableName(&m.Table, p.TableName)
	})
}

// Procedure names a procedure of the master: the answer of CreateTable, DeleteTable,
// EnableTable and DisableTable, and the parameter of getProcedureResult.
type Procedure struct{ ID uint64 }

// Append implements Message.
func (m *Procedure) Append(dst []byte) []byte {
	return encode(dst, &pb.Procedure{ProcId: &m.ID})
}

// Decode implements Message.
func (m *Procedure) Decode(b []byte) error {
	return decode(b, func(p *pb.Procedure) error {
		m.ID = p.GetProcId()
		return nil
	})
}

// ProcedureState is Master.proto's GetProcedureResultResponse.State.
type ProcedureState uint8

// The states.
const (
	ProcedureNotFound ProcedureState = iota
	ProcedureRunning
	ProcedureFinished
)

// GetProcedureResultResponse is the answer of MasterService.getProcedureResult.
type GetProcedureResultResponse struct {
	State                 ProcedureState
	Submitted, LastUpdate int64 // milliseconds since the Unix epoch, 0 where not said
	Result                []byte
	Exception             *ForeignException // why it failed, nil if it did not
}

// Append implements Message.
func (m *GetProcedureResultResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.GetProcedureResultResponse{
		State: new(int32(m.State)), SubmittedTime: unlessZero(new(uint64(m.Submitted))), LastUpdate: unlessZero(new(uint64(m.LastUpdate))),
		Result: m.Result, Exception: optional(m.Exception, (*ForeignException).message),
	})
}

// Decode implements Message.
func (m *GetProcedureResultResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetProcedureResultResponse) error {
		m.Submitted, m.LastUpdate, m.Result = int64(p.GetSubmittedTime()), int64(p.GetLastUpdate()), p.Result
		return cmp.Or(readEnum(&m.State, p.GetState(), ProcedureFinished), readOptional(&m.Exception, p.Exception, (*ForeignException).read))
	})
}

// ForeignException is ErrorHandling.proto's ForeignExceptionMessage, without the
// frames of its stack.
type ForeignException struct {
	Source  string
	Class   Class
	Message string
	Info    []byte
}

func (m *ForeignException) message() *pb.ForeignExceptionMessage {
	return &pb.ForeignExceptionMessage{Source: unlessZero(&m.Source), GenericException: &pb.GenericExceptionMessage{
		ClassName: unlessZero(new(string(m.Class))), Message: unlessZero(&m.Message), ErrorInfo: m.Info,
	}}
}

func (m *ForeignException) read(p *pb.ForeignExceptionMessage) error {
	e := p.GetGenericException()
	*m = ForeignException{p.GetSource(), Class(e.GetClassName()), e.GetMessage(), e.GetErrorInfo()}
	return nil
}
