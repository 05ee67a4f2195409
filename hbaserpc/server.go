package hbaserpc

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

// ServerOptions are what a Server may be told.
type ServerOptions struct {
	// MaxFrame bounds calls in bytes: 64 MiB if it is 0 (HBase:
	// hbase.ipc.max.request.size).
	MaxFrame int
	// MaxConnections bounds the connections: 1,000 if it is 0. Further ones are
	// closed at once.
	MaxConnections int
	// MaxCalls bounds the calls of one connection that are under way: 64 if it is
	// 0. Further ones wait in the socket.
	MaxCalls int
	// WriteTimeout bounds the sending of one answer, and the greeting of a
	// connection: 30 s if it is 0. A slower client is cut.
	WriteTimeout time.Duration
	Log          zerolog.Logger
}

// Call is what a handler knows of a call besides its message.
type Call struct {
	Service Service
	Method  string
	User    string // who the client says it is
	Remote  net.Addr
	Cells   Block // behind the message
	// TakesBlocks: the client can read cells behind the answer. Else they must be
	// inside of it.
	TakesBlocks bool
}

// Server answers calls. Make it with NewServer, register methods with Handle, then
// Serve.
type Server struct {
	o        ServerOptions
	ctx      context.Context // ends with Close
	stop     context.CancelFunc
	group    sync.WaitGroup
	services map[Service]map[string]handler
	registry Registry // nil where HandleRegistry was not called

	mu        sync.Mutex
	listeners map[net.Listener]struct{}
	conns     map[net.Conn]struct{}
	closed    bool
}

type handler func(ctx context.Context, call *Call, param []byte) (Message, []Cell, error)

// NewServer makes a server without methods.
func NewServer(o ServerOptions) *Server {
	o.MaxFrame = cmp.Or(o.MaxFrame, defaultMaxFrame)
	o.MaxConnections = cmp.Or(o.MaxConnections, 1000)
	o.MaxCalls = cmp.Or(o.MaxCalls, 64)
	o.WriteTimeout = cmp.Or(o.WriteTimeout, 30*time.Second)
	ctx, stop := context.WithCancel(context.Background())
	return &Server{
		o: o, ctx: ctx, stop: stop, services: map[Service]map[string]handler{},
		listeners: map[net.Listener]struct{}{}, conns: map[net.Conn]struct{}{},
	}
}

// Handle registers a method. f gets the decoded message, and gives the answer with
// the cells behind it, or an error: a *RemoteError is answered as it is, any other
// as a java.io.IOException, which clients repeat. ctx ends with the call's time,
// its connection or the server. f runs in many goroutines at once. Handle must not
// be called after Serve.
func Handle[M any, P interface {
	*M
	Message
}](s *Server, service Service, method string, f func(ctx context.Context, call *Call, in P) (Message, []Cell, error)) {
	if s.services[service] == nil {
		s.services[service] = map[string]handler{}
	}
	s.services[service][method] = func(ctx context.Context, call *Call, param []byte) (Message, []Cell, error) {
		in := P(new(M))
		if err := in.Decode(param); err != nil {
			return nil, nil, &RemoteError{Class: DoNotRetry, Trace: err.Error(), DoNotRetry: true}
		}
		return f(ctx, call, in)
	}
}

// Serve answers the connections of a listener, which it closes at the end, until
// Close. It then gives ErrClosed, else why the listener failed.
func (s *Server) Serve(l net.Listener) error {
	defer l.Close()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return ErrClosed
	}
	s.listeners[l] = struct{}{}
	s.mu.Unlock()
	for {
		n, err := l.Accept()
		if err != nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.listeners, l)
			if s.closed {
				return ErrClosed
			}
			return err
		}
		if !s.serveConn(n) {
			_ = n.Close()
		}
	}
}

// serveConn begins to serve a connection, unless there are enough.
func (s *Server) serveConn(n net.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || len(s.conns) >= s.o.MaxConnections {
		return false
	}
	s.conns[n] = struct{}{}
	s.group.Go(func() {
		err := s.serve(n)
		s.mu.Lock()
		delete(s.conns, n)
		s.mu.Unlock()
		_ = n.Close() // its end is known
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
			s.o.Log.Debug().Stringer("client", n.RemoteAddr()).Err(err).Msg("connection ended")
		}
	})
	return true
}

// Close ends listeners, connections and the contexts of calls, and waits for all.
func (s *Server) Close() {
	s.mu.Lock()
	s.closed = true
	for l := range s.listeners {
		_ = l.Close() // Serve tells
	}
	for n := range s.conns {
		_ = n.Close()
	}
	s.mu.Unlock()
	s.stop()
	s.group.Wait()
}

// session is a connection that a Server serves.
type session struct {
	*Server
	net     net.Conn
	header  connectionHeader
	methods map[string]handler
	writing sync.Mutex
}

func (s *Server) serve(n net.Conn) error {
	c := &session{Server: s, net: n}
	in := bufio.NewReader(n)
	if err := n.SetReadDeadline(time.Now().Add(s.o.WriteTimeout)); err != nil {
		return err
	}
	if err := c.greet(in); err != nil {
		return err
	}
	if err := n.SetReadDeadline(time.Time{}); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(s.ctx)
	calls := make(chan struct{}, s.o.MaxCalls)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	for {
		frame, err := readFrame(in, s.o.MaxFrame)
		if errors.Is(err, ErrTooLarge) {
			c.refuse(FatalConnection, err.Error())
		}
		if err != nil {
			return err
		}
		header := requestHeader{}
		rest, err := decodeFirst(frame, &header)
		if err != nil {
			c.refuse(FatalConnection, err.Error())
			return err
		}
		calls <- struct{}{} // as many as there are end by themselves
		running.Go(func() {
			defer func() { <-calls }()
			c.answer(ctx, &header, rest)
		})
	}
}

