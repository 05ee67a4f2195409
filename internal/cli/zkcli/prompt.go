package zkcli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"

	"github.com/peterh/liner"
)

// runPrompt runs what somebody types.
func (s *shell) runPrompt(ctx context.Context) error {
	if _, err := s.open(ctx); err != nil {
		return err
	}
	// At the prompt Ctrl-C is a key; else it ends the command, and never this process.
	idle := make(chan os.Signal, 1)
	signal.Notify(idle, os.Interrupt)
	defer signal.Stop(idle)
	line := liner.NewLiner()
	defer func() { _ = line.Close() }() // gives the terminal its mode back, as far as it can
	line.SetCtrlCAborts(true)
	line.SetTabCompletionStyle(liner.TabPrints)
	line.SetWordCompleter(func(text string, at int) (string, []string, string) {
		return s.complete(ctx, text, at)
	})
	s.readHistory(line)
	defer s.writeHistory(line)
	s.out.event("Welcome to ZooKeeper's commands at hquorum. `help` lists them; Tab completes them, and znode paths.\n")
	for !s.quit {
		text, err := prompt(ctx, line, s.prompt())
		switch {
		case errors.Is(err, liner.ErrPromptAborted):
			continue
		case errors.Is(err, io.EOF):
			s.out.event("\n")
			return nil
		case err != nil:
			return err
		}
		if err := s.runInterruptible(ctx, text); err != nil {
			s.logf("%v", printable(err))
		}
		if !secret(text) && strings.TrimSpace(text) != "" {
			line.AppendHistory(text)
		}
	}
	return nil
}

// Typed says whether somebody types what is read from in.
func Typed(in io.Reader) bool {
	if in != os.Stdin {
		return false // the prompt reads nothing else
	}
	_, err := liner.TerminalMode()
	return err == nil
}

// runInterruptible runs a line that Ctrl-C interrupts.
func (s *shell) runInterruptible(ctx context.Context, text string) error {
	running, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	err := s.runLine(running, text)
	if err != nil && running.Err() != nil {
		return errors.New("interrupted")
	}
	return err
}

// prompt reads a line. Nothing ends a read of a terminal: if ctx does, the goroutine
// is left to the end of the process, which is near.
func prompt(ctx context.Context, line *liner.State, text string) (string, error) {
	type answer struct {
		text string
		err  error
	}
	read := make(chan answer, 1)
	go func() {
		text, err := line.Prompt(text)
		read <- answer{text, err}
	}()
	select {
	case a := <-read:
		return a.text, a.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func (s *shell) prompt() string {
	state := "CLOSED"
	if s.session != nil && s.session.Context().Err() == nil {
		state = "CONNECTING"
		if online, _, _ := s.session.Connected(); online {
			state = "CONNECTED"
		}
	}
	return fmt.Sprintf("[zk: %s(%s) %d] ", s.host, state, len(s.history))
}

// secret says that a line holds credentials.
func secret(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "addauth") }

// readHistory reads the history, which is no loss where it cannot be.
func (s *shell) readHistory(line *liner.State) {
	if f, err := os.Open(s.o.History); err == nil {
		_, _ = line.ReadHistory(f)
		f.Close()
	}
}

// writeHistory writes the history.
func (s *shell) writeHistory(line *liner.State) {
	if s.o.History == "" {
		return
	}
	err := os.MkdirAll(filepath.Dir(s.o.History), 0o700)
	if err == nil {
		var f *os.File
		if f, err = os.OpenFile(s.o.History, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600); err == nil {
			_, err = line.WriteHistory(f)
			err = errors.Join(err, f.Close())
		}
	}
	if err != nil {
		s.logf("cannot save the history: %v", err)
	}
}
