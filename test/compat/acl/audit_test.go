package acl

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// trail is an audit log without what differs between two servers that are asked the same. What servers do by themselves
// is apart, and sorted: ZooKeeper keeps a session's znodes in a set.
type trail struct{ clients, servers []string }

var (
	moment = regexp.MustCompile(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3} `)
	hash   = regexp.MustCompile(`digest:(\w+):[\w+/]{27}=`)
)

// trails stops both servers and reads what they have written.
func (s *sides) trails(t *testing.T) (both [2]trail) {
	t.Helper()
	for i, stop := range s.stop {
		stop()
		text, err := os.ReadFile(s.logs[i])
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			if !moment.MatchString(line) {
				t.Errorf("%s: no time in %q", s.names[i], line)
			}
			fields := strings.Split(strings.TrimSuffix(moment.ReplaceAllString(line, ""), "\n"), "\t")
			for j, f := range fields {
				if before, id, ok := strings.Cut(f, "session="); ok {
					n, known := s.sessions[i][id]
					if !known {
						t.Errorf("%s: no such session: %s", s.names[i], line)
					}
					fields[j] = fmt.Sprint(before, "session=", n)
				}
				if users, ok := strings.CutPrefix(f, "user="); ok { // a set, too
					names := strings.Split(users, ",")
					slices.Sort(names)
					fields[j] = "user=" + strings.Join(names, ",")
				}
			}
			line = strings.Join(fields, "\t")
			if i == 1 { // hquorum's has none
				line = hash.ReplaceAllString(line, "digest:$1:x")
			}
			if strings.Contains(line, "operation=server") || strings.Contains(line, "operation=ephemeral") {
				both[i].servers = append(both[i].servers, line)
			} else {
				both[i].clients = append(both[i].clients, line)
			}
		}
		slices.Sort(both[i].servers)
	}
	return both
}

// compareTrails stops both servers and wants the same lines of them, at least so many.
func (s *sides) compareTrails(t *testing.T, least int) {
	t.Helper()
	both := s.trails(t)
	ours, theirs := slices.Concat(both[0].clients, both[0].servers), slices.Concat(both[1].clients, both[1].servers)
	for i := range min(len(ours), len(theirs)) {
		if ours[i] != theirs[i] {
			t.Fatalf("line %d of the audit logs:\nhquorum   %s\nZooKeeper %s", i+1, ours[i], theirs[i])
		}
	}
	if len(ours) != len(theirs) || len(ours) < least {
		t.Errorf("hquorum has %d lines in its audit log, ZooKeeper %d; at least %d are wanted", len(ours), len(theirs), least)
	}
	t.Logf("%d lines of the audit logs are compared", len(ours))
}

// What ZooKeeper's logger fails at is not here: an unknown create mode, an ACL that is null, values with line
// breaks.
func TestAuditLog(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	s := start(t)
	several := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}, {Perms: wire.PermRead, Scheme: "digest", ID: bob}, {Scheme: "auth"}}
	sub := func(ops ...wire.Op) wire.Op { return wire.Op{Code: wire.Multi, Ops: ops} }
	const ttl = 1 << 30
	for i, k := range []kind{kinds[0], kinds[3], kinds[9]} {
		a, at := s.join(t, k), fmt.Sprintf("/a%d", i)
		for _, op := range []wire.Op{
			{Code: wire.Create, Path: at, ACL: open},
			{Code: wire.Create, Path: at, ACL: open},
			{Code: wire.Create, Path: at + "/none/a", ACL: open, Flags: 1},
			{Code: wire.Create, Path: at + "/e", ACL: open, Flags: 1},
			{Code: wire.Create, Path: at + "/s-", ACL: open, Flags: 2},
			{Code: wire.Create2, Path: at + "/es-", ACL: open, Flags: 3},
			{Code: wire.Create, Path: at + "/c", ACL: open, Flags: 4},
			{Code: wire.CreateContainer, Path: at + "/c0", ACL: open},
			{Code: wire.CreateTTL, Path: at + "/t", ACL: open, Flags: 5, TTL: ttl},
			{Code: wire.CreateTTL, Path: at + "/t-", ACL: open, Flags: 6, TTL: ttl},
			{Code: wire.CreateTTL, Path: at + "/t0", ACL: open, TTL: ttl},
			{Code: wire.Create, Path: "no path", ACL: open},
			{Code: wire.Create, Path: wire.Null, ACL: open},
			{Code: wire.Create, Path: at + "/nobody's"},
			{Code: wire.Create, Raw: []byte{1, 2, 3}},
			{Code: wire.SetData, Path: at, Version: -1},
			{Code: wire.SetData, Path: at, Version: 77},
			{Code: wire.SetACL, Path: at + "/c", ACL: several, Version: -1},
			{Code: wire.SetACL, Path: at + "/c", ACL: several[:1], Version: 77},
			{Code: wire.Delete, Path: at, Version: -1},
			{Code: wire.Delete, Path: at + "/t", Version: -1},
			sub(),
			sub(wire.Op{Code: wire.Check, Path: at, Version: -1}),
			sub(wire.Op{Code: wire.SetData, Path: at, Version: -1}, wire.Op{Code: wire.Check, Path: at, Version: 77}),
			sub(wire.Op{Code: wire.Create, Path: at + "/m", Flags: 9}),
			sub(wire.Op{Code: wire.Check, Path: at, Version: -1}, wire.Op{Code: wire.Create, Path: at + "/m", ACL: open},
				wire.Op{Code: wire.Create, Path: at + "/ms-", ACL: open, Flags: 2}, wire.Op{Code: wire.Create2, Path: at + "/me", ACL: open, Flags: 1},
				wire.Op{Code: wire.CreateTTL, Path: at + "/mt", ACL: open, Flags: 5, TTL: ttl}, wire.Op{Code: wire.CreateContainer, Path: at + "/mc", ACL: open, Flags: 4},
				wire.Op{Code: wire.SetData, Path: at + "/m", Version: -1}, wire.Op{Code: wire.Delete, Path: at + "/m", Version: -1}),
			{Code: wire.Reconfig},
			{Code: wire.GetData, Path: at},
			{Code: wire.Sync, Path: at},
		} {
			a.ask(t, op)
		}
		// The client does not wait for the first answer.
		bye := append(wire.Op{Code: wire.Delete, Path: at + "/e", Version: -1}.Frame(1000), wire.Op{Code: wire.CloseSession}.Frame(1001)...)
		for _, c := range a.conns {
			if _, err := c.Write(bye); err != nil {
				t.Fatal(err)
			}
			for range 2 {
				if f, err := c.Read(patience); err != nil || f.Err != wire.OK {
					t.Fatalf("%+v, %v", f, err)
				}
			}
		}
	}
	s.compareTrails(t, 100)
}
