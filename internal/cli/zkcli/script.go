package zkcli

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/internal/base/input"
)

// runLine runs a line, which may be empty or a comment.
func (s *shell) runLine(ctx context.Context, line string) error {
	if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
		return nil
	}
	line, err := s.expandRedo(line)
	if err != nil {
		return err
	}
	s.history = append(s.history, line)
	words, err := split(line)
	if err != nil {
		return err
	}
	return errors.Join(s.run(ctx, words), s.out.flush())
}

// script runs the commands in Options.In, one per line.
func (s *shell) script(ctx context.Context) error {
	lines := bufio.NewScanner(input.NewReader(s.o.In))
	lines.Buffer(nil, 64<<20) // data may be long
	lines.Split(scanLongLines())
	failed := false
	for n := 1; lines.Scan() && !s.quit && ctx.Err() == nil; n++ {
		if zero := bytes.IndexByte(lines.Bytes(), 0); zero == 0 || zero == 1 { // later ones may be data
			return fmt.Errorf("line %d: %w", n, input.ErrBinary)
		}
		if _, odd := input.Check(lines.Bytes()); odd != nil && !strings.HasPrefix(strings.TrimSpace(lines.Text()), "#") {
			s.logf("warning: line %d: %v; its bytes are taken as they are", n, odd)
		}
		err := s.runLine(ctx, lines.Text())
		switch {
		case err == nil:
		case ctx.Err() != nil:
			return ctx.Err()
		case !s.o.KeepGoing:
			return fmt.Errorf("line %d: %w", n, err)
		default:
			failed = true
			s.logf("line %d: %v", n, printable(err))
		}
	}
	if failed {
		return ErrPrinted
	}
	return errors.Join(lines.Err(), ctx.Err())
}

// scanLongLines is like bufio.ScanLines, but does not search a line from its start after each small read.
func scanLongLines() bufio.SplitFunc {
	searched := 0
	return func(data []byte, atEOF bool) (int, []byte, error) {
		if !atEOF && bytes.IndexByte(data[searched:], '\n') < 0 {
			searched = len(data)
			return 0, nil, nil
		}
		searched = 0
		return bufio.ScanLines(data, atEOF)
	}
}

// expandRedo replaces "redo N" with line N of the history.
func (s *shell) expandRedo(line string) (string, error) {
	words := strings.Fields(line)
	if words[0] != "redo" || len(words) != 2 {
		return line, nil
	}
	n, err := strconv.Atoi(words[1])
	if err != nil || n < 0 || n >= len(s.history) {
		return "", fmt.Errorf("Command index out of range: %s; `history` shows the numbers", words[1])
	}
	return s.history[n], nil
}

func redo(context.Context, *call) error {
	return errors.New("there is nothing to redo") // expandRedo has replaced every valid redo
}

// maxHistoryLines is how many commands history shows.
const maxHistoryLines = 11

func history(_ context.Context, c *call) error {
	for i := max(len(c.history)-maxHistoryLines, 0); i < len(c.history); i++ {
		c.print("%d - %s", i, c.history[i])
	}
	return nil
}

func connect(ctx context.Context, c *call) error {
	if len(c.args) > 0 {
		servers := strings.Split(c.args[0], ",")
		if slices.Contains(servers, "") || strings.ContainsAny(c.args[0], "/ ") {
			return fmt.Errorf("connect %s: expected host:port,…", c.args[0])
		}
		c.o.Client.Servers, c.o.Client.Dial, c.host = servers, nil, c.args[0]
	}
	_, err := c.connect(ctx)
	return err
}

func closeSession(_ context.Context, c *call) error {
	c.shell.close()
	c.closed = true
	return nil
}

func quit(_ context.Context, c *call) error {
	c.quit = true
	return nil
}

func help(_ context.Context, c *call) error {
	if len(c.args) > 0 {
		v, err := find(c.args[0])
		if err == nil {
			_, err = c.out.Write([]byte(v.help()))
		}
		return err
	}
	_, err := c.out.Write([]byte(Help()))
	return err
}

// Help lists the commands.
func Help() string {
	var b strings.Builder
	for _, v := range verbs() {
		fmt.Fprintf(&b, "  %-52s %s\n", v.line(), v.short)
	}
	return b.String()
}
