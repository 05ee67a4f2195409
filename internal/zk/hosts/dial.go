package hosts

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

// choiceKey is a host:port, used as the context key for the choice of its address.
type choiceKey string

// A addressChoice selects the address of a host to which Dial connects.
type addressChoice func(ctx context.Context, host string) (ip string, err error)

func withChoice(ctx context.Context, name string, c addressChoice) context.Context {
	return context.WithValue(ctx, choiceKey(withPort(name)), c)
}

// pin returns a context in which Dial connects to the address of s.
func pin(ctx context.Context, s Server) context.Context {
	return withChoice(ctx, s.Name, func(_ context.Context, host string) (string, error) {
		return cmp.Or(s.IP, host), nil
	})
}

// Dial is a DialFunc. It connects to the address that this package has selected in ctx, or else to any that accepts.
func Dial(ctx context.Context, network, name string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(name) // the dialer reports an invalid name
	if _, err := netip.ParseAddr(host); err == nil || host == "" || network != "tcp" {
		return new(net.Dialer).DialContext(ctx, network, name)
	}
	choose, selected := ctx.Value(choiceKey(name)).(addressChoice)
	if !selected {
		return dialAny(ctx, name)
	}
	ip, err := choose(ctx, host)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(ip, port))
}

func dialAny(ctx context.Context, name string) (net.Conn, error) {
	var winner net.Conn
	var first sync.Once
	search := New([]string{name}, Dial).Search(Options{
		HeadStart: 250 * time.Millisecond,
		Handshake: func(_ context.Context, _ Server, c net.Conn) error {
			first.Do(func() { winner = c })
			if winner != c {
				_ = c.Close()
			}
			return nil
		},
		GiveUp: Faults.Conclusive,
	})
	if search.Run(ctx) {
		return winner, nil
	}
	if ctx.Err() != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
	}
	return nil, search.Faults()[0].Err
}

// Each calls ask for all addresses of a name at once, and returns the results, sorted by address. ask must dial the
// name with its context. If it does not use Dial for that, it is called only once.
func Each[T any](ctx context.Context, name string, ask func(context.Context) T) []T {
	var ips []string
	var others []T
	var asking sync.WaitGroup
	first := ask(withChoice(ctx, name, func(dialing context.Context, host string) (_ string, err error) {
		if ips != nil {
			return ips[0], nil
		}
		ips, err = lookUp(dialing, host)
		if err != nil {
			return "", err
		}
		slices.Sort(ips)
		others = make([]T, len(ips)-1)
		for i, ip := range ips[1:] {
			asking.Go(func() { others[i] = ask(pin(ctx, Server{name, ip})) })
		}
		return ips[0], nil
	}))
	asking.Wait()
	return append([]T{first}, others...)
}

// Any is like Each, but returns nil as soon as one call does. Otherwise it returns the distinct errors, joined in one
// line.
func Any(ctx context.Context, name string, ask func(context.Context) error) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	errs := Each(ctx, name, func(ctx context.Context) error {
		err := ask(ctx)
		if err == nil {
			stop()
		}
		return err
	})
	if slices.Contains(errs, nil) {
		return nil
	}
	all := errs[0]
	for _, err := range errs[1:] {
		if !strings.Contains(all.Error(), err.Error()) {
			all = fmt.Errorf("%w; at another address: %w", all, err)
		}
	}
	return all
}
