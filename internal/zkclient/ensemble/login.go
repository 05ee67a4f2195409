package ensemble

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/zk/jute"
)

// This file authenticates to the servers of an ensemble in the way they authenticate to each other
// (quorum.auth.enableSasl).

// errLoginRefused means that a server has rejected the login.
var errLoginRefused = errors.New("the ensemble refuses the login (SASL) of its members")

// LoginDialer is a Dialer that logs in on each connection.
type LoginDialer struct {
	Dialer
	// Begin starts a SASL exchange with the server on host.
	Begin func(ctx context.Context, host string) (access.Exchange, error)
}

// loginTimeout limits how long the server may take over a login.
const loginTimeout = 15 * time.Second

// DialContext implements Dialer.
func (d LoginDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := d.Dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	host, _, err := net.SplitHostPort(address)
	if err == nil {
		err = conn.SetDeadline(time.Now().Add(loginTimeout))
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	if err == nil {
		err = d.login(ctx, conn, host)
	}
	if !stop() {
		return nil, errors.Join(ctx.Err(), err)
	}
	if err = errors.Join(err, conn.SetDeadline(time.Time{})); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// The status codes in the packets of an exchange (QuorumAuth.Status).
const (
	stepInProgress = 0
	stepDone       = 1
	stepRefused    = -1
)

// stepMagic begins each packet of an exchange.
const stepMagic = 0x5f2435013501edcc

func (d LoginDialer) login(ctx context.Context, conn net.Conn, host string) error {
	exchange, err := d.Begin(ctx, host)
	if err != nil {
		return err
	}
	in := jute.NewReader(conn)
	answer, done, err := exchange.Step(nil)
	for err == nil {
		b := jute.AppendBuffer(jute.AppendInt(jute.AppendLong(nil, stepMagic), stepInProgress), answer)
		if _, err := conn.Write(b); err != nil {
			return err
		}
		magic, status, token := in.Long(), in.Int(), in.Buffer()
		switch {
		case in.Err() != nil:
			return fmt.Errorf("%w: %w", errLoginRefused, in.Err()) // a server that expects no login also hangs up
		case magic != stepMagic || status == stepRefused:
			return fmt.Errorf("%w: its log says why", errLoginRefused)
		case done && status == stepDone:
			return nil
		}
		if answer, done, err = exchange.Step(token); err == nil && status == stepDone {
			if done && answer == nil {
				return nil
			}
			return fmt.Errorf("%w: it ended before the server had proved its identity", errLoginRefused)
		}
	}
	return err
}
