package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/kerberos"
)

// Probe returns nil as soon as one of the servers can serve clients. Otherwise its error says what is wrong with each
// of them. The caller must make ctx end after timeout.
//
// It sends ruok first, because zetcd interprets any other word as the length of a request, and allocates 2 GB for it. A
// ZooKeeper that allows ruok passes even without a majority; opening a session then fails instead.
func (c *Credentials) Probe(ctx context.Context, servers []string, timeout time.Duration) error {
	return c.probeAll(ctx, servers, timeout, "ruok", "srvr")
}

// probeAll is like Probe. It tries the four-letter words in order, until it finds one that the server allows.
func (c *Credentials) probeAll(ctx context.Context, servers []string, timeout time.Duration, words ...string) error {
	ctx, cancel := context.WithCancel(ctx) // stops the remaining probes
	defer cancel()
	results := make(chan error, len(servers))
	for _, s := range servers {
		probe := func(ctx context.Context) error { return c.probe(ctx, s, timeout, words) }
		go func() { results <- hosts.Any(ctx, s, probe) }()
	}
	var problems []string
	hint := ""
	for range servers {
		err := <-results
		if err == nil {
			return nil
		}
		if errors.Is(err, errNoListener) {
			hint = ": name a quorum with --zk host:port,… (or HQUORUM_ZK), or an hquorum server with --admin URL"
		}
		problems = append(problems, err.Error())
	}
	if err := ctx.Err(); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	slices.Sort(problems)
	return errors.New(strings.Join(slices.Compact(problems), "; ") + hint)
}

var errNoListener = errors.New("nothing listens")

// probe returns an error if a quick check shows that a server cannot serve: nothing listens, it does not answer, or it
// says that it does not serve.
func (c *Credentials) probe(ctx context.Context, server string, timeout time.Duration, words []string) error {
	address := server
	if _, _, err := net.SplitHostPort(server); err != nil {
		address = net.JoinHostPort(server, "2181")
	}
	limit := timeout * 9 / 10 // it may be starting; the command itself gives up a moment later
	answer, err := "", error(nil)
	conn, dialErr := c.Access().Dial(ctx, "tcp", address)
	if dialErr == nil {
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { conn.Close() })()
		answer, err = c.sendWord(ctx, conn, words[0], address, limit)
	}
	var name *net.DNSError
	var fault *access.Error
	var netErr net.Error
	switch {
	case errors.As(errors.Join(dialErr, err), &fault):
		return fmt.Errorf("%s: %w", server, Advise(fault))
	case errors.Is(dialErr, kerberos.ErrKDC):
		return dialErr
	case errors.As(dialErr, &name):
		return fmt.Errorf("--zk %s: no such host %q", server, name.Name)
	case errors.Is(dialErr, syscall.ECONNREFUSED):
		return fmt.Errorf("%w at %s", errNoListener, server)
	case dialErr != nil && ctx.Err() != nil:
		return fmt.Errorf("%s did not answer within %v (--timeout)", server, timeout)
	case dialErr != nil:
		return fmt.Errorf("--zk %s: %w", server, dialErr)
	case len(words) > 1 && strings.Contains(answer, "not in the whitelist"):
		return c.probe(ctx, server, timeout, words[1:])
	case strings.Contains(answer, "not currently serving"), strings.Contains(answer, "Mode: read-only"):
		return fmt.Errorf("%s is running, but serves no clients: hquorum health, or its log, says why", server)
	case answer == "" && (ctx.Err() != nil || errors.As(err, &netErr) && netErr.Timeout()): // a pause can expire both
		return fmt.Errorf("%s accepts connections but did not answer within %v: is it a ZooKeeper, and does its process hang?", server, limit)
	}
	return nil // a server that refuses the word may still accept a session
}

// sendWord sends a four-letter word, and returns the response. If the server does not respond, sendWord checks whether
// it expects TLS: such a server keeps waiting, because the word is shorter than a TLS record header.
func (c *Credentials) sendWord(
	ctx context.Context, conn net.Conn, word, address string, limit time.Duration,
) (string, error) {
	start := time.Now()
	_ = conn.SetDeadline(start.Add(limit / 4)) // if this fails, the next call does too
	if _, err := io.WriteString(conn, word); err != nil {
		return "", err
	}
	if plain, ok := conn.(*net.TCPConn); ok { // as nc does, so that a server without four-letter words stops waiting
		_ = plain.CloseWrite()
	}
	response := bufio.NewReader(io.LimitReader(conn, 4096))
	if _, err := response.Peek(1); errors.As(err, new(*access.Error)) {
		return "", err
	} else if err != nil && !c.usesTLS() {
		ctx, cancel := context.WithTimeout(ctx, limit/4)
		defer cancel()
		if access.Secure(ctx, address) {
			return "", &access.Error{Kind: access.ErrSecure}
		}
	}
	_ = conn.SetDeadline(start.Add(limit))
	text, err := io.ReadAll(response)
	return string(text), err
}
