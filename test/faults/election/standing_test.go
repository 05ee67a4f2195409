package election

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

// candidate is a Go candidate in this process.
type candidate struct {
	s        *stage
	name     payload.ServerName
	session  *quorum.Session
	election *election.Election
	life     *judge.Life
	terms    chan *election.Term // size 1
}

func (s *stage) candidate(host string, port uint16) *candidate {
	return &candidate{s: s, name: payload.ServerName{Host: host, Port: port, StartCode: time.Now().UnixMilli()}}
}

// stand begins a campaign with a session of its own.
func (c *candidate) stand() {
	s := c.s
	var err error
	c.session, err = quorum.Connect(s.ctx, quorum.Options{Servers: []string{s.quorum.Addr()}, Timeout: interopTimeout})
	s.must(err)
	c.election, err = election.New(election.Options{
		Client: c.session, Parent: "/hbase", Server: c.name, Etcd: s.client,
	})
	s.must(err)
	s.note(func(h *judge.History, at time.Duration) {
		c.life = &judge.Life{
			Name: c.name.String(), Address: fmt.Sprintf("%s:%d", c.name.Host, c.name.Port), Session: c.session.ID(), Queues: true,
			From: at, Closed: judge.Never, Killed: judge.Never, Paused: judge.Never,
		}
		h.Lives = append(h.Lives, c.life)
	})
	c.terms = make(chan *election.Term, 1)
	s.writing.Go(func() {
		term, err := c.election.Campaign(s.ctx)
		if err != nil {
			if !errors.Is(err, election.ErrClosed) {
				s.t.Error(err)
			}
			return
		}
		c.terms <- term
		c.write(term)
	})
	s.t.Cleanup(c.withdraw)
}

// withdraw closes the session.
func (c *candidate) withdraw() {
	c.s.note(func(_ *judge.History, at time.Duration) {
		if c.life.Closed == judge.Never {
			c.life.Closed = at
		}
	})
	c.election.Close()
	c.session.Close()
}

// office waits for the candidate to be in office.
func (c *candidate) office(limit time.Duration) *election.Term {
	c.s.t.Helper()
	select {
	case term := <-c.terms:
		return term
	case <-time.After(limit):
		c.s.t.Fatalf("%s is not in office after %v", c.name, limit)
		return nil
	}
}

// write writes under the fence until a while after the term.
func (c *candidate) write(term *election.Term) {
	s := c.s
	t := &judge.Term{Life: c.life, Epoch: term.Epoch(), Lost: judge.Never}
	s.note(func(h *judge.History, at time.Duration) {
		t.Won = at
		h.Terms = append(h.Terms, t)
	})
	fence, err := term.Fence()
	if err != nil {
		s.t.Error(err)
		return
	}
	lost := term.Lost()
	late := 0
	for n := 0; late < 50; n++ {
		w := judge.Write{Epoch: term.Epoch(), Key: fmt.Sprintf("/interop-app/%d/%d", term.Epoch(), n), Answer: judge.Unknown}
		resp, err := s.client.Txn(s.ctx).If(fence...).Then(clientv3.OpPut(w.Key, c.name.String())).Commit()
		if err == nil {
			w.Answer, w.Rev = judge.Refused, resp.Header.Revision
			if resp.Succeeded {
				w.Answer = judge.Landed
			}
		}
		s.note(func(h *judge.History, _ time.Duration) { h.Writes = append(h.Writes, w) })
		if lost == nil {
			late++
		}
		select {
		case <-lost:
			lost = nil
			s.note(func(_ *judge.History, at time.Duration) { t.Lost, t.Cause = at, causeOf(term.Reason()) })
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func causeOf(err error) judge.Cause {
	switch {
	case errors.Is(err, election.ErrResigned):
		return judge.Resigned
	case errors.Is(err, election.ErrDeposed):
		return judge.Deposed
	case errors.Is(err, election.ErrSession):
		return judge.Session
	default:
		return judge.Doubt
	}
}

// resign hands over, and withdraws.
func (s *stage) resign(c *candidate, term *election.Term) {
	s.note(func(h *judge.History, at time.Duration) {
		h.Acts = append(h.Acts, judge.Act{Kind: judge.Resign, Session: c.life.Session, From: at, To: judge.Never})
	})
	s.must(term.Resign(s.ctx))
	c.withdraw()
}

// lasts says that a term goes on.
func (s *stage) lasts(term *election.Term) {
	s.t.Helper()
	if err := term.Reason(); err != nil {
		s.t.Errorf("the term is lost: %v", err)
	}
	if !s.holds(term) {
		s.t.Error("a write of the term in office is refused")
	}
}

// overFor says that a term is over, as far as etcd is concerned.
func (s *stage) overFor(term *election.Term) {
	s.t.Helper()
	if s.holds(term) {
		s.t.Error("a write of a term that is over has landed")
	}
}

func (s *stage) holds(term *election.Term) bool {
	fence, err := term.Fence()
	s.must(err)
	resp, err := s.client.Txn(s.ctx).If(fence...).Commit()
	s.must(err)
	return resp.Succeeded
}

// process is a Go candidate in a process of its own.
type process struct {
	s     *stage
	cmd   *exec.Cmd
	lines chan string // size 4096; closed at the end
}

func (s *stage) holder() *process {
	binary := filepath.Join(s.t.TempDir(), "holder")
	if out, err := exec.Command("go", "build", "-o", binary, "./holder").CombinedOutput(); err != nil {
		s.t.Fatalf("%v\n%s", err, out)
	}
	p := &process{s: s, lines: make(chan string, 4096)}
	p.cmd = exec.Command(binary, "-quorum", s.quorum.Addr(), "-etcd", s.etcd.Endpoint(), "-port", "17003", "-timeout", interopTimeout.String())
	p.cmd.Stderr = os.Stderr
	out, err := p.cmd.StdoutPipe()
	s.must(err)
	s.must(p.cmd.Start())
	s.writing.Go(func() {
		defer close(p.lines)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			p.lines <- lines.Text()
		}
		_ = p.cmd.Wait()
	})
	s.t.Cleanup(func() { _ = p.cmd.Process.Kill() })
	return p
}

// await waits for a line that begins so.
func (p *process) await(begin string, limit time.Duration) {
	p.s.t.Helper()
	p.awaitAll(limit, begin)
}

// awaitAll waits for lines that begin so, in any order.
func (p *process) awaitAll(limit time.Duration, begins ...string) {
	p.s.t.Helper()
	timeout := time.After(limit)
	for len(begins) > 0 {
		select {
		case line, ok := <-p.lines:
			if !ok {
				p.s.t.Fatalf("the process ended before %q", begins)
			}
			begins = slices.DeleteFunc(begins, func(begin string) bool { return strings.HasPrefix(line, begin) })
		case <-timeout:
			p.s.t.Fatalf("the process did not say %q within %v", begins, limit)
		}
	}
}

// skip forgets what it has said.
func (p *process) skip() {
	for {
		select {
		case <-p.lines:
		default:
			return
		}
	}
}
