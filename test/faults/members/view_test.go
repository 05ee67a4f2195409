package members

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// runCommand runs a command against a member. It returns the output, with white space collapsed, and the exit code.
func runCommand(t *testing.T, at *peer.Hquorum, args ...string) (string, int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), at.Binary(), append(args, "--admin", "http://"+at.AdminAddr())...)
	cmd.Env = []string{}
	out, _ := cmd.CombinedOutput() // the exit code reports a failure
	return strings.Join(strings.Fields(string(out)), " "), cmd.ProcessState.ExitCode()
}

// awaitOutput waits until a command's output matches pattern and its exit code is code.
func awaitOutput(t *testing.T, at *peer.Hquorum, pattern string, code int, args ...string) {
	t.Helper()
	poll.UntilNil(t, 40*time.Second, fmt.Sprintf("hquorum %q", args), func() error {
		output, got := runCommand(t, at, args...)
		if got == code && regexp.MustCompile(pattern).MatchString(output) {
			return nil
		}
		return fmt.Errorf("it ends with %d and says %q; want %d and %q", got, output, code, pattern)
	})
}

func create(t *testing.T, c *zk.Conn, flags int32, paths ...string) {
	t.Helper()
	for _, path := range paths {
		_, err := c.Create(path, nil, flags, zk.WorldACL(zk.PermAll))
		check(t, err)
	}
}

// TestOneMemberReportsOnTheWholeQuorum asks one member about the whole quorum while the members fail one by one.
func TestOneMemberReportsOnTheWholeQuorum(t *testing.T) {
	suite.In(t, suite.Faults)
	all := func(t *testing.T, members []*peer.Hquorum, name func(*peer.Hquorum) string) {
		asked, last := members[0], members[2]
		for _, m := range members {
			_, _, _, err := peer.Client(t, m.Addr(), 30*time.Second).ExistsW("/watched")
			check(t, err)
		}
		awaitOutput(t, asked, " quorum 3 of 3 members", 0, "status")
		awaitOutput(t, asked, " 3 /watched", 0, "watches")
		awaitOutput(t, asked, `client 127\.0\.0\.1:\d+ 30 ?s [^x]* `+name(last), 0, "sessions")

		last.Replace(last.Binary(), "--guard")
		check(t, last.Restart())
		awaitOutput(t, asked, `Q3 --guard differs: .*"true" on `+name(last), 2, "doctor")
		check(t, last.Kill())
		awaitOutput(t, asked, "Q2 Member "+name(last), 2, "doctor")
		awaitOutput(t, asked, "No answer from "+name(last), 0, "watches")
	}
	t.Run("embedded", func(t *testing.T) {
		members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true})
		all(t, members, func(h *peer.Hquorum) string { return h.Option("--name") })
		check(t, members[1].Kill())
		awaitOutput(t, members[0], "Q1 The quorum has lost its majority. n1 refuses .* n2 refuses", 3, "doctor")
		// Once the server has noticed, it cannot list the clusters either.
		awaitOutput(t, members[0], "has not read its quorum", 1, "masters")
		awaitOutput(t, members[0], "Q1 The quorum has lost its majority", 3, "doctor")
		check(t, members[0].Launch())
		awaitOutput(t, members[0], "Q1 This member cannot start: the quorum needs 2", 3, "doctor", "--timeout", "500ms")
	})
	peer.OnEachExternal(t, func(t *testing.T, _ []*peer.Etcd, endpoints []string) {
		servers := peer.Serve(t, 3, peer.HquorumOptions{Admin: true, EtcdEndpoints: endpoints})
		all(t, servers, (*peer.Hquorum).Addr)
	})
}

// TestWrongParentOnAnotherMember lets a client look for HBase under the wrong parent znode, and runs the doctor on a
// member to which that client never connected.
func TestWrongParentOnAnotherMember(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true})
	create(t, peer.Client(t, members[1].Addr(), 30*time.Second), 0, "/hbase", "/hbase/rs", "/hbase/hbaseid")
	_, _, err := peer.Client(t, members[2].Addr(), 30*time.Second).Get("/hbase-unsecure/hbaseid")
	if !errors.Is(err, zk.ErrNoNode) {
		t.Fatalf("reading under the wrong parent: %v; want %v", err, zk.ErrNoNode)
	}
	poll.Until(t, time.Minute, "the doctor to name the wrong parent", func() bool {
		output, _ := runCommand(t, members[0], "doctor")
		return strings.Contains(output, "127.0.0.1 looked for HBase under /hbase-unsecure (once)")
	})
}