// greet reads the preamble and the header of a connection.
func (c *session) greet(in io.Reader) error {
	var hello [len(preamble)]byte
	if _, err := io.ReadFull(in, hello[:]); err != nil {
		return err
	}
	switch {
	case string(hello[:]) == registryPreamble && c.registry != nil:
		return c.introduce()
	case string(hello[:4]) != preambleMagic:
		return c.refuse(FatalConnection, fmt.Sprintf("Expected HEADER=%s but received HEADER=%q", preambleMagic, hello[:4]))
	case hello[4] != version:
		return c.refuse(FatalConnection, fmt.Sprintf("Expected VERSION=%d but received VERSION=%d", version, hello[4]))
	case hello[5] != authSimple:
		return c.refuse(AccessDenied, fmt.Sprintf("only simple authentication is served, not %#x", hello[5]))
	}
	b, err := readFrame(in, min(c.o.MaxFrame, firstRead))
	if err != nil {
		return err
	}
	if err := c.header.Decode(b); err != nil {
		return c.refuse(FatalConnection, err.Error())
	}
	switch h := &c.header; {
	case h.Codec != "" && h.Codec != keyValueCodec:
		return c.refuse(unsupportedCodec, h.Codec)
	case h.Compressor != "":
		return c.refuse(unsupportedPacker, h.Compressor)
	case h.Cipher != "":
		return c.refuse(FatalConnection, "no encryption is served: "+h.Cipher)
	}
	methods, ok := c.services[c.header.Service]
	if !ok {
		return c.refuse(unknownService, string(c.header.Service))
	}
	c.methods = methods
	return nil
}

// introduce answers what a client wants to know of a cluster before it says who it
// is (2.6 and later), and ends the connection as HBase does.
func (c *session) introduce() error {
	id, err := c.registry.ClusterID(c.ctx)
	if err != nil {
		return c.refuse(IOException, err.Error())
	}
	c.send(&responseHeader{CallID: noCall, Block: -1}, &getClusterIDResponse{ID: id}, nil)
	return io.EOF
}

// refuse answers the connection itself, which then ends.
func (c *session) refuse(class Class, why string) error {
	e := &RemoteError{Class: class, Trace: why, DoNotRetry: true}
	c.send(&responseHeader{CallID: noCall, Exception: e.traced(), Block: -1}, nil, nil)
	return e
}

// answer runs one call and sends what came of it.
func (c *session) answer(ctx context.Context, header *requestHeader, rest []byte) {
	if header.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(header.Timeout)*time.Millisecond)
		defer cancel()
	}
	m, cells, err := c.run(ctx, header, rest)
	out := responseHeader{CallID: header.CallID, Block: -1}
	if err == nil && len(cells) > 0 {
		if err = checkCells(cells); c.header.Codec == "" {
			err = errors.New("the client takes no blocks of cells")
		}
	}
	if err != nil {
		remote := &RemoteError{Class: IOException, Trace: err.Error()}
		errors.As(err, &remote)
		out.Exception = remote.traced()
		c.send(&out, nil, nil)
		return
	}
	var block []byte
	if len(cells) > 0 {
		block = appendBlock(nil, cells)
		out.Block = len(block)
	}
	c.send(&out, m, block)
}

func (c *session) run(ctx context.Context, header *requestHeader, rest []byte) (Message, []Cell, error) {
	method, ok := c.methods[header.Method]
	if !ok {
		return nil, nil, &RemoteError{Class: UnsupportedMethod, Trace: string(c.header.Service) + "." + header.Method, DoNotRetry: true}
	}
	var param []byte
	var err error
	if header.HasParam {
		if param, rest, err = cut(rest); err != nil {
			return nil, nil, &RemoteError{Class: DoNotRetry, Trace: err.Error(), DoNotRetry: true}
		}
	}
	block, err := behind(rest, header.Block)
	if err != nil {
		return nil, nil, &RemoteError{Class: DoNotRetry, Trace: err.Error(), DoNotRetry: true}
	}
	return method(ctx, &Call{
		Service: c.header.Service, Method: header.Method, User: c.header.User, Remote: c.net.RemoteAddr(),
		Cells: block, TakesBlocks: c.header.Codec != "",
	}, param)
}

// traced is the exception as Java writes it, with its class before the message.
func (e *RemoteError) traced() *RemoteError {
	sent := *e
	sent.Trace = string(e.Class) + ": " + e.Message()
	return &sent
}

// send sends one answer. A client that does not take it is cut.
func (c *session) send(header *responseHeader, m Message, block []byte) {
	frame := appendFrame(nil, header, m, block)
	if uint64(len(frame)-4) > 1<<31-1 {
		header.Exception = (&RemoteError{Class: DoNotRetry, Trace: "the answer is too large", DoNotRetry: true}).traced()
		header.Block = -1
		frame = appendFrame(nil, header, nil, nil)
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	err := c.net.SetWriteDeadline(time.Now().Add(c.o.WriteTimeout))
	if err == nil {
		_, err = c.net.Write(frame)
	}
	if err != nil {
		_ = c.net.Close() // which ends serve
	}
}
