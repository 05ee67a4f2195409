package relay

import (
	"context"
	"crypto/tls"
	"net"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
)

const handshakeTimeout = time.Second

// Protocol is the prefix of the application protocol name (ALPN) in each TLS hello. A port that also carries other
// traffic uses it to recognise relay connections.
const Protocol = "hqrelay4/"

// protocol returns the application protocol name on which both sides must agree. It identifies the wire format, the
// writer and its term.
func protocol(to record.Head) string {
	return Protocol + to.Writer.ID + "/" + strconv.FormatInt(int64(to.Term), 16)
}

// QuestionProtocol is the application protocol of connections between servers that carry requests other than writes.
const QuestionProtocol = Protocol + "questions/"

// QuestionConfig returns the TLS configuration for either side of one QuestionProtocol connection.
func (t Trust) QuestionConfig() (*tls.Config, error) { return t.config(QuestionProtocol) }

// handshake performs the TLS handshake on nc. side is tls.Client or tls.Server.
func (t Trust) handshake(ctx context.Context, nc net.Conn, side func(net.Conn, *tls.Config) *tls.Conn, to record.Head,
) (*tls.Conn, error) {
	config, err := t.config(protocol(to))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn := side(nc, config)
	return conn, conn.HandshakeContext(ctx)
}