// TestDoctorNoticesAListOfTwoQuorums lets one member survive alone, and gives the doctor a list with it and the other
// two.
func TestDoctorNoticesAListOfTwoQuorums(t *testing.T) {
	suite.In(t, suite.Faults)
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true})
	create(t, peer.Client(t, members[0].Addr(), 30*time.Second), 0, "/hbase", "/hbase/rs", "/hbase/hbaseid")
	run := func(args ...string) string {
		// Only the output matters, not the exit code.
		out, _ := exec.CommandContext(t.Context(), members[0].Binary(), args...).CombinedOutput()
		return strings.Join(strings.Fields(string(out)), " ")
	}
	two := members[0].Addr() + "," + members[1].Addr()
	if got := run("doctor", "--zk", two+","+members[2].Addr()); strings.Contains(got, "Q13") {
		t.Errorf("with one quorum, the doctor says %q; want no Q13", got)
	}
	check(t, members[2].Terminate(time.Minute))
	output, moved := run("member", "survive", "--data-dir", members[2].DataDir()), t.TempDir()
	check(t, os.Rename(members[2].DataDir(), filepath.Join(moved, "data")))
	alone, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{Dir: moved})
	if err != nil {
		t.Fatalf("after %q: got %v; want a server that starts without options", output, err)
	}
	peer.Own(t, alone)
	want := fmt.Sprintf("2 different quorums: %s, %s; %s.", members[0].Addr(), members[1].Addr(), alone.Addr())
	if got := run("doctor", "--zk", two+","+alone.Addr()); !strings.Contains(got, want) {
		t.Errorf("with two quorums, the doctor says %q; want %q in it", got, want)
	}
	c := peer.Client(t, alone.Addr(), 30*time.Second)
	create(t, c, 0, "/later")
	_, stat, err := c.Exists("/later")
	check(t, err)
	if least := time.Now().Add(23*time.Hour).Unix() << 20; stat.Czxid < least {
		t.Errorf("after member survive, a new znode has the zxid %#x; want at least %#x", stat.Czxid, least)
	}
}

// TestAllMembersReportTheSameIncident restarts all members, kills the leader and replaces a member, while HBase servers
// come and go. Afterwards each member must report all of these events.
func TestAllMembersReportTheSameIncident(t *testing.T) {
	suite.In(t, suite.Faults)
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true, Args: []string{ignoreSlowDisk}})
	create(t, peer.Client(t, members[0].Addr(), 30*time.Second), 0, "/hbase", "/hbase/rs", "/hbase/hbaseid")
	since, servers := time.Now().Add(time.Second).UTC().Format(time.RFC3339), 0
	time.Sleep(time.Second)
	without := func(down *peer.Hquorum, stop func() error) {
		check(t, stop())
		other := members[0]
		if other == down {
			other = members[1]
		}
		awaitOutput(t, other, "2 of 3 members, n. leads", 0, "status")
		c := peer.Client(t, other.Addr(), 30*time.Second)
		servers++
		// An empty znode would cause a finding that lasts for milliseconds, which only some members would notice.
		info := payload.Encode("regionserver:16020", &payload.RegionServerInfo{InfoPort: 16030})
		path := fmt.Sprintf("/hbase/rs/rs%d,16020,1", servers)
		_, err := c.Create(path, info, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
		check(t, err)
		c.Close()
		check(t, down.Restart())
		awaitOutput(t, down, fmt.Sprintf("(?s)created.*rs%d,16020,1", servers), 0, "history", "-R", "/hbase/rs",
			"--since", since)
	}
	for _, m := range members {
		without(m, func() error { return m.Terminate(time.Minute) })
	}
	leader, followers := leaderOf(t, members)
	without(leader, leader.Kill)
	without(followers[0], func() error { check(t, followers[0].Kill()); return os.RemoveAll(followers[0].DataDir()) })
	leaderOf(t, members)
	time.Sleep(2 * time.Second) // until the leader has recorded that

	until := time.Now().UTC().Format(time.RFC3339)
	events := func(m *peer.Hquorum) (lines []string) {
		var page struct {
			Unusual, Routine, Members []struct{ Time, Text string }
			Outages                   []struct {
				Time, Text string
				Details    []string
				Entries    []struct{ Time, Text string }
			}
			Normal any
		}
		output, _ := runCommand(t, m, "incident", "--since", since, "--until", until, "-o", "json")
		if err := json.Unmarshal([]byte(output[max(strings.Index(output, "{"), 0):]), &page); err != nil {
			t.Fatalf("incident: %v: %s", err, output)
		}
		for _, e := range slices.Concat(page.Unusual, page.Routine, page.Members) {
			lines = append(lines, e.Time+" "+e.Text)
		}
		return append(lines, fmt.Sprint(page.Outages), fmt.Sprint(page.Normal))
	}
	want := strings.Join(events(leader), "\n")
	t.Log(want)
	for _, part := range []string{
		"Rolling restart of 3 quorum members",
		"rs1", "n0 was stopped cleanly", "n1 came back after", "n2 was stopped cleanly", "became the leader",
		leader.Option("--name") + " went down: it crashed",
		"replaced with a new copy of the data: it came back without",
	} {
		if !strings.Contains(want, part) {
			t.Errorf("the incident lacks %q", part)
		}
	}
	for _, m := range followers {
		if got := strings.Join(events(m), "\n"); got != want {
			t.Errorf("%s tells\n%s\nwant what %s tells", m.Option("--name"), got, leader.Option("--name"))
		}
	}
}

