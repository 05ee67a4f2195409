package relay

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
)

// This file is the forwarding server's side. It connects to the writer, sends writes in frames, and closes the
// connection when the writer's heartbeats stop.

const (
	// heartbeatInterval is the time between two heartbeats of the writer. silenceTimeout is how long a link waits for
	// one.
	heartbeatInterval = 400 * time.Millisecond
	silenceTimeout    = 1700 * time.Millisecond
	// fullFrameBytes is the size at which a frame takes no more writes.
	fullFrameBytes = 64 << 10
)

// Dialer connects to the writer.
type Dialer struct {
	// Secret returns the secret in the store, or nil if there is none.
	Secret func() *record.Secret
	// Members has the same meaning as Trust.Members.
	Members *Members
	// Connect opens a connection. The default uses net.Dialer.
	Connect func(ctx context.Context, address string) (net.Conn, error)
}

var _ commit.Relay = (*Dialer)(nil)

// link is a connection to the writer.
type link struct {
	nc      net.Conn  // the connection that Connect returned
	tls     *tls.Conn // on top of nc
	from    string    // the ID of the Committer whose writes are forwarded
	buf     []byte
	reading sync.WaitGroup
	done    chan struct{} // closed when the connection has ended or the heartbeats have stopped
	err     error         // the reason; valid once done is closed
}

// Dial implements commit.Relay.
func (d *Dialer) Dial(ctx context.Context, from string, to record.Head) (commit.Link, error) {
	if d.Secret() == nil {
		return nil, errNoSecret
	}
	connect := d.Connect
	if connect == nil {
		connect = func(ctx context.Context, address string) (net.Conn, error) {
			dialer.KeepResolved(address)
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}
	nc, err := connect(ctx, to.Writer.Address)
	if err != nil {
		return nil, err
	}
	l := &link{nc: nc, from: from, done: make(chan struct{})}
	if l.tls, err = (Trust{d.Secret, d.Members}).handshake(ctx, nc, tls.Client, to); err != nil {
		_ = nc.Close()
		return nil, err
	}
	l.reading.Go(l.readHeartbeats)
	return l, nil
}

// readHeartbeats reads until the connection ends or the writer's heartbeats stop.
func (l *link) readHeartbeats() {
	defer close(l.done)
	r := bufio.NewReader(l.tls)
	for l.err == nil {
		if l.err = l.tls.SetReadDeadline(time.Now().Add(silenceTimeout)); l.err == nil {
			_, l.err = proto.ReadFrame(r, fullFrameBytes)
		}
	}
	_ = l.nc.Close()
}

// Done implements commit.Link.
func (l *link) Done() <-chan struct{} { return l.done }

// Err implements commit.Link.
func (l *link) Err() error {
	<-l.done
	return l.err
}

// Send implements commit.Link.
func (l *link) Send(writes []*commit.Write) error {
	for first := true; first || len(writes) > 0; first = false {
		frame, mark := proto.BeginFrame(l.buf[:0])
		l.buf = jute.AppendString(frame, l.from)
		at := len(l.buf)
		l.buf = jute.AppendVectorLen(l.buf, 0)
		n := 0
		for ; n < len(writes) && len(l.buf) < fullFrameBytes; n++ {
			l.buf = appendRequest(l.buf, &writes[n].Request)
		}
		jute.AppendVectorLen(l.buf[:at], n)
		writes = writes[n:]
		if err := writeFrame(l.tls, proto.EndFrame(l.buf, mark)); err != nil {
			_ = l.nc.Close()
			return err
		}
	}
	if cap(l.buf) > 16*fullFrameBytes {
		l.buf = nil
	}
	return nil
}

// Close implements commit.Link.
func (l *link) Close() {
	_ = l.nc.Close()
	l.reading.Wait()
}

// maxFrameBytes limits a frame of writes. Real frames are shorter, but a request can be as large as the sending server
// accepts from its clients, and that limit may be higher than this server's.
const maxFrameBytes = 256 << 20

// writeFrame writes a frame. The receiver may be slow, because it is busy or the network is, as long as it reads some
// of the frame within every silenceTimeout.
func writeFrame(nc net.Conn, frame []byte) error {
	for len(frame) > 0 {
		if err := nc.SetWriteDeadline(time.Now().Add(silenceTimeout)); err != nil {
			return err
		}
		n, err := nc.Write(frame[:min(len(frame), fullFrameBytes)])
		if err != nil {
			return err
		}
		frame = frame[n:]
	}
	return nil
}
