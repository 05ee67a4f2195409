package hosts

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// network has the name "zk". The first word of each of its addresses says what that address does.
type network struct {
	*List
	zone sync.Map // a host that is missing gets no answer
}

func newNetwork(ips ...string) *network {
	n := &network{List: New([]string{"zk:2181"}, func(ctx context.Context, _, name string) (net.Conn, error) {
		ip, err := ctx.Value(choiceKey(name)).(addressChoice)(ctx, "zk")
		switch {
		case strings.HasPrefix(ip, "dead"):
			<-ctx.Done()
			return nil, ctx.Err()
		case strings.HasPrefix(ip, "refuses"):
			return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		}
		return nil, err
	})}
	n.zone.Store("zk", ips)
	n.lookUp = func(ctx context.Context, host string) ([]string, error) {
		if ips, known := n.zone.Load(host); known {
			return ips.([]string), nil
		}
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return n
}

func fakeHandshake(ctx context.Context, s Server, _ net.Conn) error {
	if strings.HasPrefix(s.IP, "hung") {
		<-ctx.Done()
	}
	return ctx.Err()
}

// finds checks the address that a search finds within a minute, or else its error.
func (n *network) finds(t *testing.T, want string, after time.Duration) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	search := n.Search(Options{HeadStart: time.Second, Handshake: fakeHandshake, GiveUp: Faults.Conclusive})
	began := time.Now()
	found := search.Run(ctx)
	got := n.last.IP
	if !found {
		got = search.Faults().Error()
	}
	if took := time.Since(began); got != want || took != after {
		t.Errorf("got %q after %v; want %q after %v", got, took, want, after)
	}
}

func TestEveryAddressIsTried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		newNetwork("refuses", "well").finds(t, "well", 0)
		newNetwork("dead", "hung", "well").finds(t, "well", 2*time.Second)
		newNetwork("refuses").finds(t, "zk:2181 (refuses): connection refused", 0)
		newNetwork("hung", "refuses", "dead").finds(t, "zk:2181 (dead): it has not accepted the connection; "+
			"zk:2181 (hung): it accepts connections, but opens no session; zk:2181 (refuses): connection refused",
			time.Minute)
	})
}

func TestLeftServerComesLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a", "b")
		n.finds(t, "a", 0)
		n.finds(t, "b", 0)
		n.zone.Store("zk", []string{"b", "refuses"})
		n.finds(t, "b", 0)
	})
}

func TestNamesAreLookedUpAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("hung", "refuses")
		time.AfterFunc(1050*time.Millisecond, func() { n.zone.Store("zk", []string{"new"}) })
		n.finds(t, "new", time.Second+MinPause)
		n.zone.Clear()
		n.finds(t, "new", refreshWait)
	})
}

func TestUselessAddressesAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("refuses")
		n.finds(t, "zk:2181 (refuses): connection refused", 0)
		n.zone.Clear()
		n.finds(t, "zk:2181: it has not accepted the connection", time.Minute)
	})
}

func TestParseSplitsListsAndAddsTheDefaultPort(t *testing.T) {
	got := Parse([]string{"zk1:2181, zk2 ,", "", "::1,[::2], [::3]:1"})
	if want := []string{"zk1:2181", "zk2:2181", "[::1]:2181", "[::2]:2181", "[::3]:1"}; !slices.Equal(got, want) {
		t.Errorf("Parse() = %q; want %q", got, want)
	}
}

func TestDialByName(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	name := strings.Replace(l.Addr().String(), "127.0.0.1", "localhost", 1)
	dial := func(ctx context.Context) error {
		c, err := Dial(ctx, "tcp", name)
		if err != nil {
			return err
		}
		return c.Close()
	}
	if err := errors.Join(dial(t.Context()), Any(t.Context(), name, dial), l.Close()); err != nil {
		t.Errorf("dialing a listener: got %v; want no error", err)
	}
	for _, err := range []error{dial(t.Context()), Any(t.Context(), name, dial)} {
		if !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("dialing a closed port: got %v; want a refusal", err)
		}
	}
}
