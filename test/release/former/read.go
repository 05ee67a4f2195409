package former

import (
	"fmt"
	"path"
	"reflect"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

const requestTimeout = 20 * time.Second

// Client is a minimal synchronous ZooKeeper client.
type Client struct {
	*wire.Conn
	Session Session
	xid     int32
}

// Connect opens a session, or resumes the one that s names.
func Connect(addr string, s Session, lastZxid int64) (*Client, error) {
	conn, err := wire.Dial(addr)
	if err != nil {
		return nil, err
	}
	password := s.Password
	if password == nil {
		password = make([]byte, 16)
	}
	request := wire.ConnectRequest{LastZxidSeen: lastZxid, Timeout: s.Timeout, SessionID: s.ID, Password: password, HasReadOnly: true}
	response, err := conn.Handshake(request.Frame(), requestTimeout)
	if err == nil && response.SessionID == 0 {
		err = fmt.Errorf("session %x has expired", s.ID)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	session := Session{ID: response.SessionID, Password: response.Password, Timeout: response.Timeout}
	return &Client{Conn: conn, Session: session}, nil
}

// Do sends a request and waits for its answer. It returns a ZooKeeper error code as an error.
func (c *Client) Do(op wire.Op) (wire.Reply, error) {
	xid, err := c.send(op)
	if err != nil {
		return wire.Reply{}, err
	}
	return c.await(op, xid)
}

// DoAll sends all requests before it waits for an answer.
func (c *Client) DoAll(ops []wire.Op) ([]wire.Reply, error) {
	first := c.xid + 1
	for _, op := range ops {
		if _, err := c.send(op); err != nil {
			return nil, err
		}
	}
	replies := make([]wire.Reply, len(ops))
	for i, op := range ops {
		var err error
		if replies[i], err = c.await(op, first+int32(i)); err != nil {
			return nil, err
		}
	}
	return replies, nil
}

func (c *Client) send(op wire.Op) (xid int32, err error) {
	c.xid++
	if xid = c.xid; op.Code == wire.Auth {
		xid = wire.XidAuth
	}
	_, err = c.Write(op.Frame(xid))
	return xid, err
}

func (c *Client) await(op wire.Op, xid int32) (wire.Reply, error) {
	for {
		frame, err := c.Read(requestTimeout)
		switch {
		case err != nil:
			return wire.Reply{}, fmt.Errorf("%s %s: %w", op.Code, op.Path, err)
		case frame.Xid != xid:
			continue
		case frame.Err != 0:
			return wire.Reply{}, fmt.Errorf("%s %s: %s", op.Code, op.Path, frame.Err)
		}
		return wire.DecodeReply(op.Code, frame.Body)
	}
}

// Read returns all znodes that the super user sees at addr, except the usage counts of quotas.
func Read(addr string) (all []Znode, err error) {
	c, err := Connect(addr, Session{Timeout: 10_000}, 0)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if _, err := c.Do(wire.Op{Code: wire.Auth, Scheme: "digest", Data: []byte(SuperUser)}); err != nil {
		return nil, err
	}
	for next := []string{"/"}; len(next) > 0; next = next[1:] {
		at := next[0]
		got, err := c.Do(wire.Op{Code: wire.GetData, Path: at})
		if err != nil {
			return nil, err
		}
		acl, err := c.Do(wire.Op{Code: wire.GetACL, Path: at})
		if err != nil {
			return nil, err
		}
		children, err := c.Do(wire.Op{Code: wire.GetChildren, Path: at})
		if err != nil {
			return nil, err
		}
		if path.Base(at) != "zookeeper_stats" {
			all = append(all, Znode{Path: at, Data: got.Data, ACL: acl.ACL, Stat: *got.Stat})
		}
		for _, name := range children.Children {
			next = append(next, path.Join(at, name))
		}
	}
	slices.SortFunc(all, func(a, b Znode) int {
		if a.Path < b.Path {
			return -1
		}
		return 1
	})
	_, err = c.Do(wire.Op{Code: wire.CloseSession})
	return all, err
}

// Differences describes each znode that is gone, new or changed.
func Differences(was, is []Znode) (found []string) {
	now := map[string]Znode{}
	for _, z := range is {
		now[z.Path] = z
	}
	for _, z := range was {
		here, there := now[z.Path]
		delete(now, z.Path)
		switch {
		case !there:
			found = append(found, z.Path+" is gone")
		case !reflect.DeepEqual(here, z):
			found = append(found, fmt.Sprintf("%s is %s, and was %s", z.Path, here.brief(), z.brief()))
		}
	}
	for p := range now {
		found = append(found, p+" is new")
	}
	return found
}

func (z Znode) brief() string { return fmt.Sprintf("%.40q %v %+v", z.Data, z.ACL, z.Stat) }
