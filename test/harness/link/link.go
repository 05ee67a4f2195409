package link

import (
	"cmp"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Way is what happens to one direction. The zero value passes everything on at once.
type Way struct {
	Cut    bool          // hold everything back
	Delay  time.Duration // of every piece
	Jitter time.Duration // at most so much more or less
	Rate   int           // bytes a second; 0: no limit
}

func (w Way) bites() bool { return w != Way{} }

// Rule is a fault of a Link. The zero value is none.
type Rule struct {
	Up, Down Way  // towards the target, and back
	Reset    bool // connections are reset, also those to come
	Hang     bool // connections to come are accepted, and nothing more; those that there are stay as they are
}

// Options of a Link.
type Options struct {
	// Listen is where the Link listens, host:port; empty: at a free port of 127.0.0.1.
	Listen string
}

// Link is a listener that passes its connections on.
type Link struct {
	listener net.Listener
	running  sync.WaitGroup
	bites    atomic.Int64

	mu      sync.Mutex
	target  string
	rule    Rule
	changed chan struct{} // closed, and made anew, when rule or closed changes
	conns   map[*conn]bool
	closed  bool
}

// New returns a Link to target (host:port).
func New(target string, o Options) (*Link, error) {
	listener, err := net.Listen("tcp", cmp.Or(o.Listen, "127.0.0.1:0"))
	if err != nil {
		return nil, err
	}
	l := &Link{listener: listener, target: target, changed: make(chan struct{}), conns: map[*conn]bool{}}
	l.running.Go(l.accept)
	return l, nil
}

// Addr is where the Link listens, host:port.
func (l *Link) Addr() string { return l.listener.Addr().String() }

// Set makes r the rule.
func (l *Link) Set(r Rule) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rule = r
	l.change()
	if !r.Reset {
		return
	}
	for c := range l.conns {
		l.bites.Add(1)
		c.reset()
	}
}

// Heal ends the rule: what was held back goes on.
func (l *Link) Heal() { l.Set(Rule{}) }

// Bites counts the pieces and connections that rules have touched so far.
func (l *Link) Bites() int64 { return l.bites.Load() }

// Close ends all connections and waits for them.
func (l *Link) Close() error {
	l.mu.Lock()
	l.closed = true
	l.change()
	for c := range l.conns {
		c.reset()
	}
	l.mu.Unlock()
	err := l.listener.Close()
	l.running.Wait()
	return err
}

// change wakes who waits for a change. l.mu is held.
func (l *Link) change() {
	close(l.changed)
	l.changed = make(chan struct{})
}

// now returns the rule, and what is closed when it changes.
func (l *Link) now() (Rule, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rule, l.changed
}

func (l *Link) accept() {
	for {
		client, err := l.listener.Accept()
		if err != nil {
			return
		}
		c := &conn{link: l, client: client.(*net.TCPConn), done: make(chan struct{})}
		l.mu.Lock()
		closed, rule, target := l.closed, l.rule, l.target
		if !closed {
			l.conns[c] = true
		}
		l.mu.Unlock()
		switch {
		case closed:
			c.reset()
		case rule.Reset:
			l.bites.Add(1)
			c.reset()
			l.forget(c)
		case rule.Hang:
			l.bites.Add(1)
			l.running.Go(c.hang)
		default:
			l.running.Go(func() { c.run(target) })
		}
	}
}

func (l *Link) forget(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.conns, c)
}
