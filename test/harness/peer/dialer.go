package peer

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
)

// ReconnectDialer returns a dialer for a client that reconnects while a standalone ZooKeeper starts. That server may
// accept a connection and then neither answer nor close it (ZOOKEEPER-5051), and go-zookeeper would wait until its
// session has expired. Once restarted is set, the dialer closes each new connection that gets no answer within limit.
func ReconnectDialer(restarted *atomic.Bool, limit time.Duration) zk.Dialer {
	return func(network, addr string, timeout time.Duration) (net.Conn, error) {
		conn, err := net.DialTimeout(network, addr, timeout)
		if err != nil || !restarted.Load() {
			return conn, err
		}
		return firstReadConn{Conn: conn, giveUp: time.AfterFunc(limit, func() { conn.Close() })}, nil
	}
}

// firstReadConn is closed by giveUp, unless a read returns first.
type firstReadConn struct {
	net.Conn
	giveUp *time.Timer
}

// Read implements net.Conn.
func (c firstReadConn) Read(b []byte) (int, error) {
	defer c.giveUp.Stop()
	return c.Conn.Read(b)
}
