package hbaserpc

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
)

// serve starts a server on loopback and gives its address.
func serve(t testing.TB, s *Server) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(l) }()
	t.Cleanup(func() {
		s.Close()
		if err := <-ended; !errors.Is(err, ErrClosed) {
			t.Error(err)
		}
	})
	return l.Addr().String()
}

func client(t testing.TB, o Options) *Client {
	c := NewClient(o)
	t.Cleanup(c.Close)
	return c
}

// echo answers a Get with the cells of the call and one of its own.
func echo(s *Server) *Server {
	Handle(s, ClientService, "Get", func(_ context.Context, call *Call, in *GetRequest) (Message, []Cell, error) {
		inside := Cell{Row: in.Get.Row, Family: []byte("f"), Qualifier: []byte(call.User), Timestamp: 1, Type: CellPut}
		return &GetResponse{Result: &Result{Cells: []Cell{inside}, Behind: int32(len(call.Cells))}}, call.Cells, nil
	})
	return s
}

func ask(c *Client, addr, row string, cells ...Cell) ([]Cell, error) {
	var out GetResponse
	block, err := c.Call(context.Background(), addr, ClientService, "Get", &GetRequest{Region: MetaRegion, Get: Get{Row: []byte(row)}}, cells, &out)
	if err != nil {
		return nil, err
	}
	return out.Result.Row(&block)
}

func TestCalls(t *testing.T) {
	addr := serve(t, echo(NewServer(ServerOptions{MaxCalls: 2})))
	c := client(t, Options{User: "alice"})
	var group sync.WaitGroup
	for _, row := range []string{"a", "b", "c", strings.Repeat("long", 50_000)} {
		group.Go(func() {
			for range 50 {
				behind := Cell{Row: []byte("k"), Family: []byte("f"), Qualifier: []byte{}, Timestamp: 7, Type: CellDelete, Value: []byte(row)}
				cells, err := ask(c, addr, row, behind, behind)
				if err != nil || len(cells) != 3 || string(cells[0].Row) != row || string(cells[0].Qualifier) != "alice" || string(cells[2].Value) != row {
					t.Errorf("%d cells, %v", len(cells), err)
					return
				}
			}
		})
	}
	group.Wait()
	if len(c.lines) != 1 {
		t.Errorf("%d connections", len(c.lines))
	}
}

func TestExceptions(t *testing.T) {
	s := NewServer(ServerOptions{})
	Handle(s, ClientService, "Get", func(_ context.Context, _ *Call, in *GetRequest) (Message, []Cell, error) {
		switch string(in.Get.Row) {
		case "moved":
			return nil, nil, &RemoteError{Class: RegionMoved, Trace: "it went", Host: "h", Port: 16020}
		case "no":
			return nil, nil, &RemoteError{Class: TableNotFound, Trace: "t", DoNotRetry: true}
		}
		return nil, nil, errors.New("disk on fire")
	})
	addr := serve(t, s)
	c := client(t, Options{})

	_, err := ask(c, addr, "moved")
	var remote *RemoteError
	if !errors.As(err, &remote) || remote.Host != "h" || remote.Port != 16020 || remote.Message() != "it went" ||
		!errors.Is(err, ErrRemote) || !HasClass(err, NotServingRegion, RegionMoved) || !Passing(err) || !Elsewhere(err) {
		t.Errorf("%v", err)
	}
	if _, err = ask(c, addr, "no"); !HasClass(err, TableNotFound) || Passing(err) || err.Error() != "TableNotFoundException: t" {
		t.Errorf("%v", err)
	}
	if _, err = ask(c, addr, ""); !HasClass(err, IOException) || !Passing(err) || !strings.Contains(err.Error(), "disk on fire") {
		t.Errorf("%v", err)
	}
	if _, err = c.Call(t.Context(), addr, ClientService, "Nope", &Empty{}, nil, &Empty{}); !HasClass(err, UnsupportedMethod) || Passing(err) {
		t.Errorf("%v", err)
	}
	if _, err = c.Call(t.Context(), addr, MasterService, "IsMasterRunning", &Empty{}, nil,
		&IsMasterRunningResponse{}); !HasClass(err, unknownService) {
		t.Errorf("%v", err)
	}
	for _, final := range []Class{DoNotRetry, TableExists, AccessDenied} {
		if Passing(&RemoteError{Class: final}) {
			t.Error(final)
		}
	}
	if Passing(ErrLost) || Passing(nil) || Elsewhere(&RemoteError{Class: RegionTooBusy}) {
		t.Error("these do not")
	}
}

