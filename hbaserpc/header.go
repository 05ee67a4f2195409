package hbaserpc

import "github.com/hquorum/hquorum/internal/hbase/pb"

// Service is one of HBase's protobuf services, as ConnectionHeader names it.
type Service string

// The services.
const (
	ClientService Service = "ClientService"
	MasterService Service = "MasterService"
)

// keyValueCodec is the Java class that wrote a block of cells.
const keyValueCodec = "org.apache.hadoop.hbase.codec.KeyValueCodec"

// connectionHeader is RPC.proto's ConnectionHeader.
type connectionHeader struct {
	User, RealUser string
	Service        Service
	Codec          string // "": no blocks of cells
	Compressor     string
	Cipher         string
}

func (m *connectionHeader) Append(dst []byte) []byte {
	p := &pb.ConnectionHeader{
		ServiceName:                   unlessZero(new(string(m.Service))),
		CellBlockCodecClass:           unlessZero(&m.Codec),
		CellBlockCompressorClass:      unlessZero(&m.Compressor),
		RpcCryptoCipherTransformation: unlessZero(&m.Cipher),
	}
	if m.User != "" {
		p.UserInfo = &pb.UserInformation{EffectiveUser: &m.User, RealUser: unlessZero(&m.RealUser)}
	}
	return encode(dst, p)
}

func (m *connectionHeader) Decode(b []byte) error {
	return decode(b, func(p *pb.ConnectionHeader) error {
		m.User, m.RealUser = p.GetUserInfo().GetEffectiveUser(), p.GetUserInfo().GetRealUser()
		m.Service, m.Codec = Service(p.GetServiceName()), p.GetCellBlockCodecClass()
		m.Compressor, m.Cipher = p.GetCellBlockCompressorClass(), p.GetRpcCryptoCipherTransformation()
		return nil
	})
}

// requestHeader is RPC.proto's RequestHeader.
type requestHeader struct {
	CallID   uint32
	Method   string
	HasParam bool
	// Block is the length of the cells behind the message, -1 for no block.
	Block    int
	Priority uint32
	Timeout  uint32 // milliseconds, 0 for none
}

func (m *requestHeader) Append(dst []byte) []byte {
	return encode(dst, &pb.RequestHeader{
		CallId: &m.CallID, MethodName: unlessZero(&m.Method), RequestParam: &m.HasParam, CellBlockMeta: blockMeta(m.Block),
		Priority: unlessZero(&m.Priority), Timeout: unlessZero(&m.Timeout),
	})
}

func (m *requestHeader) Decode(b []byte) error {
	return decode(b, func(p *pb.RequestHeader) error {
		*m = requestHeader{p.GetCallId(), p.GetMethodName(), p.GetRequestParam(), blockLength(p.CellBlockMeta), p.GetPriority(), p.GetTimeout()}
		return nil
	})
}

// responseHeader is RPC.proto's ResponseHeader.
type responseHeader struct {
	CallID    uint32
	Exception *RemoteError
	Block     int // as in requestHeader
}

func (m *responseHeader) Append(dst []byte) []byte {
	return encode(dst, &pb.ResponseHeader{CallId: &m.CallID, Exception: optional(m.Exception, exceptionResponse), CellBlockMeta: blockMeta(m.Block)})
}

func (m *responseHeader) Decode(b []byte) error {
	return decode(b, func(p *pb.ResponseHeader) error {
		m.CallID, m.Block = p.GetCallId(), blockLength(p.CellBlockMeta)
		return readOptional(&m.Exception, p.Exception, readExceptionResponse)
	})
}

func exceptionResponse(e *RemoteError) *pb.ExceptionResponse {
	p := &pb.ExceptionResponse{
		ExceptionClassName: unlessZero(new(string(e.Class))), StackTrace: unlessZero(&e.Trace),
		DoNotRetry: &e.DoNotRetry, ServerOverloaded: unlessZero(&e.Overloaded),
	}
	if e.Host != "" {
		p.Hostname, p.Port = &e.Host, new(int32(e.Port))
	}
	return p
}

func readExceptionResponse(e *RemoteError, p *pb.ExceptionResponse) error {
	*e = RemoteError{
		Class: Class(p.GetExceptionClassName()), Trace: p.GetStackTrace(), Host: p.GetHostname(), Port: uint16(p.GetPort()),
		DoNotRetry: p.GetDoNotRetry(), Overloaded: p.GetServerOverloaded(),
	}
	return nil
}

func blockMeta(length int) *pb.CellBlockMeta {
	if length < 0 {
		return nil
	}
	return &pb.CellBlockMeta{Length: new(uint32(length))}
}

func blockLength(p *pb.CellBlockMeta) int {
	if p == nil {
		return -1
	}
	return int(p.GetLength())
}
