package zkcli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// ErrPrinted means that some commands failed, and that Run has already printed their errors.
var ErrPrinted = errors.New("some commands failed")

// ErrNoCommand means that a command does not exist.
var ErrNoCommand = errors.New("Command not found")

// Options describes the quorum to connect to and the commands to run.
type Options struct {
	// Client says how to connect; its CallTimeout bounds each answer.
	Client zkclient.Options
	// Watching is how long `watch` waits for events. With 0 it waits until it is interrupted.
	Watching time.Duration
	// Past means that the tree is a read-only view of the past.
	Past bool
	// Command is a single command to run. If it is empty, commands are read from In.
	Command []string
	// In supplies commands, one per line. Terminal means that a user types them.
	In       io.Reader
	Terminal bool
	// Progress turns on progress messages on Err.
	Progress bool
	Out, Err io.Writer
	// KeepGoing continues with the next line of In after a command has failed.
	KeepGoing bool
	// Format, if not nil, prints the result of Command, which it receives as JSON.
	Format func(w io.Writer, found []byte) error
	// History is the file for the prompt's history. If it is empty, the history is not saved.
	History string
	// Probe, if not nil, runs before connecting. It fails quickly and with advice if no server is reachable.
	Probe func(ctx context.Context, servers []string) error
}

// shell holds the state of one Run.
type shell struct {
	o        Options
	out      *output
	session  *zkclient.Session // nil until a command needs it, and after close
	host     string            // for the prompt and for messages
	history  []string          // the commands of this run, numbered as for redo
	muted    atomic.Bool
	eventsMu sync.Mutex          // guards events
	events   chan zkclient.Event // receives events while watch runs; otherwise nil
	closed   bool                // after close, only connect opens a session
	result   any                 // the result, for Options.Format
	clusters map[znode.Path]bool // the parent znodes of the clusters seen so far
	quit     bool
}

// Run runs Options.Command, a prompt or a script. It returns ErrPrinted if it has already printed the errors.
func Run(ctx context.Context, o Options) error {
	s := &shell{o: o, out: newOutput(o.Out), host: strings.Join(o.Client.Servers, ",")}
	defer s.close()
	switch {
	case len(o.Command) > 0:
		return printable(s.runOnce(ctx, o.Command))
	case o.Terminal:
		return printable(s.runPrompt(ctx))
	}
	return printable(s.script(ctx))
}

// runOnce runs a single command.
func (s *shell) runOnce(ctx context.Context, words []string) error {
	err := s.run(ctx, words)
	if err == nil && s.o.Format != nil && s.result != alreadyPrinted {
		if s.result == nil {
			s.result = map[string]bool{"ok": true}
		}
		var body []byte
		if body, err = json.Marshal(s.result); err == nil {
			err = s.o.Format(s.out, []byte(escapeControls(string(body))))
		}
	}
	return errors.Join(err, s.out.flush())
}

// alreadyPrinted is the value of shell.result for a command that has printed its own result.
var alreadyPrinted any = struct{ printed bool }{true}

// logf prints a message on Options.Err.
func (s *shell) logf(format string, args ...any) {
	_ = s.out.flush() // keep the order of the output; the command's own flush reports errors
	_, _ = io.WriteString(s.o.Err, escapeControls(fmt.Sprintf(format, args...))+"\n")
}

// open returns the session, and connects first if there is none yet.
func (s *shell) open(ctx context.Context) (*zkclient.Session, error) {
	if s.session != nil {
		if err := context.Cause(s.session.Context()); err != nil {
			return nil, fmt.Errorf("%w; `connect` opens another", err)
		}
		return s.session, nil
	}
	if s.closed {
		return nil, errors.New("Not connected; run `connect`")
	}
	return s.connect(ctx)
}

func (s *shell) connect(ctx context.Context) (*zkclient.Session, error) {
	s.close()
	o := s.o.Client
	o.OnEvent, o.OnConnection = s.handleEvent, s.onConnection()
	starting, cancel := context.WithTimeout(ctx, o.CallTimeout)
	defer cancel()
	if o.Dial == nil && s.o.Probe != nil {
		if err := s.o.Probe(starting, o.Servers); err != nil {
			return nil, err
		}
	}
	session, err := zkclient.Connect(starting, o)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return nil, fmt.Errorf("%s opened no session within %v (--timeout): %w",
			s.host, o.CallTimeout, hosts.Cause(err))
	}
	if err != nil {
		return nil, explain(err)
	}
	s.closed = false
	s.session, s.clusters = session, map[znode.Path]bool{}
	return session, nil
}

// onConnection returns a callback that reports lost and restored connections at the prompt, or nil without a prompt.
func (s *shell) onConnection() func(error) {
	if !s.o.Terminal || len(s.o.Command) > 0 {
		return nil
	}
	first := true // the session never calls it concurrently
	return func(why error) {
		switch {
		case why != nil:
			s.out.event("\nthe connection broke; trying again\n")
		case !first:
			s.out.event("\nconnected again\n")
		}
		first = false
	}
}

func (s *shell) close() {
	if s.session != nil {
		s.session.Close()
		s.session = nil
	}
}