// TestGreeting says what a server answers to bytes that other clients may send.
func TestGreeting(t *testing.T) {
	addr := serve(t, echo(NewServer(ServerOptions{MaxFrame: 1000})))
	hello := hex.EncodeToString([]byte("HBas\x00\x50"))
	header := func(h connectionHeader) string {
		b := h.Append(nil)
		return hex.EncodeToString(append([]byte{0, 0, byte(len(b) >> 8), byte(len(b))}, b...))
	}
	plain := header(connectionHeader{Service: ClientService})
	for name, row := range map[string]struct {
		sent string
		want Class
	}{
		"HTTP":            {hex.EncodeToString([]byte("GET / HTTP/1.1\r\n\r\n")), FatalConnection},
		"another version": {"4842617301" + "50", FatalConnection},
		"Kerberos":        {"4842617300" + "51", AccessDenied},
		"no such service": {hello + header(connectionHeader{Service: "AdminService"}), unknownService},
		"another codec": {hello + header(connectionHeader{Service: ClientService, Codec: "x.Y"}),
			unsupportedCodec},
		"compression": {hello + header(connectionHeader{Service: ClientService, Compressor: "x.Gz"}),
			unsupportedPacker},
		"encryption":           {hello + header(connectionHeader{Service: ClientService, Cipher: "AES"}), FatalConnection},
		"broken header":        {hello + "00000002" + "0a05", FatalConnection},
		"too large a call":     {hello + plain + "000003e9", FatalConnection},
		"a call without frame": {hello + plain + "00000001" + "05", FatalConnection},
	} {
		t.Run(name, func(t *testing.T) {
			n, err := net.Dial("tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			defer n.Close()
			sent, err := hex.DecodeString(row.sent)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := n.Write(sent); err != nil {
				t.Fatal(err)
			}
			b, err := readFrame(n, 1000)
			if err != nil {
				t.Fatal(err)
			}
			head, rest, err := cut(b)
			var got responseHeader
			if err = errors.Join(err, got.Decode(head)); err != nil || got.CallID != noCall || len(rest) > 0 {
				t.Fatalf("%+v %v", got, err)
			}
			if got.Exception.Class != row.want || !got.Exception.DoNotRetry {
				t.Errorf("%+v", got.Exception)
			}
		})
	}
}

// TestWithoutBlocks: a client without a codec gets no cells behind an answer.
func TestWithoutBlocks(t *testing.T) {
	s := NewServer(ServerOptions{})
	Handle(s, ClientService, "Get", func(_ context.Context, call *Call, _ *GetRequest) (Message, []Cell, error) {
		if call.TakesBlocks {
			t.Error("it takes none")
		}
		return &GetResponse{}, []Cell{{Row: []byte("r")}}, nil
	})
	n, err := net.Dial("tcp", serve(t, s))
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	// The bytes of gohbase's kind: no codec, user "root".
	hello, _ := hex.DecodeString("484261730050" + "00000017" + "0a060a04726f6f74" + "120d436c69656e7453657276696365")
	call := appendFrame(nil, &requestHeader{CallID: 1, Method: "Get", HasParam: true, Block: -1}, &GetRequest{Region: MetaRegion}, nil)
	if _, err := n.Write(append(hello, call...)); err != nil {
		t.Fatal(err)
	}
	b, err := readFrame(n, 1000)
	if err != nil {
		t.Fatal(err)
	}
	head, _, _ := cut(b)
	var got responseHeader
	if err := got.Decode(head); err != nil || got.CallID != 1 || got.Exception == nil || !strings.Contains(got.Exception.Trace, "no blocks") {
		t.Errorf("%+v %v", got, err)
	}
}

// TestWhatAClientSends compares with bytes made by hand.
func TestWhatAClientSends(t *testing.T) {
	near, far := net.Pipe()
	defer far.Close()
	c := client(t, Options{User: "al", Dial: func(context.Context, string, string) (net.Conn, error) { return near, nil }})
	answered := make(chan error, 1)
	go func() {
		_, err := c.Call(t.Context(), "h:1", MasterService, "IsMasterRunning", &Empty{}, nil, &IsMasterRunningResponse{})
		answered <- err
	}()
	codec := hex.EncodeToString([]byte(keyValueCodec))
	want := "484261730050" + "00000042" + "0a04" + "0a02616c" + "120d" + hex.EncodeToString([]byte("MasterService")) + "1a2b" + codec
	got := make([]byte, len(want)/2)
	if _, err := io.ReadFull(far, got); err != nil || hex.EncodeToString(got) != want {
		t.Fatalf("%x %v, want %s", got, err, want)
	}
	frame, err := readFrame(far, 1000)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, err := cut(frame)
	var header requestHeader
	if err = errors.Join(err, header.Decode(head)); err != nil || header.Method != "IsMasterRunning" || !header.HasParam || header.Timeout < 1 || header.Timeout > 20000 {
		t.Errorf("%+v %v", header, err)
	}
	if hex.EncodeToString(rest) != "00" {
		t.Errorf("param %x", rest)
	}
	// An answer to nobody, then the answer.
	reply, _ := hex.DecodeString("00000003" + "0208" + "63" + "00000006" + "020801" + "020801")
	if _, err := far.Write(reply); err != nil {
		t.Fatal(err)
	}
	if err := <-answered; err != nil {
		t.Error(err)
	}
}

func TestTroubleWithServers(t *testing.T) {
	hold, later := make(chan struct{}), make(chan struct{})
	s := NewServer(ServerOptions{})
	Handle(s, ClientService, "Get", func(ctx context.Context, _ *Call, in *GetRequest) (Message, []Cell, error) {
		switch string(in.Get.Row) {
		case "hold":
			<-ctx.Done() // of the call's time, its connection or the server
		case "deaf":
			<-hold
		case "later":
			later <- struct{}{}
			<-later
		}
		return &GetResponse{Result: &Result{}}, nil, nil
	})
	addr := serve(t, s)
	defer close(hold)

	t.Run("away", func(t *testing.T) {
		gone := porttest.Address(t)
		dials := 0
		c := client(t, Options{Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			dials++
			return new(net.Dialer).DialContext(ctx, network, address)
		}})
		for range 3 {
			if _, err := ask(c, gone, "x"); !errors.Is(err, ErrUnreachable) || !strings.Contains(err.Error(), gone) || strings.Count(err.Error(), gone) != 1 {
				t.Error(err)
			}
		}
		if dials != 1 {
			t.Errorf("%d attempts", dials)
		}
	})
	t.Run("slow", func(t *testing.T) {
		c := client(t, Options{})
		if _, err := ask(c, addr, "x"); err != nil { // it is connected now
			t.Fatal(err)
		}
		patience := c.o.CallTimeout
		c.o.CallTimeout = 30 * time.Millisecond
		if _, err := ask(c, addr, "deaf"); !errors.Is(err, ErrLost) || !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
		c.o.CallTimeout = patience
		if _, err := ask(c, addr, "x"); err != nil {
			t.Error(err)
		}
	})
	t.Run("in a hurry", func(t *testing.T) { // one who has no time does not end what others wait for
		c := client(t, Options{})
		if _, err := ask(c, addr, "x"); err != nil {
			t.Fatal(err)
		}
		answered := make(chan error, 1)
		go func() { _, err := ask(c, addr, "later"); answered <- err }()
		<-later
		for _, patience := range []time.Duration{20 * time.Millisecond, time.Nanosecond} {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			_, err := c.Call(ctx, addr, ClientService, "Get", &GetRequest{Get: Get{Row: []byte("deaf")}}, nil, &GetResponse{})
			cancel()
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Error(err)
			}
		}
		later <- struct{}{}
		if err := <-answered; err != nil {
			t.Error(err)
		}
	})
	t.Run("given up", func(t *testing.T) {
		c := client(t, Options{})
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := c.Call(ctx, addr, ClientService, "Get", &GetRequest{}, nil, &GetResponse{}); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		if _, err := ask(c, addr, "x"); err != nil {
			t.Error("the caller gave up, not the server: ", err)
		}
	})
	t.Run("forgotten and closed", func(t *testing.T) {
		c := client(t, Options{})
		for _, end := range []func(){func() { c.Forget(addr) }, c.Close} {
			if _, err := ask(c, addr, "x"); err != nil {
				t.Fatal(err)
			}
			answered := make(chan error, 1)
			go func() { _, err := ask(c, addr, "hold"); answered <- err }()
			poll.Until(t, time.Minute, "a call in progress", func() bool { return under(c) > 0 })
			end()
			if err := <-answered; !errors.Is(err, ErrLost) {
				t.Error(err)
			}
		}
		if _, err := ask(c, addr, "x"); !errors.Is(err, ErrClosed) {
			t.Error(err)
		}
	})
	t.Run("nothing is left of what is forgotten", func(t *testing.T) {
		c := client(t, Options{})
		var callers sync.WaitGroup
		for range 8 {
			callers.Go(func() {
				if _, err := ask(c, addr, "x"); err != nil && !errors.Is(err, ErrLost) {
					t.Errorf("ask() = %v; want an answer, or ErrLost", err)
				}
				c.Forget(addr)
			})
		}
		callers.Wait()
		if got := len(c.lines); got != 0 {
			t.Errorf("the client remembers %d targets; want none", got)
		}
		if _, err := ask(c, addr, "x"); err != nil {
			t.Errorf("ask() after Forget = %v; want an answer", err)
		}
		c.Close() // it would wait for a connection that no line knows
	})
	t.Run("too large", func(t *testing.T) {
		c := client(t, Options{MaxFrame: 100})
		if _, err := ask(c, addr, strings.Repeat("x", 100)); !errors.Is(err, ErrTooLarge) {
			t.Error(err)
		}
		if _, err := ask(c, addr, "x"); err != nil {
			t.Error(err)
		}
		if _, err := ask(c, addr, "x", Cell{Row: make([]byte, 40_000)}); !errors.Is(err, ErrMalformed) {
			t.Error(err)
		}
	})
}

