package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// Line is a line of a history as people read it.
type Line struct {
	Seq  Seq
	At   time.Duration
	Text string
	Conn *Conn // whose it is, if it is a connection's
}

// Note is something that was done to the servers, for reports.
type Note struct {
	Seq  Seq
	At   time.Duration
	Text string
}

// Lines returns the history, in order, one line for whatever happened.
func Lines(h *History, notes []Note) []Line {
	var out []Line
	for _, n := range notes {
		out = append(out, Line{n.Seq, n.At, "     == " + n.Text, nil})
	}
	for _, c := range h.Changes {
		out = append(out, Line{c.Seq, c.At, "     ## " + Describe(c), nil})
	}
	for _, l := range h.Loads {
		out = append(out, Line{l.Seq, l.At, fmt.Sprintf("     == %s loads revision %d, it was told of %d", l.Server, l.Revision, l.Emitted), nil})
	}
	for i, c := range h.Conns {
		asked := map[int32]string{}
		for _, e := range c.Log {
			text := fmt.Sprintf("%s@%s#%d %s", c.Client, c.Server, i, describe(e))
			switch {
			case e.Kind == Sent:
				asked[e.Xid] = e.Op.Code.String() + " " + e.Op.Path
			case e.Kind == Got && e.Frame.Xid > 0:
				text += " (" + asked[e.Frame.Xid] + ")"
			}
			out = append(out, Line{e.Seq, e.At, text, c})
		}
	}
	slices.SortFunc(out, func(a, b Line) int { return cmp.Compare(a.Seq, b.Seq) })
	return out
}

// Report tells of the first violations, each with what happened around it.
func Report(h *History, notes []Note, violations []Violation) string {
	var b strings.Builder
	all := Lines(h, notes)
	for i, v := range violations {
		if i == 3 {
			fmt.Fprintf(&b, "\nand %d more\n", len(violations)-i)
			break
		}
		fmt.Fprintf(&b, "\n%s at %d: %s\n", v.Property, v.Seq, v.Text)
		for _, l := range relevant(all, v) {
			fmt.Fprintf(&b, "  %6d %11v %s\n", l.Seq, l.At, l.Text)
		}
	}
	return b.String()
}

// relevant picks the lines about the violation's znode and connection, some of them
// behind it, and what happened right before it.
func relevant(all []Line, v Violation) []Line {
	const before, near, most, behind = 4000, 25, 150, 600
	var out, after []Line
	for _, l := range all {
		if l.Seq > v.Seq+behind || l.Seq < v.Seq-before {
			continue
		}
		about := l.Seq > v.Seq-near && l.Seq <= v.Seq+3 || l.Conn != nil && (l.Conn == v.Conn || v.Session != 0 && l.Conn.Session == v.Session) || strings.Contains(l.Text, "==")
		if v.Session != 0 && strings.Contains(l.Text, fmt.Sprintf("%x", v.Session)) {
			about = true
		}
		if v.Path != "" && mentions(l.Text, v.Path) {
			about = true
		}
		switch {
		case !about || strings.Contains(l.Text, "ping"):
		case l.Seq <= v.Seq+3:
			out = append(out, l)
		default:
			after = append(after, l)
		}
	}
	return append(out[max(len(out)-most, 0):], after[:min(len(after), most/3)]...)
}

func mentions(text, path string) bool {
	i := strings.Index(text, path)
	return i >= 0 && (i+len(path) == len(text) || !strings.ContainsRune("/-0123456789", rune(text[i+len(path)])))
}

func describe(e Entry) string {
	switch e.Kind {
	case Asked:
		return fmt.Sprintf("-> connect session %#x zxid %#x", e.Session, e.Zxid)
	case Welcomed:
		return fmt.Sprintf("<- welcome session %#x %s", e.Session, e.Text)
	case Sent:
		return fmt.Sprintf("-> %d %s", e.Xid, describeOp(e.Op))
	case Ended:
		return "-- " + e.Text
	case Got:
	}
	f := e.Frame
	if f.Xid == wire.XidEvent {
		x, _ := wire.DecodeEvent(f.Body)
		return fmt.Sprintf("<- EVENT %v", Event{Zxid: f.Zxid, Type: x.Type, Path: x.Path})
	}
	return fmt.Sprintf("<- %d %v at %#x", f.Xid, f.Err, f.Zxid)
}

func describeOp(op wire.Op) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%v %s", op.Code, op.Path)
	switch op.Code {
	case wire.Create, wire.Create2, wire.CreateContainer, wire.CreateTTL:
		fmt.Fprintf(&b, " mode %d data %q", op.Flags, op.Data)
	case wire.SetData:
		fmt.Fprintf(&b, " version %d data %q", op.Version, op.Data)
	case wire.Delete, wire.Check, wire.SetACL:
		fmt.Fprintf(&b, " version %d", op.Version)
	case wire.AddWatch, wire.RemoveWatches, wire.CheckWatches:
		fmt.Fprintf(&b, " mode %d", op.Mode)
	case wire.SetWatches, wire.SetWatches2:
		fmt.Fprintf(&b, " zxid %#x %v", op.Zxid, op.Lists)
	case wire.Multi, wire.MultiRead:
		for _, sub := range op.Ops {
			b.WriteString("; " + describeOp(sub))
		}
	}
	if op.Watch {
		b.WriteString(" and watch")
	}
	return b.String()
}
