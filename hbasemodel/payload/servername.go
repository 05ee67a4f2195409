package payload

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// NoStartCode stands where a server's start is not known.
const NoStartCode = -1

// ServerName is one incarnation of a server: HBase.proto's ServerName and the
// class org.apache.hadoop.hbase.ServerName, alike in 1.x to 3.x. It is
// comparable; the zero value is no server.
type ServerName struct {
	// Host is a name or an address (hbase.server.useip.enabled), never empty
	// in a server that was parsed or decoded. There it is in lower case: to HBase, letter case
	// makes no other server (ServerName.compareTo).
	Host string
	// Port is the port of its RPC.
	Port uint16
	// StartCode is when the process started, in milliseconds since the Unix
	// epoch, or NoStartCode.
	StartCode int64
}

// ParseServerName reads the form that HBase gives znodes as a name:
// host,port,startcode, in decimal without leading zeros. The host is a name of
// letters, digits, '.', '-' and '_', or an IP address. The error matches
// ErrServerName.
func ParseServerName(s string) (ServerName, error) {
	host, rest, ok1 := strings.Cut(s, ",")
	port, start, ok2 := strings.Cut(rest, ",")
	if !ok1 || !ok2 {
		return ServerName{}, fmt.Errorf("%w: %q is not host,port,startcode", ErrServerName, codec.Clean(s))
	}
	if !isHost(host) {
		return ServerName{}, fmt.Errorf("%w: host %q", ErrServerName, codec.Clean(host))
	}
	p, err := strconv.ParseUint(port, 10, 16)
	if err != nil || hasLeadingZero(port) {
		return ServerName{}, fmt.Errorf("%w: port %q", ErrServerName, codec.Clean(port))
	}
	c, err := strconv.ParseUint(start, 10, 63)
	if err != nil || hasLeadingZero(start) {
		return ServerName{}, fmt.Errorf("%w: start code %q", ErrServerName, codec.Clean(start))
	}
	return ServerName{Host: strings.ToLower(host), Port: uint16(p), StartCode: int64(c)}, nil
}

// ParseAddress reads host:port, which is all that hbase:meta and old znodes have of a server. An
// IPv6 address has brackets, or none, as HBase 1.x writes it. The StartCode is NoStartCode; the
// error matches ErrServerName.
func ParseAddress(s string) (ServerName, error) {
	colon := strings.LastIndexByte(s, ':')
	if colon < 0 {
		return ServerName{}, fmt.Errorf("%w: %q is not host:port", ErrServerName, codec.Clean(s))
	}
	host, port := s[:colon], s[colon+1:]
	if !isHost(host) {
		return ServerName{}, fmt.Errorf("%w: host %q", ErrServerName, codec.Clean(host))
	}
	p, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return ServerName{}, fmt.Errorf("%w: port %q", ErrServerName, codec.Clean(port))
	}
	return ServerName{Host: strings.ToLower(unbracketed(host)), Port: uint16(p), StartCode: NoStartCode}, nil
}

// unbracketed gives an IPv6 address without its brackets.
func unbracketed(host string) string {
	return strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
}

// ParseEscapedServerName reads a server name as it stands in the names of WALs:
// host%2Cport%2Cstartcode.
func ParseEscapedServerName(s string) (ServerName, error) {
	plain, err := url.PathUnescape(s)
	if err != nil {
		return ServerName{}, fmt.Errorf("%w: %q is not URL-escaped", ErrServerName, codec.Clean(s))
	}
	return ParseServerName(plain)
}

func hasLeadingZero(s string) bool { return len(s) > 1 && s[0] == '0' }

func isHost(s string) bool {
	if strings.Contains(s, ":") {
		if b, ok := strings.CutPrefix(s, "["); ok {
			s, ok = strings.CutSuffix(b, "]")
			if !ok {
				return false
			}
		}
		_, err := netip.ParseAddr(s)
		return err == nil
	}
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		return !unicode.In(r, unicode.Letter, unicode.Digit, unicode.Mark) && !strings.ContainsRune(".-_", r)
	})
}

// String gives host,port,startcode, in lower case as HBase does (ServerName.getServerName), and ""
// for the zero value.
func (s ServerName) String() string {
	if s == (ServerName{}) {
		return ""
	}
	return strings.ToLower(s.Host) + "," + strconv.Itoa(int(s.Port)) + "," + strconv.FormatInt(s.StartCode, 10)
}

// MarshalText gives the same as String.
func (s ServerName) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Escaped gives the name as it stands in the names of WALs.
func (s ServerName) Escaped() string { return url.QueryEscape(s.String()) }

// Address gives host:port, with an IPv6 address in brackets.
func (s ServerName) Address() string {
	return s.At(int32(s.Port))
}

// At gives host:port of another port of the server's host.
func (s ServerName) At(port int32) string {
	return net.JoinHostPort(unbracketed(s.Host), strconv.Itoa(int(port)))
}

// StartTime gives the time of the start code, the zero time where there is none.
func (s ServerName) StartTime() time.Time {
	if s.StartCode < 0 || s == (ServerName{}) {
		return time.Time{}
	}
	return Moment(s.StartCode)
}

// Moment gives the time of milliseconds since the Unix epoch, the zero time where
// that is none that can be written in RFC 3339: a znode's name may hold any number.
func Moment(millis int64) time.Time {
	const year1, year9999 = -62135596800000, 253402300799999
	if millis < year1 || millis > year9999 {
		return time.Time{}
	}
	return time.UnixMilli(millis)
}

// SameAddress says that o is another incarnation of the same server, or this
// one (ServerName.isSameAddress).
func (s ServerName) SameAddress(o ServerName) bool {
	return s.Port == o.Port && strings.EqualFold(s.Host, o.Host)
}

func serverName(p *pb.ServerName) ServerName {
	if p == nil {
		return ServerName{}
	}
	return ServerName{strings.ToLower(p.GetHostName()), uint16(p.GetPort()), int64(p.GetStartCode())}
}

func (s ServerName) message() *pb.ServerName {
	p := &pb.ServerName{HostName: &s.Host, Port: new(uint32(s.Port))}
	if s.StartCode >= 0 {
		p.StartCode = new(uint64(s.StartCode))
	}
	return p
}

// legacyServer reads what HBase wrote before protobuf: a server name, behind
// two zero bytes of a version or not, or host:port without a start code
// (ProtobufUtil.parseServerNameFrom, ServerName.parseVersionedServerName).
func legacyServer(body []byte) (ServerName, error) {
	text := string(body)
	if versioned, ok := strings.CutPrefix(text, "\x00\x00"); ok {
		return ParseServerName(versioned)
	}
	if strings.Contains(text, ",") {
		return ParseServerName(text)
	}
	s, err := ParseAddress(text)
	if err != nil {
		return ServerName{}, fmt.Errorf("%w: %w", ErrNoMagic, err)
	}
	return s, nil
}