// under counts the calls under way.
func under(c *Client) (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.lines {
		<-l.lock
		if l.conn != nil {
			l.conn.mu.Lock()
			n += len(l.conn.waiting)
			l.conn.mu.Unlock()
		}
		l.lock <- struct{}{}
	}
	return n
}

func TestTooManyConnections(t *testing.T) {
	addr := serve(t, echo(NewServer(ServerOptions{MaxConnections: 1})))
	if _, err := ask(client(t, Options{}), addr, "x"); err != nil {
		t.Fatal(err)
	}
	if _, err := ask(client(t, Options{}), addr, "x"); !errors.Is(err, ErrLost) {
		t.Error(err)
	}
}

// TestFramesTakeWhatArrives: the announced length alone costs no memory.
func TestFramesTakeWhatArrives(t *testing.T) {
	for size, want := range map[int]error{0: nil, 1: nil, firstRead: nil, firstRead + 1: nil, 5 * firstRead: nil, 5*firstRead + 1: ErrTooLarge} {
		frame := appendFrame(nil, &Empty{}, nil, make([]byte, max(size-1, 0)))
		if size == 0 {
			frame = make([]byte, 4)
		}
		b, err := readFrame(strings.NewReader(string(frame)), 5*firstRead)
		if !errors.Is(err, want) || err == nil && len(b) != size {
			t.Errorf("%d: %d bytes, %v", size, len(b), err)
		}
	}
	allocated := testing.AllocsPerRun(10, func() {
		if _, err := readFrame(strings.NewReader("\x03\xff\xff\xff12345"), defaultMaxFrame); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Error(err)
		}
	})
	if allocated > 10 {
		t.Errorf("%v allocations", allocated)
	}
}
