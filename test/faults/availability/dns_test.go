//go:build linux

package availability

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/roster"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// asProgram is the first argument with which the test binary calls printRoster.
const asProgram = "roster"

// printRoster stands in for a user's Go program. It prints the first roster that it gets.
func printRoster(servers string) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for now, err := range roster.Follow(ctx, roster.Options{Servers: strings.Split(servers, ",")}) {
		fmt.Println(now, err)
		if err == nil {
			return
		}
	}
}

// TestMembersStartWithFirstNameServerDead makes each DNS lookup wait for the resolver's timeout of 5 s. Members must
// start, and clients must connect.
func TestMembersStartWithFirstNameServerDead(t *testing.T) {
	suite.In(t, suite.Availability)
	t.Parallel()
	q := newSite(t, 3)
	q.nameServers[0].Delay(lab.Never)
	members.start(q)
	s := q.servers[0]
	check(t, errors.Join(s.restart(terminate), s.ready()))
	session := peer.Client(t, s.addr, 30*time.Second)
	for _, path := range []string{"/hbase", "/hbase/rs", "/hbase/rs/rs1,16020,1"} {
		_, err := session.Create(path, nil, 0, zk.WorldACL(zk.PermAll))
		check(t, err)
	}
	servers := joinServers(q.servers, "%[2]s:2181")
	for _, command := range [][]string{
		{s.hquorum.Binary(), "rs", "--zk", servers, "--cluster", "/hbase", "--timeout", "60s"},
		{os.Args[0], asProgram, servers},
	} {
		got, err := q.outside.Command(command...).CombinedOutput()
		if err != nil || !strings.Contains(string(got), "rs1") {
			t.Errorf("%s: got %q, %v; want the region server rs1", command[1], got, err)
		}
	}
}

// TestSlowDNSIsNoLostMajority runs the doctor on a member that accepts writes, while DNS is slow and the former leader
// is down.
func TestSlowDNSIsNoLostMajority(t *testing.T) {
	suite.In(t, suite.Availability)
	t.Parallel()
	q := members.open(t)
	_, err := q.findLeader()
	check(t, err)
	q.nameServers[0].Delay(lab.Never)
	s, alarm := q.followers()[0], regexp.MustCompile(`\bQ1\b|member\s+survive`)
	var got string
	check(t, q.leader.restart(func(p *peer.Process) error {
		err := errors.Join(p.Kill(), s.ready())
		for began := time.Now(); err == nil && time.Since(began) < 2*defaultLength && !alarm.MatchString(got); {
			time.Sleep(time.Second)
			got = s.runCommand("doctor")
			err = s.write(nil)
		}
		return err
	}))
	if alarm.MatchString(got) || !strings.Contains(got, "Q2") {
		t.Errorf("doctor: got\n%s\nwant a missing member (Q2), and no lost majority (Q1)", got)
	}
}
