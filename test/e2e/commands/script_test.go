package commands

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/cli"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"hquorum": func() { os.Exit(cli.Main("")) }})
}

// TestScripts runs testdata/script/*.txtar: the command as its users run it.
func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir:      filepath.Join("testdata", "script"),
		Deadline: time.Now().Add(10 * time.Minute), // a server that should have refused to start would run for ever
		Setup: func(env *testscript.Env) error {
			env.Values[playing], env.Values[subtest{}] = clients{}, env.T()
			env.Setenv("VERSION", version.Number)
			env.Setenv("HQUORUM_HBASE_CHECKS", "false") // most servers in the scripts are only names
			for _, name := range []string{"PORT", "PORT2", "PORT3", "ADMIN", "PEER", "PEER2", "PEER3"} {
				port, err := peer.FreePort()
				if err != nil {
					return err
				}
				env.Setenv(name, strconv.Itoa(port))
			}
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"await": await, "4lw": fourLetterWord, "oneline": oneLine, "seed": seedZxid, "term": term,
			"hbase": hbase, "until": until, "json": inJSON, "get": get, "mute": mute, "certificates": certificates(t),
			"realm": realm(t), "needs": needs, "zxid": zxidWithin,
		},
	})
}

// await PORT waits until the server there answers ruok.
func await(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(poll.For(context.Background(), time.Minute, "port "+args[0], func(context.Context) error {
		reply, err := ask(args[0], "ruok")
		if err == nil && reply != "imok" {
			return fmt.Errorf("got %q; want imok", reply)
		}
		return err
	}))
}

// needs COMMAND… ends the script with suite.Lacks unless the command works.
func needs(ts *testscript.TestScript, _ bool, args []string) {
	err := ts.Exec(args[0], args[1:]...)
	if err != nil {
		suite.Lacks(ts.Value(subtest{}).(testing.TB), fmt.Errorf("%s: %w", strings.Join(args, " "), err))
	}
}

// subtest is the key of a script's own test.
type subtest struct{}

// 4lw PORT WORD TEXT… checks that the answer to a four-letter word has each of
// the texts.
func fourLetterWord(ts *testscript.TestScript, neg bool, args []string) {
	reply, err := ask(args[0], args[1])
	ts.Check(err)
	for _, want := range args[2:] {
		if strings.Contains(reply, want) == neg {
			ts.Fatalf("%s answered %q (with %q: %v)", args[1], reply, want, !neg)
		}
	}
}

// zxid PORT LEAST MOST checks the server's last zxid.
func zxidWithin(ts *testscript.TestScript, _ bool, args []string) {
	reply, err := ask(args[0], "srvr")
	ts.Check(err)
	_, after, _ := strings.Cut(reply, "Zxid: ")
	var least, most, got int64
	_, err = fmt.Sscan(args[1]+" "+args[2]+" "+after, &least, &most, &got)
	ts.Check(err)
	if got < least || got > most {
		ts.Fatalf("the zxid is %#x; want it between %#x and %#x", got, least, most)
	}
}

func ask(port, word string) (string, error) {
	c, err := net.DialTimeout("tcp", "127.0.0.1:"+port, time.Second)
	if err != nil {
		return "", err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(5 * time.Second)); err != nil {
		return "", err
	}
	if _, err := io.WriteString(c, word); err != nil {
		return "", err
	}
	reply, err := io.ReadAll(c)
	return string(reply), err
}

// oneline checks that stderr's last command said hquorum's error in one line.
func oneLine(ts *testscript.TestScript, _ bool, _ []string) {
	var said []string
	for line := range strings.Lines(ts.ReadFile("stderr")) {
		if strings.HasPrefix(line, "hquorum: ") {
			said = append(said, line)
		}
	}
	if len(said) != 1 || !strings.HasSuffix(ts.ReadFile("stderr"), said[0]) {
		ts.Fatalf("want one line of error at the end, got %q", said)
	}
}

// seed FILE ZXID writes a note of the last zxid.
func seedZxid(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(args[1]+"\n"), 0o600))
}

// term DIR sends SIGTERM to the server that holds the data directory.
func term(ts *testscript.TestScript, _ bool, args []string) {
	pid, err := strconv.Atoi(strings.TrimSpace(ts.ReadFile(filepath.Join(args[0], "LOCK"))))
	ts.Check(err)
	ts.Check(syscall.Kill(pid, syscall.SIGTERM))
}