// TestCommandsNeedNoFlags runs commands without flags beside three members, of which one has ZooKeeper's port.
func TestCommandsNeedNoFlags(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	needNamespace(t)
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true})
	local := members[2]
	local.Replace(local.Binary(), "--listen", "127.0.0.1:2181")
	check(t, local.Restart())
	c := peer.Client(t, members[0].Addr(), 30*time.Second)
	create(t, c, 0, "/hbase", "/hbase/rs", "/hbase/hbaseid")
	create(t, c, zk.FlagEphemeral, "/hbase/rs/rs1,16020,1")
	c.Close()
	awaitOutput(t, local, "rs1:16020", 0, "rs", "--dead")
	for _, c := range []struct{ args, want string }{
		{"check", local.DataDir()}, {"snapshot save all.snap", "znodes"}, {"export zookeeper", "written"},
		{"member list", "this one"}, {"rs --dead --zk 127.0.0.1:2181", "rs1:16020"}, {"leave back", "written"},
	} {
		cmd := exec.CommandContext(t.Context(), local.Binary(), strings.Fields(c.args)...)
		cmd.Env, cmd.Dir = []string{}, t.TempDir()
		if got, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(got), c.want) {
			t.Errorf("hquorum %s: got %q, %v; want %q in it", c.args, got, err, c.want)
		}
	}
}

// TestMemberWithoutItsPort cancels a leave while another program has the client port of one member.
func TestMemberWithoutItsPort(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true})
	portless := members[2]
	order := func(args ...string) {
		t.Helper()
		args = append(args, "--data-dir", members[0].DataDir())
		if out, err := exec.CommandContext(t.Context(), portless.Binary(), args...).CombinedOutput(); err != nil {
			t.Fatalf("hquorum %q: got %v: %s; want success", args, err, out)
		}
	}
	order("leave", t.TempDir())
	poll.Until(t, time.Minute, "the member to note the leave", func() bool {
		_, err := os.Stat(filepath.Join(portless.DataDir(), "LEFT"))
		return err == nil
	})
	check(t, portless.Kill())
	other, err := net.Listen("tcp", portless.Addr())
	check(t, err)
	defer other.Close()
	check(t, portless.Launch())
	awaitOutput(t, portless, "copy of a ZooKeeper", 1, "health")
	order("stay")
	awaitOutput(t, portless, "no client port: --listen .* is in use", 1, "health")
	check(t, other.Close())
	awaitOutput(t, portless, "^ok$", 0, "health")
}
