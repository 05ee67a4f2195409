package link

import (
	"bufio"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
)

// echo answers every line with itself.
func echo(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() {
				defer conn.Close()
				_, _ = io.Copy(conn, conn)
			})
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		running.Wait()
	})
	return listener.Addr().String()
}

type client struct {
	t *testing.T
	net.Conn
	in *bufio.Reader
}

func dial(t *testing.T, l *Link) *client {
	t.Helper()
	conn, err := net.Dial("tcp", l.Addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &client{t, conn, bufio.NewReader(conn)}
}

func (c *client) say(text string) {
	c.t.Helper()
	if _, err := io.WriteString(c, text+"\n"); err != nil {
		c.t.Fatal(err)
	}
}

// dead reports whether a new connection is reset, at once or as soon as it is used.
func dead(t *testing.T, l *Link) bool {
	t.Helper()
	conn, err := net.Dial("tcp", l.Addr())
	if err != nil {
		return true
	}
	defer conn.Close()
	if err := conn.SetReadDeadline(time.Now().Add(long)); err != nil {
		t.Fatal(err)
	}
	_, err = conn.Read(make([]byte, 1))
	var timeout net.Error
	return err != nil && !(errors.As(err, &timeout) && timeout.Timeout())
}

// hear returns the next line; "" if there is none for so long.
func (c *client) hear(patience time.Duration) string {
	c.t.Helper()
	if err := c.SetReadDeadline(time.Now().Add(patience)); err != nil {
		c.t.Fatal(err)
	}
	line, err := c.in.ReadString('\n')
	var timeout net.Error
	if err != nil && !(errors.As(err, &timeout) && timeout.Timeout()) {
		return err.Error()
	}
	return strings.TrimSpace(line)
}

const (
	long  = 20 * time.Second
	short = 50 * time.Millisecond
)

func start(t *testing.T, o Options) *Link {
	t.Helper()
	l, err := New(echo(t), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}

func TestWhatIsHeldBackArrivesInOrder(t *testing.T) {
	for name, rule := range map[string]Rule{
		"up":   {Up: Way{Cut: true}},
		"down": {Down: Way{Cut: true}},
		"both": {Up: Way{Cut: true}, Down: Way{Cut: true}},
	} {
		t.Run(name, func(t *testing.T) {
			l := start(t, Options{})
			c := dial(t, l)
			c.say("1")
			if got := c.hear(long); got != "1" || l.Bites() != 0 {
				t.Fatalf("%q, %d bites", got, l.Bites())
			}
			l.Set(rule)
			c.say("2")
			if got := c.hear(short); got != "" {
				t.Errorf("%q went through", got)
			}
			if l.Bites() == 0 {
				t.Error("the rule did not bite")
			}
			c.say("3")
			l.Heal()
			for _, want := range []string{"2", "3"} {
				if got := c.hear(long); got != want {
					t.Errorf("%q, want %q", got, want)
				}
			}
		})
	}
}

func TestSlowLinksLoseNothing(t *testing.T) {
	for name, way := range map[string]Way{"delay": {Delay: 20 * time.Millisecond, Jitter: 10 * time.Millisecond}, "trickle": {Rate: 100_000}} {
		t.Run(name, func(t *testing.T) {
			l := start(t, Options{})
			l.Set(Rule{Up: way, Down: way})
			c := dial(t, l)
			want := strings.Repeat("abcdefgh", 500)
			c.say(want)
			if got := c.hear(long); got != want {
				t.Errorf("%d bytes of %d: %q", len(got), len(want), got)
			}
			if l.Bites() == 0 {
				t.Error("the rule did not bite")
			}
		})
	}
}

func TestReset(t *testing.T) {
	l := start(t, Options{})
	c := dial(t, l)
	c.say("1")
	c.hear(long)
	l.Set(Rule{Reset: true})
	if got := c.hear(long); !strings.Contains(got, "reset") {
		t.Errorf("%q", got)
	}
	if !dead(t, l) {
		t.Error("a new one lives")
	}
	l.Heal()
	c = dial(t, l)
	c.say("2")
	if got := c.hear(long); got != "2" {
		t.Errorf("healed: %q", got)
	}
}

func TestHang(t *testing.T) {
	l := start(t, Options{})
	l.Set(Rule{Hang: true})
	c := dial(t, l)
	c.say("1")
	if got := c.hear(short); got != "" || l.Bites() != 1 {
		t.Errorf("%q, %d bites", got, l.Bites())
	}
}
