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
// It asks ruok first, because zetcd takes any other word for the length of a request, and allocates 2 GB for it. A
// ZooKeeper that allows ruok passes even without a majority, and the attempt to open a session then finds that out.
func (c *Credentials) Probe(ctx context.Context, servers []string, timeout time.Duration) error {
	return c.probeAll(ctx, servers, timeout, "ruok", "srvr")
}

// probeAll is Probe with the first of the four-letter words that a server allows.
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
	conn, refused := c.Access().Dial(ctx, "tcp", address)
	if refused == nil {
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { conn.Close() })()
		answer, err = c.ask(ctx, conn, words[0], address, limit)
	}
	var name *net.DNSError
	var fault *access.Error
	var late net.Error
	switch {
	case errors.As(errors.Join(refused, err), &fault):
		return fmt.Errorf("%s: %w", server, Advise(fault))
	case errors.Is(refused, kerberos.ErrKDC):
		return refused
	case errors.As(refused, &name):
		return fmt.Errorf("--zk %s: no such host %q", server, name.Name)
	case errors.Is(refused, syscall.ECONNREFUSED):
		return fmt.Errorf("%w at %s", errNoListener, server)
	case refused != nil && ctx.Err() != nil:
		return fmt.Errorf("%s did not answer within %v (--timeout)", server, timeout)
	case refused != nil:
		return fmt.Errorf("--zk %s: %w", server, refused)
	case len(words) > 1 && strings.Contains(answer, "not in the whitelist"):
		return c.probe(ctx, server, timeout, words[1:])
	case strings.Contains(answer, "not currently serving"), strings.Contains(answer, "Mode: read-only"):
		return fmt.Errorf("%s is running, but serves no clients: hquorum health, or its log, says why", server)
	case answer == "" && (ctx.Err() != nil || errors.As(err, &late) && late.Timeout()): // a pause can end both at once
		return fmt.Errorf("%s accepts connections but did not answer within %v: is it a ZooKeeper, and does its process hang?", server, limit)
	}
	return nil // a server that refuses the word may still accept a session
}

// ask sends a four-letter word. A silent server may expect TLS, because the word is shorter than a TLS record header.
func (c *Credentials) ask(
	ctx context.Context, conn net.Conn, word, address string, limit time.Duration,
) (string, error) {
	start := time.Now()
	_ = conn.SetDeadline(start.Add(limit / 4)) // if this fails, the next call does too
	if _, err := io.WriteString(conn, word); err != nil {
		return "", err
	}
	if plain, ok := conn.(*net.TCPConn); ok { // as nc does, so that a server without words stops waiting for more
		_ = plain.CloseWrite()
	}
	answer := bufio.NewReader(io.LimitReader(conn, 4096))
	if _, err := answer.Peek(1); errors.As(err, new(*access.Error)) {
		return "", err
	} else if err != nil && !c.usesTLS() {
		ctx, cancel := context.WithTimeout(ctx, limit/4)
		defer cancel()
		if access.Secure(ctx, address) {
			return "", &access.Error{Kind: access.ErrSecure}
		}
	}
	_ = conn.SetDeadline(start.Add(limit))
	text, err := io.ReadAll(answer)
	return string(text), err
}
