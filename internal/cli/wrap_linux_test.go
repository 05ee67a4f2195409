package cli

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"
)

// terminal collects output, and has the size of a real pseudo-terminal.
type terminal struct {
	bytes.Buffer
	pty *os.File
}

func (t *terminal) Fd() uintptr { return t.pty.Fd() }

// runOnTerminal returns what a command prints on a terminal of a width.
func runOnTerminal(t *testing.T, root *cobra.Command, width uint16, args ...string) string {
	t.Helper()
	pty, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer pty.Close()
	if err := unix.IoctlSetWinsize(int(pty.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: width}); err != nil {
		t.Fatal(err)
	}
	out := &terminal{pty: pty}
	root.SetOut(out)
	root.SetArgs(args)
	if err := root.ExecuteContext(t.Context()); out.Len() == 0 {
		t.Fatalf("%s: got no output, and %v", args, err)
	}
	return out.String()
}

func TestOutputFitsTheTerminal(t *testing.T) {
	q := small()
	stock(q, "/hbase-dr", "2.6.4")
	q.Put("/hbase/rs/hbase-regionserver-0042.rack17.example.com,16020,1772359200000", []byte{}, 0xb9)
	q.Put("/other/"+strings.Repeat("日本語", 20), []byte{}, 0)
	url, l := serve(t, q)
	withReports(l)
	var all strings.Builder
	for _, args := range []string{
		"status", "doctor", "doctor --rules", "incident", "rs", "rs --cluster /hbase", "rs --dead",
		"rs rs1 --cluster /hbase", "tables", "replication", "masters", "meta", "switches", "procedures", "sessions",
		"watches", "events", "tree /other", "tree /hbase", "znode /hbase/master",
	} {
		command := append(strings.Fields(args), "--admin", url)
		for _, width := range []uint16{80, 97} {
			out := runOnTerminal(t, newTestRoot(nil), width, command...)
			for line := range strings.SplitSeq(out, "\n") {
				if widthOf(line) > int(width) {
					t.Errorf("%s: got a line of %d columns; want at most %d:\n%s", args, widthOf(line), width, line)
				}
			}
			if width == 80 && slices.Contains([]string{"rs", "rs --dead", "replication", "sessions", "events"}, args) {
				all.WriteString("$ " + args + "\n" + out)
			}
		}
		piped := outputOf(t, nil, url, args)
		if wide := runOnTerminal(t, newTestRoot(nil), 1000, command...); wide != piped {
			t.Errorf("%s: got on a wide terminal\n%s\nwant, as in a pipe,\n%s", args, wide, piped)
		}
	}
	golden(t, "narrow", all.String())
}

// Only the command of an example may be wider, because a line break would spoil it.
func TestHelpFitsTheTerminal(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		args := strings.Fields(cmd.CommandPath() + " --help")[1:]
		narrow := runOnTerminal(t, cmd.Root(), 80, args...)
		for line := range strings.SplitSeq(narrow, "\n") {
			if widthOf(line) > 80 && !strings.Contains(cmd.Example, line) {
				t.Errorf("%s: got a line of %d columns; want at most 80:\n%s", args, widthOf(line), line)
			}
		}
		got, want := strings.Fields(narrow), strings.Fields(runOnTerminal(t, cmd.Root(), 200, args...))
		slices.Sort(got)
		if slices.Sort(want); !slices.Equal(got, want) {
			t.Errorf("%s: got\n%s\nwant the words of the wide help", args, narrow)
		}
		for _, sub := range cmd.Commands() {
			if !sub.DisableFlagParsing {
				visit(sub)
			}
		}
	}
	root := Command("")
	visit(root)
	golden(t, "help", runOnTerminal(t, root, 80, "--help"))
}
