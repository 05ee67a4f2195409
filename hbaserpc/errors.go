package hbaserpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
)

// The errors, found by errors.Is.
var (
	// ErrMalformed: the bytes are not the message, frame or cell that belongs there.
	ErrMalformed = errors.New("hbaserpc: malformed")
	// ErrTooLarge: a frame is longer than Options.MaxFrame.
	ErrTooLarge = errors.New("hbaserpc: frame too large")
	// ErrUnreachable: no connection could be made; nothing was asked.
	ErrUnreachable = errors.New("hbaserpc: server unreachable")
	// ErrLost: the connection broke, or time ran out, when the call was under way.
	// Whether the server did it is not known.
	ErrLost = errors.New("hbaserpc: connection lost during the call")
	// ErrAuthentication: no connection could be made, because the client has no ticket
	// for the server, the server does not take it, or did not prove who it is; beside
	// ErrUnreachable, with kerberos' errors or a *RemoteError inside.
	ErrAuthentication = errors.New("hbaserpc: authentication failed")
	// ErrClosed: the Client or Server was closed.
	ErrClosed = errors.New("hbaserpc: closed")
	// ErrRemote: the server answered with an exception, a *RemoteError.
	ErrRemote = errors.New("hbaserpc: exception")
)

// Class is the name of a Java exception's class.
type Class string

// Classes that mean something to clients of HBase.
const (
	NotServingRegion  Class = "org.apache.hadoop.hbase.NotServingRegionException"
	RegionMoved       Class = "org.apache.hadoop.hbase.exceptions.RegionMovedException"
	RegionOpening     Class = "org.apache.hadoop.hbase.exceptions.RegionOpeningException"
	RegionTooBusy     Class = "org.apache.hadoop.hbase.RegionTooBusyException"
	WrongRegion       Class = "org.apache.hadoop.hbase.regionserver.WrongRegionException"
	ServerNotRunning  Class = "org.apache.hadoop.hbase.ipc.ServerNotRunningYetException"
	ServerStopped     Class = "org.apache.hadoop.hbase.regionserver.RegionServerStoppedException"
	ServerAborted     Class = "org.apache.hadoop.hbase.regionserver.RegionServerAbortedException"
	CallQueueTooBig   Class = "org.apache.hadoop.hbase.CallQueueTooBigException"
	CallDropped       Class = "org.apache.hadoop.hbase.CallDroppedException"
	UnknownScanner    Class = "org.apache.hadoop.hbase.UnknownScannerException"
	PleaseHold        Class = "org.apache.hadoop.hbase.PleaseHoldException"
	MasterNotRunning  Class = "org.apache.hadoop.hbase.MasterNotRunningException"
	NotActiveMaster   Class = "org.apache.hadoop.hbase.NotActiveMasterException"
	TableNotFound     Class = "org.apache.hadoop.hbase.TableNotFoundException"
	TableExists       Class = "org.apache.hadoop.hbase.TableExistsException"
	TableNotEnabled   Class = "org.apache.hadoop.hbase.TableNotEnabledException"
	TableNotDisabled  Class = "org.apache.hadoop.hbase.TableNotDisabledException"
	NamespaceNotFound Class = "org.apache.hadoop.hbase.NamespaceNotFoundException"
	NoSuchFamily      Class = "org.apache.hadoop.hbase.regionserver.NoSuchColumnFamilyException"
	DoNotRetry        Class = "org.apache.hadoop.hbase.DoNotRetryIOException"
	AccessDenied      Class = "org.apache.hadoop.hbase.security.AccessDeniedException"
	FatalConnection   Class = "org.apache.hadoop.hbase.ipc.FatalConnectionException"
	unknownService    Class = "org.apache.hadoop.hbase.ipc.UnknownServiceException"
	unsupportedCodec  Class = "org.apache.hadoop.hbase.ipc.UnsupportedCellCodecException"
	unsupportedPacker Class = "org.apache.hadoop.hbase.ipc.UnsupportedCompressionCodecException"
	IOException       Class = "java.io.IOException"
	UnsupportedMethod Class = "java.lang.UnsupportedOperationException"
)

// RemoteError is an exception with which a server answered, or that a handler of a
// Server answers with. It matches ErrRemote.
type RemoteError struct {
	Class Class
	// Trace is Java's stack trace: the class, a message, and lines of where. A
	// handler gives the message here; the Server puts the class before it.
	Trace string
	// Host and Port are where a region went (RegionMovedException), "" and 0 where
	// nothing is said.
	Host string
	Port uint16
	// DoNotRetry: to repeat the call is in vain.
	DoNotRetry bool
	// Overloaded: the server asks for longer pauses (2.5 and later).
	Overloaded bool
}

// Error gives the class without its package, and the message.
func (e *RemoteError) Error() string {
	class := string(e.Class[strings.LastIndexByte(string(e.Class), '.')+1:])
	if m := e.Message(); m != "" {
		return class + ": " + m
	}
	return class
}

// Message is the first line of the trace without the class.
func (e *RemoteError) Message() string {
	line, _, _ := strings.Cut(e.Trace, "\n")
	line = strings.TrimPrefix(line, string(e.Class))
	return strings.TrimSpace(strings.TrimPrefix(line, ":"))
}

// Is matches ErrRemote.
func (e *RemoteError) Is(target error) bool { return target == ErrRemote }

// HasClass says that err holds an exception of one of these classes.
func HasClass(err error, classes ...Class) bool {
	var remote *RemoteError
	return errors.As(err, &remote) && slices.Contains(classes, remote.Class)
}

// Passing says that err passes by itself, so that the same call may succeed a
// moment later: what HBase's clients repeat. Exceptions pass unless their server or
// their class says otherwise. ErrLost and ErrUnreachable are not among them: the
// caller knows whether it may ask twice, and whether another server would do.
//
// Source: RpcRetryingCallerImpl and the classes below DoNotRetryIOException.
func Passing(err error) bool {
	var remote *RemoteError
	return errors.As(err, &remote) && !remote.DoNotRetry && !remote.Class.final()
}

// final says that the class derives from DoNotRetryIOException: some servers leave
// do_not_retry out for these.
func (c Class) final() bool {
	switch c {
	case DoNotRetry, TableNotFound, TableExists, TableNotEnabled, TableNotDisabled, NamespaceNotFound, NoSuchFamily,
		AccessDenied, FatalConnection, unknownService, unsupportedCodec, unsupportedPacker, UnsupportedMethod,
		UnknownScanner:
		return true
	}
	return false
}

// Elsewhere says that err tells a region not to be where it was asked for, so that
// its location must be looked up anew.
func Elsewhere(err error) bool {
	return HasClass(err, NotServingRegion, RegionMoved, WrongRegion, ServerStopped, ServerAborted, ServerNotRunning)
}

// unreachable names the server. The context's own error stays findable.
func unreachable(addr string, err error) error {
	var op *net.OpError
	if errors.As(err, &op) && op.Op == "dial" && !errors.Is(err, context.Canceled) {
		err = op.Err // the address is said already
	}
	return fmt.Errorf("%w: %s: %w", ErrUnreachable, addr, err)
}
