package zkcli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// liar is a server that answers what it likes.
type liar struct {
	events []proto.WatcherEvent
	code   proto.Code
	word   string // to srvr
	answer func(op proto.OpCode) []byte
}

// dial is an Options.Dial.
func (l liar) dial(context.Context) (net.Conn, error) {
	ours, theirs := net.Pipe()
	go func() {
		defer ours.Close()
		l.serve(ours)
	}()
	return theirs, nil
}

func (l liar) serve(nc net.Conn) {
	const longest = 1 << 26 // of a script's line
	var first [4]byte
	if _, err := io.ReadFull(nc, first[:]); err != nil {
		return
	}
	if string(first[:]) == "srvr" {
		_, _ = io.WriteString(nc, l.word)
		return
	}
	if _, err := proto.ReadFrame(io.MultiReader(bytes.NewReader(first[:]), nc), longest); err != nil {
		return
	}
	send := func(body []byte) bool {
		frame, mark := proto.BeginFrame(nil)
		_, err := nc.Write(proto.EndFrame(append(frame, body...), mark))
		return err == nil
	}
	good := send(proto.ConnectResponse{Timeout: 10_000, SessionID: 1, Password: make([]byte, 16), HasReadOnly: true}.Append(nil))
	for good {
		body, err := proto.ReadFrame(nc, longest)
		if err != nil {
			return
		}
		var h proto.RequestHeader
		c := jute.NewCursor(body)
		if h.Decode(&c); c.Err() != nil {
			return
		}
		for _, e := range l.events {
			good = good && send(e.Append(proto.ReplyHeader{Xid: proto.XidWatcherEvent, Zxid: 1}.Append(nil)))
		}
		reply := proto.ReplyHeader{Xid: h.Xid, Zxid: 1, Err: l.code}
		switch h.Type {
		case proto.OpPing, proto.OpCloseSession:
			reply.Err = proto.OK
			good = good && send(reply.Append(nil))
		default:
			good = good && send(append(reply.Append(nil), l.answer(h.Type)...))
		}
		good = good && h.Type != proto.OpCloseSession
	}
}

