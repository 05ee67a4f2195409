package znodes

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// ProcedureBytes is the opaque data after "PBUF" that a procedure's coordinator passes to its members in
// flush-table-proc/acquired/* and rolllog-proc/acquired/*, and that a member returns in */reached/PROC/*. Its format
// depends on the procedure. For a flush, it has the column families (ZKProcedureCoordinator, ZKProcedureMemberRpcs).
type ProcedureBytes struct {
	Data payload.Bytes `json:"data"`
}

// DecodeProcedureBytes decodes the body of such a znode.
func DecodeProcedureBytes(body []byte) (ProcedureBytes, payload.Form, error) {
	data, ok := codec.CutMagic(body)
	switch {
	case len(body) == 0:
		return ProcedureBytes{}, formOf(body), nil
	case !ok:
		return ProcedureBytes{}, payload.FormUnknown, payload.ErrNoMagic
	}
	return ProcedureBytes{Data: append([]byte{}, data...)}, payload.FormPBUF, nil
}

// Summary implements Message.
func (p ProcedureBytes) Summary() string {
	switch {
	case len(p.Data) == 0:
		return "nothing more to say"
	case codec.IsText(p.Data):
		return `"` + codec.Clean(string(p.Data)) + `"`
	}
	return countOf(len(p.Data), "byte", "bytes")
}

// ForeignException is ErrorHandling.proto's ForeignExceptionMessage with its
// GenericExceptionMessage: the data of */abort/*, why a procedure was aborted.
type ForeignException struct {
	// Source is the server that failed.
	Source  string         `json:"source,omitempty"`
	Class   string         `json:"class,omitempty"`
	Message string         `json:"message,omitempty"`
	Info    payload.Bytes  `json:"info,omitempty"`
	Trace   []StackElement `json:"trace,omitempty"`
	Unknown payload.Bytes  `json:"unknown,omitempty"`
}

// StackElement is StackTraceElementMessage.
type StackElement struct {
	Class  string `json:"class,omitempty"`
	Method string `json:"method,omitempty"`
	File   string `json:"file,omitempty"`
	Line   int32  `json:"line,omitempty"`
}

func (s StackElement) String() string {
	return fmt.Sprintf("%s.%s(%s:%d)", s.Class, s.Method, s.File, s.Line)
}

// DecodeForeignException decodes the body of such a znode. An empty body is an abort without a reason.
func DecodeForeignException(body []byte) (ForeignException, payload.Form, error) {
	return decodeFilled(body, func(p *pb.ForeignExceptionMessage) ForeignException {
		e := p.GetGenericException()
		return ForeignException{p.GetSource(), e.GetClassName(), e.GetMessage(), e.GetErrorInfo(),
			codec.Each(e.GetTrace(), stackElement), codec.Unknown(p)}
	})
}

func stackElement(p *pb.StackTraceElementMessage) StackElement {
	return StackElement{p.GetDeclaringClass(), p.GetMethodName(), p.GetFileName(), p.GetLineNumber()}
}

// Summary implements Message.
func (e ForeignException) Summary() string {
	if e.Source == "" && e.Class == "" && e.Message == "" {
		return "no reason given"
	}
	return fmt.Sprintf("by %s: %s: %s", codec.Clean(e.Source), codec.Clean(e.Class), codec.Clean(e.Message))
}
