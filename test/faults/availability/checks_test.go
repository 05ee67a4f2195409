//go:build linux

package availability

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// reloadMessage is what a server logs when it had to read the whole store.
const reloadMessage = "the tree was loaded again"

// reloads reads from the servers' logs when each had to reload the whole tree. A reload is placed just before the first
// frame from that server that shows the loaded revision or a later one.
func (w *world) reloads() []judge.Load {
	var out []judge.Load
	records := judge.Records(w.rec.History())
	// at returns the last zxid of a revision, and revision returns the revision that contains a zxid.
	at := func(rev int64) int64 {
		i := sort.Search(len(records), func(i int) bool { return records[i].Revision > rev })
		return records[max(i-1, 0)].Zxid
	}
	revision := func(zxid int64) int64 {
		i := sort.Search(len(records), func(i int) bool { return records[i].Zxid > zxid })
		return records[max(i-1, 0)].Revision
	}
	for _, s := range w.servers {
		log, err := os.ReadFile(s.process.Load().LogFile)
		if err != nil {
			w.fail(err)
			continue
		}
		life := 0
		for line := range strings.Lines(string(log)) {
			if strings.Contains(line, "effective configuration") {
				life++
			}
			if !strings.Contains(line, reloadMessage) {
				continue
			}
			_, text, _ := strings.Cut(line, "revision=")
			rev, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
			l := judge.Load{Server: fmt.Sprintf("%s.%d", s.name, life), Revision: rev, Seq: w.rec.Last() + 1}
			for _, c := range w.rec.History().Conns {
				for _, e := range c.Log {
					if c.Server == l.Server && e.Kind == judge.Got && e.Frame.Zxid >= at(rev) {
						l.Seq = min(l.Seq, e.Seq)
						break
					}
				}
			}
			for _, c := range w.rec.History().Conns {
				for _, e := range c.Log {
					if c.Server == l.Server && e.Kind == judge.Got && e.Seq < l.Seq {
						l.Emitted = max(l.Emitted, revision(e.Frame.Zxid))
					}
				}
			}
			l.Seq-- // need not be unique, because it is never compared for equality
			out = append(out, l)
		}
	}
	slices.SortFunc(out, func(a, b judge.Load) int { return int(a.Seq - b.Seq) })
	return out
}

// checkClients checks the properties that need only the clients' own records, so it works on every setup.
func (w *world) checkClients(out *Result) []judge.Violation {
	h := w.rec.History()
	var master, ledger []judge.Version
	judge.Answered(h, func(op wire.Op, reply wire.Reply, received *judge.Entry) {
		switch {
		case op.Code == wire.Exists && op.Path == masterPath:
			master = append(master, judge.Version{Zxid: reply.Stat.Czxid, Owner: reply.Stat.EphemeralOwner})
		case op.Code == wire.Multi && op.Ops[0].Path == masterPath:
			written := reply.Results[1].Reply.Stat.Mzxid
			ledger = append(ledger, judge.Version{Seq: received.Seq, Zxid: written, Data: op.Ops[1].Data})
		}
	})
	if len(ledger) == 0 {
		out.Invalid = "no lock holder has written"
	}
	slices.SortFunc(master, func(a, b judge.Version) int { return cmp.Compare(a.Zxid, b.Zxid) })
	violations := slices.Concat(judge.CheckClients(h), second(h, out), checkFencing(master, ledger))
	for _, text := range w.hijacked {
		violations = append(violations, judge.Violation{Property: "P13", Text: text})
	}
	for _, s := range w.servers {
		if !w.external() && s.hquorum != nil && s.hquorum.Said("checksum") {
			violations = append(violations, judge.Violation{Property: "P19", Text: s.name + " has found damage"})
		}
	}
	return violations
}

// checkFencing checks that each write to the ledger came from the session that was the master at that time.
func checkFencing(master, ledger []judge.Version) []judge.Violation {
	var out []judge.Violation
	for _, v := range ledger {
		if len(v.Data) == 0 {
			continue
		}
		owner := int64(0)
		if i := sort.Search(len(master), func(i int) bool { return master[i].Zxid > v.Zxid }); i > 0 {
			owner = master[i-1].Owner
		}
		who, _, _ := strings.Cut(string(v.Data), " ")
		if id, err := strconv.ParseInt(who, 16, 64); err != nil || id != owner {
			out = append(out, judge.Violation{
				Property: "P16", Seq: v.Seq, Path: ledgerPath, Session: id,
				Text: fmt.Sprintf("at %#x session %s writes the ledger, the master is %x", v.Zxid, who, owner),
			})
		}
	}
	return out
}

// maxReplyAge is how stale the tree in a reply may be: two ticks. The reply to a ping may be older during a fault.
const maxReplyAge = 2 * time.Second

// checkReplyAges checks how stale the replies were. The age of a reply is the time from the commit of the first record
// after the reply's zxid until the request was sent. Replies during faults are ignored.
func checkReplyAges(h *judge.History, records []judge.RecordEnd, out *Result) (violations []judge.Violation) {
	for _, c := range h.Conns {
		var asked []time.Duration
		for _, e := range c.Log {
			if e.Kind == judge.Sent {
				asked = append(asked, e.At)
			}
			if e.Kind != judge.Got || e.Frame.Xid == wire.XidEvent || len(asked) == 0 {
				continue
			}
			at := asked[0]
			asked = asked[1:]
			i := sort.Search(len(records), func(i int) bool { return records[i].Zxid > e.Frame.Zxid })
			if e.Frame.Zxid <= 0 || i == len(records) {
				continue
			}
			age := at - records[i].At
			if age <= out.Stale || overlapsFault(h, records[i].At, at) {
				continue
			}
			out.Stale = age
			if age > maxReplyAge {
				violations = append(violations, judge.Violation{
					Property: "P8", Seq: e.Seq, Conn: c, Text: fmt.Sprintf("a reply shows %#x, %v after the next record", e.Frame.Zxid, age),
				})
			}
		}
	}
	return violations
}

// longestWriteGap returns the longest time in which no write was answered, up to the end of the clients' traffic.
func longestWriteGap(h *judge.History, notes []judge.Note) time.Duration {
	last := slices.IndexFunc(notes, func(n judge.Note) bool { return n.Text == farewellNote })
	var at []time.Duration
	for _, c := range h.Conns {
		var ops []wire.OpCode
		for _, e := range c.Log {
			if e.Kind == judge.Sent {
				ops = append(ops, e.Op.Code)
			}
			if e.Kind == judge.Got && e.Frame.Xid != wire.XidEvent && len(ops) > 0 {
				if recorded.IsWrite(ops[0]) && (last < 0 || e.At < notes[last].At) {
					at = append(at, e.At)
				}
				ops = ops[1:]
			}
		}
	}
	slices.Sort(at)
	longest := time.Duration(0)
	for i := 1; i < len(at); i++ {
		longest = max(longest, at[i]-at[i-1])
	}
	return longest
}