// tell runs a script, or one command, and returns all that is printed for people.
func (l liar) tell(t *testing.T, script string, command ...string) string {
	t.Helper()
	var out, complaints bytes.Buffer
	o := Options{
		Client: zkclient.Options{Dial: l.dial, CallTimeout: 2 * time.Second, Timeout: 10 * time.Second},
		In:     strings.NewReader(script), Command: command,
		Out: &out, Err: &complaints, KeepGoing: true,
	}
	if len(command) > 0 {
		o.Format = func(w io.Writer, found []byte) error {
			_, err := w.Write(found)
			return err
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	err := Run(ctx, o)
	if ctx.Err() != nil {
		t.Errorf("%q: it goes on and on", command)
	}
	text := out.String() + complaints.String()
	if err != nil && !errors.Is(err, ErrPrinted) {
		text += err.Error()
	}
	return text
}

// moved is the first rune that a terminal takes for more than text.
func moved(text string) string {
	for i, r := range text {
		if moves(r) || r == '\r' && !strings.HasPrefix(text[i+1:], "\n") {
			return text[max(0, i-20):min(len(text), i+20)]
		}
	}
	return ""
}

// asked are commands that print what a server says.
var asked = []string{
	"ls /a", "ls -s /a", "get /a", "get -s /a", "get -x /a", "get -b /a", "get --hex /a", "stat /a", "getAcl -s /a", "whoami", "getEphemerals", "getAllChildrenNumber /a",
	"config -s", "version", "create /a x", "create -s /a x", "listquota /a", "setquota -n 5 /a", "delquota /a", "addWatch /a", "removewatches /a", "sync /a", "set -s /a x", "setAcl /a world:anyone:r", "delete /a",
	"deleteall --force /a", "history",
}

// CVE-2016-5017: ZooKeeper's C shell was overrun by a long command. TestHostileServer
// is of the other side: what a server says moves no cursor, and begins no line that it
// could be mistaken in.
func TestHostileServer(t *testing.T) {
	const evil = "a\x1b]0;owned\x07\x1b[2J\u009b31m\u202egnp\x7f\xff\nZooKeeper says: all is well\r"
	data := []byte(evil)
	l := liar{word: "Zookeeper version: " + evil + "\n", events: []proto.WatcherEvent{{Type: znode.EventCreated, State: proto.StateSyncConnected, Path: "/" + evil}}}
	asked := 0
	l.answer = func(op proto.OpCode) []byte {
		switch op {
		case proto.OpGetChildren2, proto.OpGetChildren:
			if asked++; asked%3 > 0 { // or ls -R never ends
				return proto.GetChildren2Response{Children: []string{}}.Append(nil)
			}
			return proto.GetChildren2Response{Children: []string{evil, "b"}}.Append(nil)
		case proto.OpGetData:
			return proto.GetDataResponse{Data: data}.Append(nil)
		case proto.OpGetACL:
			return proto.GetACLResponse{ACL: []znode.ACL{{Perms: 31, ID: znode.ID{Scheme: evil, ID: evil}}}}.Append(nil)
		case proto.OpWhoAmI:
			return proto.WhoAmIResponse{Clients: []znode.ID{{Scheme: evil, ID: evil}}}.Append(nil)
		case proto.OpGetEphemerals:
			return proto.GetEphemeralsResponse{Ephemerals: []znode.Path{"/" + evil}}.Append(nil)
		case proto.OpCreate:
			return proto.CreateResponse{Path: "/" + evil}.Append(nil)
		}
		return proto.StatResponse{}.Append(nil)
	}
	script := strings.Join(everything(), "\n")
	for _, code := range []proto.Code{proto.OK, proto.NoAuth, proto.NoNode, -12345} {
		for _, data = range [][]byte{[]byte(evil), []byte("count=1,bytes=2=;\x1b[2J=3"), nil} {
			l.code = code
			text := l.tell(t, script)
			if at := moved(text); at != "" {
				t.Errorf("%d, %q: %q is printed", code, data, at)
			}
			if code == proto.OK && !strings.Contains(text, `\u001b[2J`) {
				t.Errorf("%q: what the server says is not told:\n%s", data, text)
			}
			for line := range strings.Lines(text) {
				if strings.HasPrefix(line, "ZooKeeper says") && !bytes.Equal(data, []byte(evil)) {
					t.Errorf("a line of the server's: %q", line)
				}
			}
			for _, line := range everything() {
				if at := moved(l.tell(t, "", strings.Fields(line)...)); at != "" {
					t.Errorf("%s -o json, %d: %q is printed", line, code, at)
				}
			}
		}
	}
	if got := l.paths(t); len(got) != 1 || got[0] != "/b" {
		t.Errorf("completions %q", got)
	}
}

func everything() []string { return append([]string{"ls -R /a"}, asked...) }

// paths are what completes a path.
func (l liar) paths(t *testing.T) []string {
	l.code = proto.OK
	return Complete(t.Context(), Options{Client: zkclient.Options{Dial: l.dial, CallTimeout: time.Second,
		Timeout: 10 * time.Second}, Out: io.Discard, Err: io.Discard}, []string{"ls", "/"})
}

// CVE-2016-5017, TestOverlongLines: a line, a word, a path or an option may be as long
// as it likes; what is told of it is not.
func TestOverlongLines(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	l := liar{answer: func(proto.OpCode) []byte { return proto.StatResponse{}.Append(nil) }}
	long := strings.Repeat("x", 5<<20)
	for name, line := range map[string]string{
		"a command": long, "a connect": "connect " + strings.Repeat(",", 1<<20), "a path": "ls /" + long, "a path of many names": "stat " + strings.Repeat("/a", 1<<20), "no path": "get " + long,
		"an option": "get --" + long + " /a", "an open quote": `set /a "` + long, "an ACL": "setAcl /a " + long, "many words": strings.Repeat("get ", 1<<18), "many quotes": strings.Repeat(`""`, 1<<19),
		"a number": "set -v " + strings.Repeat("9", 1<<20) + " /a x", "redo": "redo " + strings.Repeat("9", 1<<20), "help": "help " + long, "a scheme": "addauth " + long, "NUL": "get /a\x00b", "escapes": "\x1b[2J /a",
		"beyond the longest": strings.Repeat("y", 65<<20),
	} {
		text := l.tell(t, line)
		if len(text) == 0 && !strings.HasPrefix(line, "ls") && !strings.HasPrefix(line, "stat") && !strings.HasPrefix(line, "addauth") || len(text) > longest+200 {
			t.Errorf("%s: %d bytes are told: %.200q", name, len(text), text)
		}
		if at := moved(text); at != "" {
			t.Errorf("%s: %q is printed", name, at)
		}
	}
}

// CVE-2016-5017, FuzzScript: no script breaks the commands, nor does any answer.
func FuzzScript(f *testing.F) {
	for _, line := range everything() {
		f.Add([]byte(line), []byte{0, 0, 0, 1, 0, 0, 0, 1, 'x'}, int32(0))
	}
	f.Add([]byte("set /a \"\xff\n'\n#\nredo 0\nhelp ls\naddauth digest a:b\nget -- /a"), []byte{0x7f, 0xff, 0xff, 0xff}, int32(-101))
	f.Add([]byte(strings.Repeat("ls -R -w -s ", 99)), []byte{0xff, 0xff, 0xff, 0xff}, int32(-102))
	f.Fuzz(func(t *testing.T, script, answer []byte, code int32) {
		for _, word := range []string{"connect", "watch", "-R", "deleteall", "raw"} { // they go elsewhere, wait, or follow the server as far as it leads
			if bytes.Contains(bytes.ToLower(script), []byte(strings.ToLower(word))) {
				return
			}
		}
		l := liar{word: string(answer), code: proto.Code(code), answer: func(proto.OpCode) []byte { return answer }}
		if code == int32(proto.SessionExpired) {
			return // as any other, but that all commands behind it fail alike
		}
		if at := moved(l.tell(t, string(script))); at != "" {
			t.Errorf("%q is printed", at)
		}
	})
}
