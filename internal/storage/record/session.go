package record

import "encoding/binary"

// Session is a client's session.
type Session struct {
	// Timeout is the negotiated timeout in milliseconds, or EndingTimeout.
	Timeout int32
	// Password must be presented by a client that resumes the session.
	Password [16]byte
	// Server is the id of the server that owns the session.
	Server string
	// Epoch rises with every move of the session.
	Epoch int64
	// InProcess means that the client is in the server's process and dies with it. Only records and pages store it;
	// Append does not.
	InProcess bool
	// Client is the client that sent the last write. Only records and pages store it; Append does not.
	Client Client
}

// EndingTimeout is the Timeout of a session that is over, but whose ephemeral znodes are too many for one record and
// are being deleted in steps. Releases that do not know this state see a session whose time is up.
const EndingTimeout = 0

// Ending reports whether the session is over, and only waits for its znodes to be deleted.
func (s *Session) Ending() bool { return s.Timeout == EndingTimeout }

// Client identifies the sender of a request.
type Client struct {
	// Address is the client's host:port, and User its authenticated identity, such as digest:joe.
	Address, User string
}

// The flags in the first byte that appendWhole writes.
const (
	flagInProcess = 1 << iota
	flagClient    // the Client follows the session
)

// appendWhole appends the encoding of s to dst, including InProcess and Client.
func (s *Session) appendWhole(dst []byte) []byte {
	flags := byte(0)
	if s.InProcess {
		flags |= flagInProcess
	}
	if s.Client != (Client{}) {
		flags |= flagClient
	}
	dst = appendSized(append(dst, flags), s.Append)
	if flags&flagClient == 0 {
		return dst
	}
	return appendString(appendString(dst, s.Client.Address), s.Client.User)
}

func (c *cursor) wholeSession() *Session {
	flags := c.byte()
	s := sized(c, DecodeSession)
	if flags > flagInProcess|flagClient {
		c.fail()
	}
	if s != nil {
		s.InProcess = flags&flagInProcess != 0
	}
	if s != nil && flags&flagClient != 0 {
		s.Client = Client{Address: c.string(), User: c.string()}
		if s.Client == (Client{}) { // appendWhole never writes that
			c.fail()
		}
	}
	return s
}

// Append appends the encoding of s to dst.
func (s Session) Append(dst []byte) []byte {
	dst = append(dst, version)
	dst = binary.AppendVarint(dst, int64(s.Timeout))
	dst = binary.AppendVarint(dst, s.Epoch)
	dst = append(dst, s.Password[:]...)
	return append(dst, s.Server...)
}

// DecodeSession decodes the output of Session.Append.
func DecodeSession(b []byte) (Session, error) {
	c := open(b)
	s := Session{Timeout: c.int32(), Epoch: c.int64()}
	copy(s.Password[:], c.take(len(s.Password)))
	s.Server = string(c.rest())
	return decoded(&c, s)
}
