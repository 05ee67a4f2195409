package probe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbaseclient"
	"github.com/hquorum/hquorum/kerberos"
)

// This file connects to a server, and classifies the errors of a visit.

// failure is why a visit has failed.
type failure struct {
	kind   hbasemodel.FailureKind
	detail string
	// pause is how long to wait before the next login. It is 0 unless a login has failed.
	pause time.Duration
}

func skipped(why string) *failure { return &failure{kind: hbasemodel.FailureSkipped, detail: why} }

func timedOut(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}

// callWithRetry makes the first call of a visit, and repeats it once if it times out. A silent server pages somebody at
// once, so a short pause must not count. The times are as long as they can be for a page within a minute of a hang.
func (p *Prober) callWithRetry(ctx context.Context, wasSilent bool, call func(context.Context) error) error {
	err := call(ctx)
	if !timedOut(err) || wasSilent || p.retryTimeout == 0 {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, p.retryTimeout)
	defer cancel()
	return call(ctx)
}

// resolveAndConnect does what a new client does first: it resolves the server's name and connects to its port. The RPC
// connection stays open, so it would not show that either step has stopped working.
func (p *Prober) resolveAndConnect(
	ctx context.Context, by *caller, name payload.ServerName, origin netip.Addr,
) *failure {
	resolving, cancel := context.WithTimeout(ctx, p.deadline)
	defer cancel()
	named, err := p.o.Resolve(resolving, name.Host)
	if dns := (*net.DNSError)(nil); errors.As(err, &dns) && dns.IsNotFound {
		return &failure{kind: hbasemodel.FailureUnresolved, detail: "there is no such host"}
	} else if err != nil {
		return &failure{kind: hbasemodel.FailureUnresolved, detail: "the DNS lookup failed"}
	}
	if p.quorum != nil {
		var guess netip.Addr
		guess, named = dialer.AllowedAddresses(named, origin, p.quorum.Networks)
		switch {
		case guess.IsValid() && p.connect(ctx, by, name, guess, true) == nil:
			return nil
		case len(named) == 0 && origin.IsValid():
			return skipped(fmt.Sprintf("it connects from %s, which is not the address of its name; %s",
				origin, p.quorum.Advice))
		case len(named) == 0:
			return skipped("the quorum does not say where it connects from; " + p.quorum.Advice)
		}
	}
	var f *failure
	for _, ip := range named {
		if f = p.connect(ctx, by, name, ip.Unmap(), false); f == nil {
			break
		}
	}
	return f
}

// connect tries a server's port at one address. If that works, later calls use this address.
func (p *Prober) connect(
	ctx context.Context, by *caller, name payload.ServerName, ip netip.Addr, guessed bool,
) *failure {
	ctx, cancel := context.WithTimeout(ctx, p.deadline/2)
	defer cancel()
	address := netip.AddrPortFrom(ip, name.Port).String()
	c, err := p.o.RPC.Dial(ctx, "tcp", address)
	f := &failure{kind: hbasemodel.FailureUnreachable}
	switch {
	case err == nil:
		_ = c.Close() // nothing was sent
		by.routes.Store(name.Address(), route{address, guessed})
		return nil
	case errors.Is(err, syscall.ECONNREFUSED):
		f.detail = address + " refuses it"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		f.detail = "there is no route to " + address
	case ctx.Err() != nil, os.IsTimeout(err):
		f.detail = address + " does not respond"
	default: // such as too many open files
		return skipped(err.Error())
	}
	return f
}

// failureOf returns the failure that a call's error indicates, or nil if the server is healthy. Most exceptions count
// as answers. answered means that the server has answered before.
func (p *Prober) failureOf(err error, answered bool) *failure {
	silent := func(how string) *failure { return &failure{kind: hbasemodel.FailureSilent, detail: how} }
	var untrusted *hbaseclient.UntrustedError
	switch {
	case errors.As(err, &untrusted):
		return &failure{
			hbasemodel.FailureSkipped, untrusted.Error() + "; " + hbaseclient.TrustAdvice(), loginRetryDelay,
		}
	case hbaserpc.HasClass(err, hbaserpc.AccessDenied, hbaserpc.FatalConnection),
		errors.Is(err, hbaserpc.ErrAuthentication):
		return p.loginFailure(err)
	case hbaserpc.HasClass(err, hbaserpc.CallQueueTooBig):
		return silent("rejects calls, because its call queue is full")
	case hbaserpc.HasClass(err, hbaserpc.ServerAborted):
		return silent("has aborted and does not exit")
	case hbaserpc.HasClass(err, hbaserpc.ServerStopped) && strings.Contains(err.Error(), "File system not available"):
		return silent("rejects calls, because it has lost its file system")
	case err == nil, errors.Is(err, hbaserpc.ErrRemote):
		return nil
	case timedOut(err):
		return silent("did not answer a call within " + textfmt.Duration(p.deadline))
	case answered && errors.Is(err, hbaserpc.ErrTooLarge): // that ends all calls on the connection
		return skipped("one of its replies was larger than 64 MiB")
	case answered:
		return silent("closes connections without an answer")
	case p.o.RPC.TLS != nil:
		return &failure{hbasemodel.FailureSkipped, closedDetail, visitInterval}
	}
	const detail = "it closes the connection, so it may require TLS; see HQUORUM_HBASE_CACERT and HQUORUM_HBASE_CERT"
	return &failure{hbasemodel.FailureSkipped, detail, loginRetryDelay}
}

// loginFailure returns the failure for a refused login. If a new ticket or a repaired keytab can fix it, the login is
// retried at the next visit. Package kerberos limits how often those retries reach the KDC.
func (p *Prober) loginFailure(err error) *failure {
	f := &failure{hbasemodel.FailureSkipped, "hquorum cannot log in (" + err.Error() + ")", visitInterval}
	unreadable := errors.Is(err, kerberos.ErrNoCredentials) || errors.Is(err, kerberos.ErrOptions)
	switch {
	case errors.Is(err, kerberos.ErrKDC), errors.Is(err, kerberos.ErrRefused):
	case unreadable && p.o.RPC.Authentication == hbaserpc.Kerberos:
	case errors.Is(err, kerberos.ErrServer), strings.Contains(err.Error(), "GSS initiate failed"):
		f.detail += "; if a new ticket does not help, check that server's keytab and clock"
	default:
		f.detail += "; for Kerberos, run kinit or set HQUORUM_KEYTAB; for TLS, set HQUORUM_HBASE_CACERT"
		f.pause = loginRetryDelay
	}
	return f
}

const closedDetail = "it has closed a TLS connection; if that persists, check HQUORUM_HBASE_CERT"

// after returns f with its pause adjusted for the previous refusal, which may be nil. A closed connection may be an
// accident, so its pause doubles only if it happens again.
func (f *failure) after(earlier *failure) *failure {
	if earlier == nil || f.detail != closedDetail {
		return f
	}
	return &failure{f.kind, f.detail, min(2*earlier.pause, loginRetryDelay)}
}
